"""The loader in a chip's ROM, which writes flash: esptool as a library, with errors in one sentence.

The flash is written and checked in regions. One that holds the right bytes already is left as it is, so whoever tries
again, by hand or after a lost connection, goes on where it stopped.
"""

import struct
import time
import zlib
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, replace
from functools import partial
from hashlib import md5
from typing import Any, TypeVar

import esptool.loader
from esp_pylib.errors import FatalError
from esp_pylib.logger import EspLog, EspLogBase
from esptool import cmds, reset
from esptool.util import flash_size_bytes, strip_chip_name

from kube32.console.errors import UserError
from kube32_build.device import identity, port_names
from kube32_build.device.errors import Exit
from kube32_build.device.port_names import PortGone
from kube32_build.device.ports import _FAILURES, ESPRESSIF, Port, has_lines, open_port
from kube32_build.link.control import borrowed

SECTOR = 0x1000
REGION = 0x40000
_BLOCK = 0x10000
# The quickest first; each failure takes the next one.
_BAUD_RATES = (921600, 460800, 115200)
# For bridges that drop bytes; and for others that have turned out to: a chip's serial port holds 128 bytes.
_SMALL_BLOCK, _TINY_BLOCK, _PAUSE_S = 256, 120, 0.0015
# The ESP32-S3's eFuse PSRAM_CAP.
_PSRAM_BYTES = {0: 0, 1: 8 << 20, 2: 2 << 20, 3: 16 << 20, 4: 4 << 20}
_TRIES = 3
_CONNECT_ATTEMPTS = 4
# esptool raises IndexError or struct.error for a response that has lost bytes.
_ESPTOOL_FAILURES = (FatalError, StopIteration, IndexError, struct.error)
_LOST: tuple[type[Exception], ...] = (*_ESPTOOL_FAILURES, PortGone, *_FAILURES)
# A blank chip on its own USB port is reset by its watchdog every few seconds, and its port vanishes each time.
_VANISHING_S = 20
_CHECK_S = 5
Progress = Callable[[int], None]
Result = TypeVar("Result")
# esptool writes each packet in hexadecimal for a trace that nobody reads, which takes longer than sending it.
esptool.loader.HexFormatter = lambda data: ""


class _Quiet(EspLogBase):
    """esptool's own words are not for our users. An end of the process becomes an error."""

    def print(self, *args: Any, **options: Any) -> None: ...
    def note(self, *args: Any) -> None: ...
    def warn(self, *args: Any, suggestion: str | None = None) -> None: ...
    def err(self, *args: Any, suggestion: str | None = None) -> None: ...
    def hint(self, *args: Any) -> None: ...
    def debug(self, *args: Any) -> None: ...
    def stage(self, finish: bool = False) -> None: ...
    def set_verbosity(self, mode: int | str) -> None: ...
    def progress_bar(self, *args: Any, **options: Any) -> None: ...

    def die(self, *args: Any, exit_code: int = 1, suggestion: str | None = None) -> Any:
        raise FatalError(" ".join(map(str, args)))


class _NotEntered(Exception):
    """The port works, but the chip's loader does not respond."""


class _Corrupted(Exception):
    """The flash does not hold what was written."""


@dataclass(frozen=True, slots=True)
class Facts:
    """What is known of a chip before anything is written."""

    chip: str
    mac: str
    flash_bytes: int
    is_signed: bool
    """It starts signed firmware only."""
    is_encrypted: bool
    is_locked: bool
    """Its loader may write, but tells nothing (secure download mode)."""
    psram_bytes: int | None = None
    """PSRAM in the chip's package, from its eFuses; None if unknown. A separate PSRAM chip is not seen."""
    flash_in_package: bool | None = None
    """Whether the flash is in the chip's package, from its eFuses; None if unknown."""
    behind_bridge: bool = False
    """Whether the port is known to be a USB-to-UART bridge."""


