"""The power key of an NEC remote control toggles a lamp. POST /send/ADDRESS/COMMAND sends a code."""

import time

from esp32 import RMT
from machine import Pin

from kube32 import Device, Request, route

POWER = 0x45

lamp = Device("lamp")
sender = RMT(0, pin=6, clock_div=80, tx_carrier=(38000, 33, 1))
frame, bits, last_us = bytearray(4), 32, 0


def burst_began(_: Pin) -> None:
    """A frame's first burst and gap take 13.5 ms. Then a 0 takes 1.12 ms, and a 1 takes 2.25 ms."""
    global bits, last_us
    now_us = time.ticks_us()
    period, last_us = time.ticks_diff(now_us, last_us), now_us
    if period > 3000:
        bits = 0 if 12500 < period < 14500 else 32
    elif bits < 32:
        frame[bits // 8] = frame[bits // 8] >> 1 | (period > 1700) << 7
        bits += 1
        if bits == 32 and frame[2] ^ frame[3] == 0xFF:
            print("Received address", frame[0], "command", frame[2])
            if frame[2] == POWER:
                lamp.act("toggle")


@route("/send/<address>/<command>", methods=("POST",))
def send(request: Request, address: str, command: str) -> tuple | None:
    if not all(text.isdigit() and int(text) < 256 for text in (address, command)):
        return "the address and the command are 0 to 255", 400
    durations = [9000, 4500, 560]
    for byte in (int(address), ~int(address), int(command), ~int(command)):
        for bit in range(8):
            durations += (1690 if byte >> bit & 1 else 560, 560)
    return sender.write_pulses(durations)


Pin(5, Pin.IN, Pin.PULL_UP).irq(burst_began, Pin.IRQ_FALLING)
print("Press a key")
