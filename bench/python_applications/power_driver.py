import sys


class Bus:
    I2C = None

    def readfrom(self, address, count):
        return b"\x01\x23\x45\x67\x89"[:count]

    def writeto(self, address, data):
        pass

    def sleep_ms(self, ms):
        pass


sys.modules["machine"] = sys.modules["utime"] = Bus()
meter = __import__("ina228").INA228(Bus())
meter.configure(0.015, 10)
for _ in range(100):
    readings = {"voltage_v": meter.voltage, "current_a": meter.current, "power_w": meter.power}
print(round(readings["voltage_v"]))
