# Reads an energy meter over Modbus RTU. The registers are those of an Eastron SDM120.
import struct

from kube32 import driver

READ_INPUT_REGISTERS = 4
REGISTERS = {"voltage_v": 0x0000, "power_w": 0x000C, "energy_kwh": 0x0156}

uart = driver.uart(timeout=500)  # for a transceiver with a direction pin, add de=driver.pin("de")
unit = driver.setting("address", 1)


def crc(data):
    value = 0xFFFF
    for byte in data:
        value ^= byte
        for _ in range(8):
            value = value >> 1 ^ (0xA001 if value & 1 else 0)
    return struct.pack("<H", value)


def read_float(register):
    if uart.any():  # a late reply to an earlier request
        uart.read()
    request = struct.pack(">BBHH", unit, READ_INPUT_REGISTERS, register, 2)
    uart.write(request + crc(request))
    reply = uart.read(9)
    if reply and reply[0] == 0:  # some transceivers add this byte when they change their direction
        reply = reply[1:] + (uart.read(1) or b"")
    if not reply:
        raise OSError("the meter does not answer")
    if len(reply) < 5 or crc(reply[:-2]) != reply[-2:] or reply[0] != unit:
        raise OSError("the meter's reply is damaged")
    if reply[1] != READ_INPUT_REGISTERS:
        raise OSError(f"the meter reports Modbus exception {reply[2]}")
    return struct.unpack(">f", reply[3:7])[0]


@driver.readings(voltage_v="V", power_w="W", energy_kwh="kWh")
def read():
    return {name: round(read_float(register), 2) for name, register in REGISTERS.items()}
