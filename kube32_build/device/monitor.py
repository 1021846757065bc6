"""Shows what a board says, and sends it commands. The board goes on as it was, also when it was left alone again."""

import threading
import time
from collections.abc import Callable, Iterator
from contextlib import suppress

from kube32.boards.components import CONTROL_PLANE
from kube32.console.errors import UserError
from kube32.contract import text as texts
from kube32_build.device import identity, port_names, provisioning, storing
from kube32_build.device.console import Answer, Console, opened
from kube32_build.device.diagnosis import Diagnosis
from kube32_build.device.errors import Exit
from kube32_build.device.ports import Port

PREFIX = "K32_CMD:"
ANSWER_S = 5
_LOOK_S = 0.3
_UNFINISHED_S = 2
_ATTEMPTS = 4
_QUERIES = ("STATUS", "STORE", "HEAP", "POOL", "TASKS", "NET")
Show = Callable[[str], None]


def ask(
    port: Port, commands: list[str], diagnosis: Diagnosis | None = None
) -> Iterator[tuple[str, dict[str, str]]]:
    """Yields each command's verb and the facts that the board answers. Raises UserError."""
    with identity.Connection(port, diagnosis) as console:
        for command in commands:
            name = command.removeprefix(PREFIX)
            answer = _response(console, name)
            if answer is None:
                raise UserError(console.diagnosis.explained(_silence(console, name)), Exit.BOARD)
            if answer.refused:
                raise UserError(f"the board reports: {answer.text}", Exit.BOARD)
            yield name.partition(":")[0], answer.facts


def _response(console: identity.Connection, command: str) -> Answer | None:
    """A query or a setting is repeated if it is lost. Any other command may have taken effect, and is sent once."""
    verb, colon, value = command.partition(":")
    if colon and verb in storing.VERBS:
        status = provisioning.await_status(console, ANSWER_S)
        if verb == "ROLE":
            _check_role(value, status)
        return storing.store(console, command, status, ANSWER_S)
    if command not in _QUERIES:
        return console.ask(command, ANSWER_S)
    for _ in range(_ATTEMPTS):
        if command != "STATUS":
            answer = console.ask(command, ANSWER_S / _ATTEMPTS)
        elif facts := console.status(ANSWER_S / _ATTEMPTS):
            answer = Answer(facts)
        else:
            answer = Answer(text=console.refusal, refused=True) if console.refusal else None
        if answer is not None or console.diagnosis.is_looping:
            break
    return answer


def _check_role(role: str, status: dict[str, str]) -> None:
    if role not in ("worker", CONTROL_PLANE):
        raise UserError(texts.roles.unknown())
    provisioning.check_role(role == CONTROL_PLANE, status)


def _silence(console: identity.Connection, command: str) -> str:
    verb = command.partition(":")[0]
    if console.diagnosis.cause:
        return f"the board did not respond to {verb}"
    if console.losses:
        return f"the board was disconnected before it responded to {verb}; check its USB cable"
    if console.shows_kube32 or console.unreadable:
        return f"the board gave no intact response to {verb}; check its USB cable, and run this again"
    return f"the board did not respond to {verb} within {ANSWER_S} s; check its USB cable, and that it runs Kube32"


