"""A user's computer in virtual time: the port model, boards with scripted firmware, and the real commands."""

import io
import socket
from contextlib import ExitStack, closing, contextmanager, redirect_stderr, redirect_stdout, suppress
from functools import cache
from types import SimpleNamespace

import pytest
from kube32_build.commands import chosen
from kube32_build.main import app
from tests.conftest import own_port
from tests.support.ports.bus import CH340, Bus
from tests.support.ports.clock import Clock, Socket
from tests.support.ports.devices import Board
from tests.support.ports.scripted import ScriptedKube32
from tests.unit.build.device import images
from tests.unit.build.device.conftest import Ended

from kube32.console.errors import UserError

_REQUEST = b"x" * 1200 + b"\n"  # as long as a TLS handshake's messages
_REQUEST_S = 10
_known_boards = cache(chosen.known)  # reading their files takes longer than a command


class Desk:
    """Workers join a cluster of this computer, of which only a listening socket exists."""

    def __init__(self, folder, monkeypatch, server, **options):
        self.home = folder / "home"
        self.bus = Bus(folder / "dev", monkeypatch, **options)
        self.clock = Clock(monkeypatch, self._pump)
        self.image = images.write(folder / "image", app_bytes=600, components="control-plane")
        (self.image / "bootloader" / "bootloader.bin").write_bytes(images.program(b"small"))
        self.boards = []
        self.transcript = []
        self.url = f"https://127.0.0.1:{server.getsockname()[1]}"
        self._events = []
        monkeypatch.setenv("KUBE32_HOME", str(self.home))
        monkeypatch.setenv("KUBECONFIG", str(folder / "kubeconfig"))
        monkeypatch.setattr(chosen, "known", _known_boards)
        monkeypatch.setattr("sys.stdin", io.StringIO())
        monkeypatch.setattr(
            "kube32_build.link.records.free_numbers", lambda: tuple(own_port() for _ in "123")
        )
        monkeypatch.setattr("kube32_build.setup.cluster.CurrentCluster", lambda *_, **__: self._cluster())
        monkeypatch.setattr("kube32_build.device.kubeconfig.connected", self._try_context)
        monkeypatch.setattr("kube32_build.setup.parts.name_parts", lambda *_, **__: None)

    def plug(self, name, adapter=CH340, *, reports_mac=True, **options):
        """A board that is blank, unless `options` say otherwise."""
        mac = bytes.fromhex("f412fa0000") + bytes([len(self.boards) + 1])
        board = Board(ScriptedKube32(name, mac.hex() * reports_mac), mac=mac, psram_mb=2, **options)
        self.boards.append(board)
        self.bus.plug(board, adapter)
        return board

    def types(self, *words):
        """Runs kube32-build."""
        out, err = io.StringIO(), io.StringIO()
        began = self.clock.now
        with redirect_stdout(out), redirect_stderr(err), pytest.raises(SystemExit) as end:
            app([str(word) for word in words], prog_name="kube32-build")
        ended = Ended(end.value.code or 0, out.getvalue(), err.getvalue())
        self.transcript.append(f"{began:.1f} $ {' '.join(map(str, words))}\n{ended.err}{ended.out}")
        assert not self.clock.failures
        return ended

    def set_up(self, board, *words, port=""):
        """Runs setup with an image, which flashes any board without pods."""
        port = port or board.cable.path
        return self.types("setup", "devkit", "--usb", "--from", self.image, "--port", port, *words)

    def after(self, seconds, event):
        """Calls `event` then, whatever is running."""
        self._events.append((self.clock.now + seconds, event))
        self._events.sort(key=lambda one: one[0])

    def cancel_events(self):
        self._events.clear()

    def responds(self, board):
        """Whether this board is ready, and responds at its own port on this computer."""
        node = board.kube32
        with suppress(OSError), Socket(self.clock) as client:
            if node.is_ready and node.ports:
                client.settimeout(_REQUEST_S)
                client.connect(("127.0.0.1", node.main_port))
                client.sendall(_REQUEST)
                return client.recv(4096) == node.name.encode()
        return False

    def within(self, seconds, condition):
        """Whether it holds by then."""
        deadline = self.clock.now + seconds
        while not (holds := condition()) and self.clock.now < deadline:
            self.clock.sleep(0.25)
        return holds

    def _pump(self):
        while self._events and self._events[0][0] <= self.clock.now:
            self._events.pop(0)[1]()
        return min([self.bus.pump(), *(at for at, _ in self._events[:1])])

    def _named(self, name):
        return next((board for board in self.boards if board.kube32.name == name), None)

    def _cluster(self):
        def node(name):
            board = self._named(name)
            if board is None or "API" not in board.kube32.active:
                return None
            return SimpleNamespace(answers=self.responds(board), is_ready=True, address="127.0.0.1")

        return SimpleNamespace(
            is_up=True,
            address="127.0.0.1",
            node=node,
            plan=lambda plain: None,
            credentials=lambda name, plain: (self.url, "join.token"),
        )

    async def _try_context(self, target, request):
        board = self._named(target.context.removeprefix("kube32-"))
        if board.kube32.ports and not self.responds(board):
            raise UserError("the API server is unreachable")


@contextmanager
def desk_in(folder, **options):
    with ExitStack() as stack:
        monkeypatch = stack.enter_context(pytest.MonkeyPatch.context())
        server = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        desk = Desk(folder, monkeypatch, server, **options)
        stack.enter_context(closing(desk.bus))
        stack.callback(desk.types, "link", "stop")
        try:
            yield desk
        except BaseException as error:
            error.add_note("\n".join(desk.transcript))
            raise
