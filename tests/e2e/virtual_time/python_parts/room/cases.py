"""A built-in driver and a Python driver read parts. test_python_parts.py runs these cases."""

from kube32.hardware.sensors.sensor import crc8
from kube32.pytest import I2cPart, UartPart


class Sht4xInARoom(I2cPart):
    """The room warms while the heater is on. The model advances at each command to measure."""

    def __init__(self, project):
        super().__init__(address=0x44)
        self.project, self.celsius, self.updated = project, 21.0, 0.0
        self.flips_a_bit = False

    def transfer(self, written, count):
        if written == b"\xfd":
            seconds, self.updated = round(self.project.now - self.updated), self.project.now
            self.celsius += seconds * (0.02 if self.project.pin(15) else -0.01)
        words = [round((self.celsius + 45) * 65535 / 175).to_bytes(2), b"\x80\0"]
        return b"".join(word + bytes([crc8(word) ^ self.flips_a_bit]) for word in words)[:count]


class Mhz19(UartPart):
    def transfer(self, written):
        return b"\xff\x86" + (612).to_bytes(2) + bytes(5)


def test_drivers_read_the_parts(project):
    sensor, gas = project.attach(Sht4xInARoom(project)), project.attach(Mhz19(port=1))
    project.advance("10m")
    assert 22.3 < project.readings("air")["temperature_c"] < 23.7
    assert len(project.changes(15)) >= 4
    assert sum(write.data == b"\xfd" for write in sensor.writes) >= 120
    assert project.readings("gas")["co2_ppm"] == 612
    assert {write.data[:3] for write in gas.writes} == {b"\xff\x01\x86"}

    sensor.flips_a_bit = True
    project.advance("1m")
    assert "temperature_c" not in project.readings("air")

    project.set("air", temperature_c=30)
    project.detach(sensor)
    project.wait(reading="air.temperature_c == 30")