class Follower:
    """Shows each line of a board, over restarts too, when the port is gone for a while."""

    def __init__(self, port: Port, show: Show, explain: Callable[[str], list[str]]) -> None:
        self._port = port
        self._show = show
        self._explain = explain
        self._console: Console | None = None
        self._diagnosis = Diagnosis()
        self._ends = threading.Event()

    def run(self) -> None:
        """Shows lines until `stop`. Raises UserError if the port could not be opened even once."""
        was_open, lost_at = False, time.monotonic()
        while not self._ends.is_set():
            is_overdue = time.monotonic() - lost_at >= identity.RETURN_S
            try:
                with opened(
                    port_names.locate(self._port, by_name=is_overdue), self._diagnosis
                ) as self._console:
                    if was_open:
                        self._show("-- reconnected")
                    was_open = True
                    self._follow(self._console)
            except UserError as error:
                if not was_open and (is_overdue or not isinstance(error, port_names.PortGone)):
                    raise
                if self._console is not None:
                    lost_at = time.monotonic()
                    self._show(f"-- {error}; waiting for it to reconnect")
                self._console = None
                self._ends.wait(_LOOK_S)

    def _follow(self, console: Console) -> None:
        """The last words before a hang or an unplug may lack their line end."""
        heard_at, pending = time.monotonic(), 0
        try:
            while not self._ends.is_set():
                lines = console.read()
                if lines or console.pending_bytes != pending:
                    heard_at, pending = time.monotonic(), console.pending_bytes
                elif pending and time.monotonic() - heard_at >= _UNFINISHED_S:
                    lines = [console.take_unfinished()]
                for line in lines:
                    self._show_explained(line)
        finally:
            if console.pending_bytes:
                self._show_explained(console.take_unfinished())

    def _show_explained(self, line: str) -> None:
        self._show(line)
        for further in self._explain(line):
            self._show(f"   {further}")

    def send(self, text: str, *, checks_settings: bool = False) -> None:
        """Sends a command; its prefix may be left out. A setting gets a checksum if the firmware checks that."""
        command = text.removeprefix(PREFIX)
        verb, colon, _ = command.partition(":")
        if verb == "ROLE":
            self._show("-- a new role deletes the board's data: use kube32-build provision --change-role")
            return
        if checks_settings and colon and verb in storing.VERBS:
            command = storing.with_checksum(command)
        if self._console is None:
            self._show("-- the board is not connected")
            return
        with suppress(UserError):
            self._console.send(PREFIX + command)

    def stop(self) -> None:
        """Lets `run` return."""
        self._ends.set()


def known_commands(port: Port) -> list[str]:
    """The commands that this board has: it lists them when it is asked for one that there is not."""
    with identity.Connection(port) as console:
        answer = console.ask("?", 1)
    listed = answer.text.partition(" are ")[2] if answer is not None else ""
    return [command.removeprefix(PREFIX) for command in listed.split(", ") if command.startswith(PREFIX)]


def talk(port: Port, show: Show, explain: Callable[[str], list[str]]) -> None:
    """Shows the board's lines while a person types commands, which are completed. Ends with Ctrl-C or Ctrl-D."""
    from prompt_toolkit import PromptSession
    from prompt_toolkit.completion import WordCompleter
    from prompt_toolkit.patch_stdout import patch_stdout

    commands = known_commands(port)
    checks_settings = any(command.startswith("SET:") for command in commands)
    follower = Follower(port, show, explain)
    faults: list[UserError] = []

    def run() -> None:
        try:
            follower.run()
        except UserError as error:
            faults.append(error)

    thread = threading.Thread(target=run, daemon=True)
    # Words end at a space only: WIFI:<network>:<password> is one.
    completer = WordCompleter(
        [command.partition("<")[0] for command in commands], ignore_case=True, WORD=True
    )
    session: PromptSession[str] = PromptSession(completer=completer)
    with patch_stdout(raw=True):
        thread.start()
        try:
            while not faults:
                if text := session.prompt("> ").strip():
                    follower.send(text, checks_settings=checks_settings)
        except EOFError, KeyboardInterrupt:
            pass
        follower.stop()
        thread.join()
    if faults:
        raise faults[0]


def listen(port: Port, show: Show, explain: Callable[[str], list[str]], seconds: float | None) -> None:
    """Shows the board's lines until Ctrl-C, or for some seconds."""
    follower = Follower(port, show, explain)
    if seconds is not None:
        timer = threading.Timer(seconds, follower.stop)
        timer.daemon = True
        timer.start()
    with suppress(KeyboardInterrupt):
        follower.run()


def stamped(show: Show) -> Show:
    """Puts the time before each line."""
    return lambda line: show(f"{time.strftime('%H:%M:%S')} {line}")
