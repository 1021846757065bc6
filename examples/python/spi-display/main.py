"""Shows the body of a POST on an ST7789 display of 240 by 135 pixels, in bands that save memory."""

import struct
import time

import framebuf
from machine import SPI, Pin

from kube32 import Request, route

WIDTH, HEIGHT, LEFT, TOP, BAND = 240, 135, 40, 53, 9
RESET, WAKE, INVERT, ON, COLUMNS, ROWS, PIXELS, ROTATION, FORMAT = b"\x01\x11\x21\x29\x2a\x2b\x2c\x36\x3a"
WHITE, BLUE = 0xFFFF, 0x1F00  # RGB565 with its bytes swapped

spi = SPI(1, 40_000_000, sck=12, mosi=11)
select, is_data = Pin(10, Pin.OUT, value=1), Pin(9, Pin.OUT)
pixels = bytearray(2 * WIDTH * BAND)
band = framebuf.FrameBuffer(pixels, WIDTH, BAND, framebuf.RGB565)


def send(command: int, data: bytes = b"") -> None:
    select.off()
    is_data.off()
    spi.write(bytes([command]))
    is_data.on()
    spi.write(data)
    select.on()


for command in (RESET, WAKE):
    send(command)
    time.sleep_ms(150)
send(FORMAT, b"\x55")
send(ROTATION, b"\x60")
send(COLUMNS, struct.pack(">HH", LEFT, LEFT + WIDTH - 1))
send(INVERT)


@route("/", methods=("POST",))
def show(request: Request) -> None:
    lines = request.text.split("\n")
    for top in range(TOP, TOP + HEIGHT, BAND):
        band.fill(BLUE)
        band.text(lines.pop(0) if lines else "", 0, 1, WHITE)
        send(ROWS, struct.pack(">HH", top, top + BAND - 1))
        send(PIXELS, pixels)
    send(ON)


print("The display is ready")