class Loader:
    """A chip that waits in its loader. Made by `connected`."""

    def __init__(self, port: Port, patience_s: float) -> None:
        self._port = port
        self._patience_s = patience_s
        self._bauds = list(_BAUD_RATES)
        self._esp: Any = None
        # Whether bytes get lost when they come without a pause: known of some bridges, found out of others.
        self._is_careful = port.drops_bytes
        self.facts = self._first_contact()

    def _first_contact(self) -> Facts:
        """A chip that has responded is in download mode, so a later failure is the connection's."""
        for _ in range(_TRIES):
            try:
                return self._connect()
            except _LOST:
                if self._esp is None or _has_vanished(self._port):
                    raise
                self._is_careful = True
        raise UserError(f"{self._failing}. Nothing was written", Exit.BOARD)

    @property
    def _failing(self) -> str:
        return f"the connection to {self._port.path} keeps failing; try another cable or USB port"

    @property
    def port(self) -> Port:
        """Where the chip is now, with its MAC address."""
        return replace(self._port, mac=port_names.mac_of({"mac": self.facts.mac}))

    def _connect(self) -> Facts:
        device = open_port(self._port)
        vars(device)["open"] = _refuse_reopening
        try:
            return self._enter(device)
        except BaseException:
            with suppress(*_LOST):
                device.close()
            raise

    def _enter(self, device: Any) -> Facts:
        """Puts the chip into its loader and looks at it. Where Kube32 can run, esptool's quick stub follows."""
        self._esp = cmds.detect_chip(device, connect_attempts=_CONNECT_ATTEMPTS)
        if self._is_careful:
            _pace(self._esp, self._block)
        facts = self._look()
        if facts.is_locked or facts.is_signed or facts.is_encrypted:
            return facts
        self._esp = cmds.run_stub(self._esp)
        if self._is_careful:
            self._esp.FLASH_WRITE_SIZE = self._block
        if self._bauds[0] != self._esp.get_baud():
            self._esp.change_baud(self._bauds[0])
        cmds.attach_flash(self._esp)
        size = self._flash_bytes()
        self._esp.flash_set_parameters(size)
        facts = replace(facts, flash_bytes=size, behind_bridge=self._port.vendor not in (None, ESPRESSIF))
        if facts.chip != "esp32s3":
            return facts
        psram = _PSRAM_BYTES.get(self._esp.get_psram_cap())
        return replace(facts, psram_bytes=psram, flash_in_package=self._esp.get_flash_cap() != 0)

    def _flash_bytes(self) -> int:
        """Commands for registers have no checksum, so a flash chip with an unknown ID is asked again."""
        for _ in range(_TRIES):
            if size := cmds.detect_flash_size(self._esp):
                return int(flash_size_bytes(size))
            self._esp.flash_id(cache=False)
        return 0

    @property
    def _block(self) -> int:
        return _SMALL_BLOCK if self._port.drops_bytes else _TINY_BLOCK

    def _look(self) -> Facts:
        esp = self._esp
        chip, is_locked = strip_chip_name(esp.CHIP_NAME), bool(esp.secure_download_mode)
        if is_locked:
            flags = esp.get_security_info()
            is_signed = flags["parsed_flags"]["SECURE_BOOT_EN"]
            return Facts(chip, "", 0, is_signed, flags["flash_crypt_cnt"].bit_count() % 2 == 1, True)
        mac = ":".join(f"{part:02x}" for part in esp.read_mac("BASE_MAC"))
        return Facts(
            chip, mac, 0, bool(esp.get_secure_boot_enabled()), bool(esp.get_flash_encryption_enabled()), False
        )

    def read(self, offset: int, size: int, progress: Progress = lambda count: None) -> bytes:
        """Returns what the flash holds. What is blank is not sent. Raises UserError."""
        done = bytearray()
        while len(done) < size:
            piece = min(_BLOCK, size - len(done))
            done += self._again(partial(self._read, offset + len(done), piece))
            progress(piece)
        return bytes(done)

    def write(self, offset: int, data: bytes, progress: Progress = lambda count: None) -> int:
        """Writes what the flash does not have already, and verifies all. Returns how many bytes were written. `offset`
        is that of a sector. Raises UserError.
        """
        written = 0
        for at in range(0, len(data), REGION):
            region = data[at : at + REGION]
            written += self._again(partial(self._write, offset + at, region))
            progress(len(region))
        return written

    def erase(self, offset: int, size: int) -> None:
        """Erases whole sectors, unless they are blank. Raises UserError."""
        blank = _digest(b"\xff" * size)

        def erase() -> None:
            if self._esp.flash_md5sum(offset, size) != blank:
                self._esp.erase_region(offset, size)

        self._again(erase)

    def erase_all(self) -> None:
        """Erases the whole flash. Raises UserError."""
        self._again(lambda: self._esp.erase_flash())

    def start(self) -> None:
        """Lets the chip start from its flash, by the reset that its port needs."""
        with suppress(*_LOST):
            # The chip's own USB keeps it in its loader after a reset by the lines.
            by_lines = self._port.vendor != ESPRESSIF and has_lines(self._esp._port)
            cmds.reset_chip(self._esp, "hard-reset" if by_lines else "watchdog-reset")

    def close(self) -> None:
        """Lets the port go."""
        if self._esp is not None:
            self._esp._port.close()

    def _read(self, offset: int, size: int) -> bytes:
        if size > SECTOR and self._esp.flash_md5sum(offset, size) == _digest(b"\xff" * size):
            return b"\xff" * size
        return bytes(self._esp.read_flash(offset, size))

    def _write(self, offset: int, data: bytes) -> int:
        wanted = _digest(data)
        if self._esp.flash_md5sum(offset, len(data)) == wanted:
            return 0
        packed = zlib.compress(data, 9)
        if self._port.drops_bytes or len(packed) >= len(data):
            self._esp.flash_begin(len(data), offset)
            size = self._esp.FLASH_WRITE_SIZE
            for number, at in enumerate(range(0, len(data), size)):
                self._esp.flash_block(data[at : at + size].ljust(size, b"\xff"), number)
        else:
            self._esp.flash_defl_begin(len(data), len(packed), offset)
            size = self._esp.FLASH_WRITE_SIZE
            for number, at in enumerate(range(0, len(packed), size)):
                self._esp.flash_defl_block(packed[at : at + size], number)
        if self._esp.flash_md5sum(offset, len(data)) != wanted:
            raise _Corrupted(f"{offset:#x} and {offset + len(data):#x}")
        return len(data)

    def _again(self, step: Callable[[], Result]) -> Result:
        """The result of a step. After a lost connection it is made again, more slowly."""
        tries_left = _TRIES
        while True:
            tries_left -= 1
            try:
                return step()
            except _Corrupted as error:
                if not tries_left:
                    text = f"flash verification failed between {error}"
                    raise UserError(text, Exit.BROKEN_OFF) from None
            except _LOST as error:
                if not tries_left:
                    raise UserError(self._failing, Exit.BROKEN_OFF) from error
            if len(self._bauds) > 1:
                self._bauds.pop(0)
            self._is_careful = self._is_careful or tries_left == 1
            self._return()

    def _return(self) -> None:
        """Connects again, also where the port has come back under another path."""
        self.close()
        meant = self.port

        def reconnect(found: Port) -> Facts:
            try:
                identity.check_before_reset(meant, found, _CHECK_S)
                self._port = found
                return self._connect()
            except _LOST as error:
                raise PortGone("it did not enter download mode") from error

        try:
            facts = identity.with_port(meant, reconnect, self._patience_s)
        except UserError as error:
            text = f"the board at {meant.path} disconnected and did not reconnect{identity.wsl_advice()}"
            raise UserError(text if error.code == Exit.PORT else str(error), Exit.BROKEN_OFF) from error
        if facts.mac != self.facts.mac:
            self.start()
            text = f"the board {self.facts.mac} disconnected, and another board ({facts.mac}) is at {self._port.path}"
            raise UserError(text, Exit.BROKEN_OFF)


