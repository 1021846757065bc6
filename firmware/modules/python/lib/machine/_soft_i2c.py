"""An I2C bus on any two pins."""

from machine._i2c import I2C


class SoftI2C(I2C):
    """All of them take turns on the hardware's bus 0, or use the bus of the Device."""

    _frame = b""

    def __init__(self, scl: object, sda: object, freq: int = 0, timeout: int = 0) -> None:
        super().__init__(-1, scl, sda, freq)

    def start(self) -> None:
        """Begins a transfer, whose first byte is the address with the direction bit."""
        self._send(False)

    def write(self, buf: bytes) -> int:
        """Adds bytes to the transfer. A missing acknowledgement raises OSError when it is sent."""
        self._frame += buf
        return len(buf)

    def readinto(self, buf: bytearray, nack: bool = True) -> None:
        """Reads all bytes of the transfer."""
        if not nack or len(self._frame) != 1:
            raise NotImplementedError("read a transfer in one call, directly after its address")
        frame, self._frame = self._frame, b""
        self.readfrom_into(frame[0] >> 1, buf)

    def stop(self) -> None:
        """Sends the transfer."""
        self._send(True)

    def _send(self, stop: bool) -> None:
        frame, self._frame = self._frame, b""
        if frame:
            self.writeto(frame[0] >> 1, frame[1:], stop)
