"""Emulated boards at emulated USB ports, and kube32-build as a user types it."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from kube32_build.main import app
from tests.unit.build.device import images
from tests.unit.build.device.chip import Chip, Mode
from tests.unit.build.device.wires import PtyWire

from kube32.boards import catalog

NODE = "K32_STATUS:node=tiny\r\nK32_STATUS:version=0.1.0\r\nK32_STATUS:state=ready\r\nK32_OK:STATUS\r\n"


@dataclass(frozen=True, slots=True)
class Ended:
    """How a command ended, and what it said."""

    code: int
    out: str
    err: str


Run = Callable[..., Ended]


@pytest.fixture
def run(capsys: pytest.CaptureFixture[str]) -> Run:
    """Types a command of kube32-build."""

    def run(*words: str | Path) -> Ended:
        try:
            app([str(word) for word in words], prog_name="kube32-build")
        except SystemExit as end:
            said = capsys.readouterr()
            return Ended(end.code if isinstance(end.code, int) else bool(end.code), said.out, said.err)
        raise AssertionError("a command ends with an exit code")

    return run


class Usb:
    """What is plugged in."""

    def __init__(self) -> None:
        self.devices: list[SimpleNamespace] = []
        self._wires: list[PtyWire] = []

    def plug(self, chip: Chip, vendor: int = 0x303A, product: int = 0x1001) -> str:
        """Connects a chip that waits in its loader, as one does after the reset that a pty has no line for."""
        wire = PtyWire(chip)
        self._wires.append(wire)
        self.add(wire.port, vendor, product, chip.mac.hex(":").upper() if vendor == 0x303A else None)
        return wire.port

    def add(self, path: str, vendor: int | None, product: int | None, serial: str | None = None) -> None:
        """A device as pyserial lists it."""
        self.devices.append(
            SimpleNamespace(
                device=path,
                vid=vendor,
                pid=product,
                serial_number=serial,
                product=None,
                description="n/a",
                location=None,
            )
        )

    def forget(self, path: str) -> None:
        """It is plugged out."""
        self.devices = [one for one in self.devices if one.device != path]

    def cut(self) -> None:
        """Ends what carries bytes."""
        for wire in self._wires:
            wire.cut()


@pytest.fixture
def usb(monkeypatch: pytest.MonkeyPatch) -> Iterator[Usb]:
    """The USB ports of this computer, without what really is there."""
    made = Usb()
    monkeypatch.setattr("kube32_build.device.identity.RETURN_S", 0.2)
    monkeypatch.setattr(
        "kube32_build.device.identity.SILENCE_S", 0
    )  # test_real_ports.py has boards with pods
    monkeypatch.setattr("kube32_build.compile.esp._unreachable", lambda address: None)  # for doctor and setup
    for place in ("serial.tools.list_ports.comports", "esp_pylib.serial_ports._comports"):
        monkeypatch.setattr(place, lambda: made.devices)
    yield made
    made.cut()


@pytest.fixture
def can_build(monkeypatch: pytest.MonkeyPatch) -> None:
    """setup finds no obstacle to a build, whatever tools and network this computer has."""
    monkeypatch.setattr("kube32_build.compile.esp.obstacles", lambda environment, folder: [])


@pytest.fixture
def firmware(tmp_path: Path) -> Path:
    """A firmware to write."""
    return images.write(tmp_path / "firmware")


def new_chip(**options: object) -> Chip:
    """A chip that waits for a firmware. Once it has one it is the node tiny."""
    chip = Chip(firmware=lambda line: NODE if line == "K32_CMD:STATUS" else "", **options)
    chip.mode = Mode.ROM
    return chip


@pytest.fixture
def three_boards(monkeypatch: pytest.MonkeyPatch) -> None:
    """Detection sees the Cardputer, both devkits and custom boards, whichever other boards are shipped."""
    names, board = catalog.names, catalog.board
    others = set(names()) - {"cardputer", "devkit", "devkit-octal"}
    monkeypatch.setattr(catalog, "names", lambda own=None: sorted(set(names(own)) - others))
    monkeypatch.setattr(
        catalog,
        "board",
        lambda name, own=None: replace(board(name, own), flash_in_package=name == "cardputer"),
    )