def _refuse_reopening() -> None:
    """esptool would open the path of a port that has vanished, and reset whichever board has taken it."""
    raise PortGone("the port has vanished")


def _has_vanished(port: Port) -> bool:
    return port_names.appearance(port.device or port.path) != port.appearance


def _digest(data: bytes) -> str:
    """As the chip tells it of its flash."""
    return md5(data, usedforsecurity=False).hexdigest()


def _pace(esp: Any, block: int) -> None:
    """Small blocks with a pause after each."""
    esp.ESP_RAM_BLOCK = block
    write = esp._port.write

    def write_slowly(data: bytes) -> Any:
        written = write(data)
        time.sleep(_PAUSE_S)
        return written

    esp._port.write = write_slowly


def _hush() -> None:
    """esptool says nothing from now on."""
    EspLog.set_logger(_Quiet())
    reset.ResetStrategy.print_once = staticmethod(lambda text: None)  # it holds on to esptool's own logger


def waits(port: Port) -> bool:
    """Whether the chip is in its loader. It stays as it is."""
    _hush()
    with suppress(UserError, *_LOST), borrowed(port), closing(open_port(port)) as device:
        esptool.loader.ESPLoader(device).connect("no-reset", attempts=1, detecting=True)
        return True
    return False


@contextmanager
def connected(port: Port, recipe: str = "", patience_s: float = 10) -> Iterator[Loader]:
    """The loader of the chip at a port. `recipe` says how a person gets this board into it. Raises UserError."""
    _hush()
    with borrowed(port):
        try:
            loader = _entered(port, patience_s)
        except _NotEntered as error:
            how = recipe or "unplug it, hold BOOT, plug it in, release the button"
            text = f"the board at {port.path} did not enter download mode: {how}, then run this again"
            raise UserError(f"{text}. Nothing was written", Exit.BOARD) from error
        with closing(loader):
            try:
                identity.check_mac(replace(loader.port, mac=port.mac), loader.port.mac)
            except UserError:
                loader.start()
                raise
            yield loader


def _entered(port: Port, patience_s: float) -> Loader:
    """Tries again if the port vanishes before the chip is in its loader. Raises UserError or _NotEntered."""
    deadline = time.monotonic() + _VANISHING_S

    def attempt(found: Port) -> Loader | None:
        identity.check_before_reset(port, found, _CHECK_S)
        try:
            return Loader(found, patience_s)
        except _LOST as error:
            is_port_failure = isinstance(error, (PortGone, *_FAILURES)) and found.vendor is not None
            if time.monotonic() < deadline and (is_port_failure or _has_vanished(found)):
                return None
            if isinstance(error, PortGone):
                raise
            raise _NotEntered from error

    while (loader := identity.with_port(port, attempt)) is None:
        time.sleep(0.1)
    return loader
