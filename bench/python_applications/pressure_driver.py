from micropython_bmp581.bmp581 import BMP581


class Bus:
    def readfrom_mem(self, address, register, count):
        return b"\x50\x12\x60"[:count]

    def writeto_mem(self, address, register, data):
        pass


sensor = BMP581(Bus())
for _ in range(100):
    readings = {"temperature_c": sensor.temperature, "pressure_kpa": sensor.pressure}
print(round(readings["pressure_kpa"]))
