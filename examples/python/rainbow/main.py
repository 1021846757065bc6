"""A rainbow moves along a WS2812 strip. POST /stop returns it to its start and holds it, until POST /run."""

from machine import Pin, Timer
from neopixel import NeoPixel

from kube32 import Request, route

PIXELS, BRIGHTNESS = 60, 40

strip = NeoPixel(Pin(4), PIXELS)
timer = Timer(0)


def paint() -> None:
    for index in range(PIXELS):
        sector, rise = divmod(3 * BRIGHTNESS * index // PIXELS, BRIGHTNESS)
        fall = BRIGHTNESS - rise
        strip[index] = ((fall, rise, 0), (0, fall, rise), (rise, 0, fall))[sector]
    strip.write()


def advance(_: Timer) -> None:
    strip.buf[:] = strip.buf[3:] + strip.buf[:3]  # much faster than setting each pixel
    strip.write()


@route("/run", methods=("POST",))
def run(request: Request | None = None) -> None:
    timer.init(freq=25, callback=advance)


@route("/stop", methods=("POST",))
def stop(request: Request) -> None:
    timer.deinit()
    paint()


paint()
run()
print("The rainbow is running")
