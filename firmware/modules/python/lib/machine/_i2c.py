"""An I2C controller."""

import _k32


class I2C:
    """A bus. Its pins and speed are set when the pod is deployed."""

    def __init__(
        self, id: int = 0, scl: object = None, sda: object = None, freq: int = 0, timeout: int = 0
    ) -> None:
        self._bus, self._unsent = id, b""

    def scan(self) -> list[int]:
        """The addresses that answer, of those that the pod may use."""
        found, denial, is_allowed = [], None, False
        for address in range(8, 0x78):
            try:
                _k32.i2c_write(self._bus, address, b"")
                found.append(address)
            except OSError as error:
                if error.errno == 1:  # EPERM
                    denial = error
                    continue
            is_allowed = True
        if not is_allowed:
            raise denial
        return found

    def writeto(self, addr: int, buf: bytes, stop: bool = True) -> int:
        """Without `stop`, the bytes are sent with the next read, before a repeated start."""
        if self._unsent:
            unsent, self._unsent = self._unsent, b""
            _k32.i2c_write(self._bus, addr, unsent)
        if stop:
            _k32.i2c_write(self._bus, addr, buf)
        else:
            self._unsent = bytes(buf)
        return len(buf)

    def writevto(self, addr: int, vector: list[bytes], stop: bool = True) -> int:
        """Writes several buffers in one transfer."""
        return self.writeto(addr, b"".join([bytes(part) for part in vector]), stop)

    def readfrom_into(self, addr: int, buf: bytearray, stop: bool = True) -> None:
        """Fills the buffer."""
        unsent, self._unsent = self._unsent, b""
        if unsent:
            _k32.i2c_transfer(self._bus, addr, unsent, buf)
        else:
            _k32.i2c_read(self._bus, addr, buf)

    def readfrom(self, addr: int, nbytes: int, stop: bool = True) -> bytes:
        """Reads this many bytes."""
        buf = bytearray(nbytes)
        self.readfrom_into(addr, buf)
        return bytes(buf)

    def writeto_mem(self, addr: int, memaddr: int, buf: bytes, *, addrsize: int = 8) -> None:
        """Writes from a register on."""
        self.writevto(addr, (memaddr.to_bytes(addrsize // 8, "big"), buf))

    def readfrom_mem_into(self, addr: int, memaddr: int, buf: bytearray, *, addrsize: int = 8) -> None:
        """Fills the buffer from a register on."""
        _k32.i2c_transfer(self._bus, addr, memaddr.to_bytes(addrsize // 8, "big"), buf)

    def readfrom_mem(self, addr: int, memaddr: int, nbytes: int, *, addrsize: int = 8) -> bytes:
        """Reads from a register on."""
        buf = bytearray(nbytes)
        self.readfrom_mem_into(addr, memaddr, buf, addrsize=addrsize)
        return bytes(buf)


def SoftI2C(scl: object, sda: object, freq: int = 0, timeout: int = 0) -> I2C:
    """Uses the hardware's bus 0, or the bus of the Device."""
    return I2C(int(_k32.getenv("I2C_BUS", "0")))
