"""A user sets up one or two boards and works with them, while the ports fail at random.

Every command succeeds, or names a remedy with which it does. None touches another board, and setup never flashes pods.
No board stores a value that was not sent, and none loses its cluster.
KUBE32_PORT_SEEDS=FIRST:END runs other seeds. Covers kube32_build/link and kube32_build/setup.
"""

import os
import random
import re

import pytest
from kube32_build.device.console import Console
from tests.support.ports.bus import CH340, CH343, CH343_ON_MACOS, CP2102, OWN_USB
from tests.support.ports.desk import desk_in
from tests.support.ports.devices import OtherFirmware, Printer

FOUND_DEFECTS = (8, 79, 90, 129, 170, 219, 237, 243, 258, 266, 346, 363, 385, 392, 891)
RANGE = os.environ.get("KUBE32_PORT_SEEDS")
SEEDS = range(*map(int, RANGE.split(":"))) if RANGE else (*range(8), *FOUND_DEFECTS)
ADAPTERS = (OWN_USB, OWN_USB, CH340, CH340, CP2102, CH343, CH343_ON_MACOS)
STEPS = 3
REMEDIES = 3
SETTING = re.compile(rb"K32_CMD:\w+:")


class User:
    def __init__(self, desk, chance):
        self.desk, self.chance = desk, chance
        self.roles = {}

    def plug(self, name, adapter):
        others = (
            None,
            None,
            OtherFirmware(),
            OtherFirmware(b">>> ", echoes=True),
            OtherFirmware(b"21 C\n", 9600),
        )
        board = self.desk.plug(name, adapter, other=self.chance.choice(others))
        self.roles[name] = ["--control-plane"] * (self.chance.random() < 0.5)
        self.desk.clock.sleep(self.chance.uniform(0, 3))
        return board

    def selection(self, board):
        """One of the ways to name a board."""
        cable = board.cable
        if len(self.desk.bus.cables) == 1 and self.chance.random() < 0.3:
            return []
        assert self.desk.within(5, lambda: cable.is_connected)
        names = [["--port", cable.path], ["--port", cable.by_path]]
        if cable.adapter is OWN_USB or board.running is board.kube32:
            names.append(["--mac", board.mac.hex(":")])
        return self.chance.choice(names)

    # --- faults ---

    def note(self, text):
        self.desk.transcript.append(f"{self.desk.clock.now:.1f} ({text})")

    def disturb(self, board):
        """Arranges faults for the next command."""
        for fault in (self.vanish, self.swap):
            if self.chance.random() < 0.3:
                self.desk.after(self.chance.uniform(0.05, 7), lambda fault=fault: fault(board))
        if self.chance.random() < 0.4:
            self.note("the cable loses bytes")
            board.cable.to_host = self.lossy(board, 0.1)
            board.cable.to_device = self.lossy(board, 0.03)

    def lossy(self, board, share):
        """Settings are few, so they are damaged more often than other lines."""
        noise = random.Random(self.chance.random())

        def lose(data):
            if noise.random() > (0.3 if SETTING.search(data) else share) * (1 if board.running else 0.05):
                return data
            at, count = int(noise.random() * len(data)), noise.randint(1, 40)
            return data[:at] + data[at + count :]

        return lose

    def vanish(self, board):
        self.note(f"{board.cable.path} vanishes")
        board.cable.vanish(self.chance.uniform(0.1, 3))

    def swap(self, _board):
        cables = [board.cable for board in self.desk.boards]
        prefixes = [cable.adapter.prefix for cable in cables if cable.is_connected]
        if len(prefixes) == 2 and prefixes[0] == prefixes[1]:
            self.note("the boards swap their numbers")
            self.desk.bus.swap(*cables)

    def calm(self):
        self.desk.cancel_events()
        for cable in self.desk.bus.cables:
            cable.to_host = cable.to_device = lambda data: data

    # --- commands ---

    def insists(self, board, *words, may_flash=False):
        """Types a command for this board, and follows its remedies until it succeeds."""
        others = [one for one in self.desk.boards if one is not board]
        before, downloads = [state_of(one) for one in others], board.downloads
        selection = self.selection(board)
        self.disturb(board)
        for _ in range(REMEDIES + 1):
            ended = self.desk.types(*words, *selection)
            self.calm()
            assert [state_of(one) for one in others] == before, "another board was changed"
            assert may_flash or board.downloads == downloads, "the board was reset into its loader"
            if ended.code == 0:
                return ended
            self.follow(ended.err.rpartition("kube32-build: ")[2] or ended.out, board)
            selection = self.selection(board)
        raise AssertionError("the remedies do not work")

    def follow(self, message, board):
        assert not re.search(r"kube32-sim|<\w+[: ].*>|Error\b", message)
        if "hold BOOT" in message:
            board.start(download=True)
        elif start := re.search(r"[Rr]un kube32-build (link start(?: --mac \S+)?)", message):
            self.desk.types(*start[1].split())
        else:
            assert re.search(r"cable|again", message), "the message names no remedy"

    def set_up(self, board):
        words = ("setup", "devkit", "--usb", "--from", self.desk.image, *self.roles[board.kube32.name])
        self.insists(board, *words, may_flash=not board.kube32.pods)

    def flash(self, board):
        board.kube32.pods = 0  # the user has drained it
        self.insists(board, "flash", "devkit", "--from", self.desk.image, may_flash=True)

    def provision(self, board):
        role = self.roles[board.kube32.name] or [self.desk.url, "--token", "join.token"]
        self.insists(board, "provision", "--usb", *role)

    def monitor(self, board):
        said = self.insists(board, "monitor", "STATUS").out
        assert f"node={board.kube32.name}\n" in said and f"mac={board.mac.hex()}\n" in said

    def restart_computer(self, board):
        """The boards are not told that their links end, and may get other numbers."""
        for one in self.desk.boards:
            one.cable.to_device = lambda data: b""
        self.desk.types("link", "stop")
        self.calm()
        for one in self.desk.boards:
            one.cable.replug()
        if self.chance.random() < 0.5:
            self.swap(board)
        if self.chance.random() < 0.5:
            self.set_up(board)
        assert self.desk.types("link", "start").code == 0

    def restart_link(self, board):
        self.desk.types("link", "stop")
        self.insists(board, "link", "start")
        self.desk.types("link", "start")

    def print_something(self, board):
        """A printer gets the name of the board's port. It is opened once at most, and only with the board's ids."""
        board.cable.unplug()
        printer = self.desk.bus.plug(Printer(), CH340)
        self.note(f"a printer is at {printer.path}")
        self.desk.clock.sleep(2)
        board.cable.replug()
        self.desk.clock.sleep(2)
        links = sum(one.cable.adapter is CH340 for one in self.desk.boards)
        assert printer.opens <= links and not printer.device.received
        printer.unplug()

    def expect_ready(self, board):
        if self.desk.within(30, lambda: self.desk.responds(board)):
            return
        self.follow(self.desk.types("link", "status", "--mac", board.mac.hex()).out, board)
        assert self.desk.within(30, lambda: self.desk.responds(board)), f"{board.kube32.name} is not Ready"


