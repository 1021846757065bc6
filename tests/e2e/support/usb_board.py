"""A board at a pty: the emulated ROM loader, and k32node as its firmware once the flash holds an image."""

import subprocess
from contextlib import contextmanager
from types import SimpleNamespace

from kube32 import __version__
from kube32.contract import text
from tests.unit.build.device.chip import Chip, Mode
from tests.unit.build.device.wires import PtyWire

PASSWORD = "correct horse"
_SYNC = b"\x07\x07\x12\x20"


class UsbBoard(Chip):
    """A pty has no reset line, so esptool's first packet stands for the reset into the loader."""

    def __init__(self, program, folder, **hardware):
        super().__init__(**hardware)
        self.name, self.settings = f"kube32-{self.mac[3:].hex()}", folder / "settings"
        self._node = None
        self._uart = SimpleNamespace(receive=lambda data: self.send(data))
        self.wires = PtyWire(self._uart), PtyWire(self, is_held=False)
        self.port = self.wires[1].port
        self._command_line = [
            program,
            "--name",
            self.name,
            "--data-dir",
            folder,
            "--console",
            self.wires[0].port,
        ]

    def start(self, *, download=False):
        self.power_off()
        super().start(download=download)
        if self.mode == Mode.APP and self.has_firmware:
            self._node = subprocess.Popen(self._command_line, stdout=subprocess.DEVNULL)

    def power_off(self):
        if self._node is not None:
            self._node.kill()
            self._node.wait()
            self._node = None

    def receive(self, data):
        if self.mode == Mode.APP and _SYNC in data:
            self.start(download=True)
        if self._node is None:
            super().receive(data)
            return
        # k32node has no radio: these answers stand in for the Wi-Fi driver's.
        ssid, password = self.settings / "wifi_ssid", self.settings / "wifi_pass"
        if b"K32_CMD:STATUS" in data and password.exists() and password.read_text() != PASSWORD:
            state = text.board.wifi_password(network=ssid.read_text())
            facts = (
                f"node={self.name}",
                f"version={__version__}",
                f"state={state}",
                "networkState=wrong-password",
            )
            self.send("".join([*(f"K32_STATUS:{fact}\r\n" for fact in facts), "K32_OK:STATUS\r\n"]).encode())
            return
        if b"K32_CMD:NET" in data and ssid.exists():
            self.send(b"K32_NET:network=" + ssid.read_bytes() + b"\r\n")
        self._uart.send(data)


@contextmanager
def plugged_in(program, folder, **hardware):
    """A board with an empty flash."""
    board = UsbBoard(program, folder, **hardware)
    try:
        yield board
    finally:
        board.power_off()
        for wire in board.wires:
            wire.cut()
