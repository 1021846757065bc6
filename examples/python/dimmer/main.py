"""A rotary encoder dims a lamp by 5% for each detent."""

from machine import Pin

from kube32 import Device, every

POSITIONS = (0, 1, 3, 2)  # within a detent, by the levels of A and B

a, b = Pin(5, Pin.IN, Pin.PULL_UP), Pin(6, Pin.IN, Pin.PULL_UP)
lamp = Device("lamp")
position = POSITIONS[2 * b() + a()]
quarters = 0


def turned(_: Pin) -> None:
    """A contact that bounces counts forth and back, so it needs no filter."""
    global position, quarters
    before, position = position, POSITIONS[2 * b() + a()]
    quarters += (0, 1, 0, -1)[(position - before) % 4]


@every(0.1)
def dim() -> None:
    global quarters
    if detents := int(quarters / 4):
        quarters -= 4 * detents
        now = lamp.read()
        level = min(100, (now["brightness_pct"] if now["on"] else 0) + 5 * detents)
        if level > 0:
            lamp.set(on=True, brightness_pct=level)
        else:
            lamp.set(on=False)


a.irq(turned)
b.irq(turned)
print("Turn the knob")
