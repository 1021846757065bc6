"""The DHT11 and DHT22 humidity sensors, with MicroPython's interface."""

from machine._dht import dht_readinto


class DHTBase:
    """A sensor on a pin."""

    def __init__(self, pin: object) -> None:
        self.pin, self.buf = pin, bytearray(5)

    def measure(self) -> None:
        """Reads the sensor, which answers at most every 2 s. Raises OSError."""
        dht_readinto(self.pin, self.buf)
        if sum(self.buf[:4]) % 256 != self.buf[4]:
            raise OSError("checksum error")


class DHT11(DHTBase):
    """Reports whole numbers."""

    def humidity(self) -> int:
        """In percent."""
        return self.buf[0]

    def temperature(self) -> int:
        """In degrees Celsius."""
        return -self.buf[2] if self.buf[3] & 0x80 else self.buf[2]


class DHT22(DHTBase):
    """Reports tenths."""

    def humidity(self) -> float:
        """In percent."""
        return int.from_bytes(self.buf[:2], "big") / 10

    def temperature(self) -> float:
        """In degrees Celsius."""
        is_negative, tenths = divmod(int.from_bytes(self.buf[2:4], "big"), 0x8000)
        return tenths / (-10 if is_negative else 10)
