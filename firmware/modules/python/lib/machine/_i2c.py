"""An I2C controller."""

import _k32
from micropython import const

from machine._wiring import number_of

_USES_HELD_WRITES = const(0)
_USES_SOFT_BUS = const(0)


def _bytes_of(buf: bytes) -> bytes:
    """`bytes` alone would turn a number into so many zeros."""
    return bytes(memoryview(buf) if isinstance(buf, (int, str)) else buf)


class I2C:
    """A bus. Pins and a speed that are left out are as deployed."""

    if _USES_SOFT_BUS:

        def __new__(cls, *arguments: object, **keywords: object) -> "I2C":
            """With the id -1, or with pins and no id, it is a SoftI2C."""
            has_only_pins = not arguments and "id" not in keywords and "scl" in keywords and "sda" in keywords
            if cls is I2C and (has_only_pins or arguments[:1] == (-1,)):
                from machine._soft_i2c import SoftI2C

                return SoftI2C(*arguments[1:], **keywords)
            return object.__new__(cls)

    def __init__(
        self, id: int = 0, scl: object = None, sda: object = None, freq: int = 0, timeout: int = 0
    ) -> None:
        self._bus = int(_k32.getenv("I2C_BUS", "0")) if id == -1 else id
        self._wiring, self._unsent = (0, -2, -2, 0), None
        I2C.init(self, scl, sda, freq)

    def init(self, scl: object = None, sda: object = None, freq: int = 0, timeout: int = 0) -> None:
        """Changes the settings that are given. `freq` is an upper limit, and the node sets the timeout."""
        sda = self._wiring[1] if sda is None else number_of(sda)
        scl = self._wiring[2] if scl is None else number_of(scl)
        wiring = self._bus, sda, scl, min(freq, 1000000) or self._wiring[3]
        try:
            if not _k32.i2c_setup(*wiring):
                raise ValueError("I2C needs scl and sda")
        except OSError as error:
            if error.errno == 16:  # EBUSY
                error = OSError(16, "a shared bus has fixed pins and 100 kHz")
            raise error
        self._wiring = wiring

    def _call(self, function: object, *arguments: object) -> None:
        """Objects share a controller. Without a branch between the two calls, no handler can rewire it."""
        if unsent := self._unsent:
            self._unsent = None
            self._call(_k32.i2c_write, *unsent)
        _k32.i2c_setup(*self._wiring)
        function(self._bus, *arguments)

    def scan(self) -> list[int]:
        """The addresses that answer, of those that the pod may use."""
        found, denial, is_allowed = [], None, False
        for address in range(8, 0x78):
            try:
                self._call(_k32.i2c_write, address, b"")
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
        """Without `stop`, the next transfer or sleep sends the bytes. A read of that part has a repeated start."""
        if stop:
            self._call(_k32.i2c_write, addr, buf)
        else:
            self._call(max, 0)  # sends an earlier write
            self._unsent = (addr, _bytes_of(buf)) if len(buf) else None
            if _USES_HELD_WRITES:
                from _held_writes import buses

                if self not in buses:
                    buses.append(self)
        return len(buf)

    def writevto(self, addr: int, vector: list[bytes], stop: bool = True) -> int:
        """Writes several buffers in one transfer."""
        return self.writeto(addr, b"".join(map(_bytes_of, vector)), stop)

    def readfrom_into(self, addr: int, buf: bytearray, stop: bool = True) -> None:
        """Fills the buffer."""
        if (unsent := self._unsent) and unsent[0] == addr:
            self._unsent = None
            self._call(_k32.i2c_transfer, addr, unsent[1], buf)
        else:
            self._call(_k32.i2c_read, addr, buf)

    def readfrom(self, addr: int, nbytes: int, stop: bool = True) -> bytes:
        """Reads this many bytes."""
        buf = bytearray(int(nbytes))
        self.readfrom_into(addr, buf)
        return bytes(buf)

    def writeto_mem(self, addr: int, memaddr: int, buf: bytes, *, addrsize: int = 8) -> None:
        """Writes from a register on."""
        self.writevto(addr, (memaddr.to_bytes(addrsize // 8, "big"), buf))

    def readfrom_mem_into(self, addr: int, memaddr: int, buf: bytearray, *, addrsize: int = 8) -> None:
        """Fills the buffer from a register on."""
        self._call(_k32.i2c_transfer, addr, memaddr.to_bytes(addrsize // 8, "big"), buf)

    def readfrom_mem(self, addr: int, memaddr: int, nbytes: int, *, addrsize: int = 8) -> bytes:
        """Reads from a register on."""
        buf = bytearray(int(nbytes))
        self.readfrom_mem_into(addr, memaddr, buf, addrsize=addrsize)
        return bytes(buf)
