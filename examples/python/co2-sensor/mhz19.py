# Reads a Winsen MH-Z19 CO2 sensor. Each frame has 9 bytes, from 0xFF to a checksum.
from kube32 import driver

READ, SELF_CALIBRATION = 0x86, 0x79

uart = driver.uart(timeout=500)


def checksum(data):
    return -sum(data) & 0xFF


def send(command, value=0):
    if uart.any():  # the reply to an earlier command
        uart.read()
    body = bytes((1, command, value, 0, 0, 0, 0))
    uart.write(b"\xff" + body + bytes((checksum(body),)))


@driver.readings(co2_ppm="ppm")
def read():
    send(READ)
    reply = uart.read(9)
    if not reply:
        raise OSError("the sensor does not answer")
    if len(reply) != 9 or reply[1] != READ or reply[8] != checksum(reply[1:8]):
        raise OSError("the sensor's reply has a wrong checksum")
    return {"co2_ppm": reply[2] << 8 | reply[3]}


# Turn it off in a room that never has fresh air.
@driver.action("self-calibration", enabled=bool)
def self_calibration(enabled):
    send(SELF_CALIBRATION, 0xA0 if enabled else 0)
