"""Has a fault that a sweep must find: it doses again at each start, if the probe reports a dry soil."""

import time

from machine import I2C, Pin

i2c = I2C(0, sda=Pin(8), scl=Pin(9))
pump = Pin(15, Pin.OUT)
while i2c.readfrom_mem(0x20, 0, 1) != b"\1":
    time.sleep(1)
pump(1)
time.sleep(30)
pump(0)
while True:
    time.sleep(3600)