def state_of(board):
    return board.blocks, board.downloads, dict(board.kube32.settings)


@pytest.fixture
def sent(monkeypatch):
    """The lines that commands have sent, before any damage."""
    lines, send = [], Console.send
    monkeypatch.setattr(Console, "send", lambda console, line: lines.append(line) or send(console, line))
    return lines


@pytest.mark.tier("slow")
@pytest.mark.parametrize("seed", SEEDS)
def test_every_board_ends_ready_and_no_other_is_touched(tmp_path, sent, seed):
    chance = random.Random(seed)
    with desk_in(tmp_path, has_locations=chance.random() < 0.8) as desk:
        user, first = User(desk, chance), chance.choice(ADAPTERS)
        adapters = chance.choice([[first], [first, first], [first, chance.choice(ADAPTERS)]])
        for name, adapter in zip(("first", "second"), adapters, strict=False):
            board = user.plug(name, adapter)
            user.set_up(board)
            user.expect_ready(board)
            board.kube32.pods = chance.choice((0, 1, 10))
        actions = [user.set_up, user.flash, user.provision, user.monitor]
        actions += [user.restart_computer, user.restart_link, user.print_something]
        for action in chance.sample(actions, STEPS):
            action(chance.choice(desk.boards))
        for board in desk.boards:
            user.expect_ready(board)
            assert not board.kube32.deleted_clusters
            for setting in board.kube32.stored:
                assert any(line.endswith(f":{setting}") for line in sent), f"{setting} was never sent"
