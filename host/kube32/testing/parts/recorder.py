"""Turns what a test's parts have answered into the steps `i2c`, `spi` and `uart`, which replay it without the parts.

A step with new replies comes a millisecond before the first transfer that needs them. A script cannot stretch the
clock of an I2C bus, so a replay omits such a delay, and refuses a transfer that timed out.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterator, Sequence
from typing import override

from kube32.console.errors import UserError
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.model.objects import Obj
from kube32.system.virtual_time.protocol import Bus
from kube32.testing.parts.base import Part
from kube32.testing.script import REPLIES_BYTES, encode_replies

type TimedStep = tuple[int, Obj]
"""The test's time in milliseconds, and a step of test.yaml as plain data."""

type _Table = dict[bytes | None, bytes | None]
"""The reply to each request, or None for no reply. The key None tells whether an I2C part acknowledges."""

_TOO_MANY = f"its requests and replies exceed the {REPLIES_BYTES // 2} bytes of a script"
_AMBIGUOUS = "it gives different replies to the same request at one instant"


class Recorder:
    """Follows all parts of one test."""

    def __init__(self) -> None:
        self._scripts: list[_Script] = []
        self._attached: dict[tuple[int, int], _Script] = {}

    def attach(self, part: Part, test_ms: int, hidden_devices: Sequence[str] = ()) -> None:
        """`hidden_devices` have a built-in part at the same address, which would respond while this one refuses."""
        script = _SCRIPTS[part._place[0]](part, test_ms, hidden_devices)
        self._scripts.append(script)
        self._attached[part._place] = script

    def detach(self, part: Part, test_ms: int) -> None:
        self._attached.pop(part._place).end_ms = test_ms

    def note(self, part: Part, test_ms: int, written: bytes, argument: int, reply: bytes | None) -> None:
        """Adds a transfer. `argument` is that of protocol.TRANSFER, and `reply` is None for a refusal on I2C."""
        script = self._attached[part._place]
        if not script.problem:
            script.note(test_ms, written, argument, reply)

    def note_unprompted(self, port: int, test_ms: int, data: bytes) -> None:
        """Adds bytes that arrive at a UART at this time, apart from the immediate replies."""
        self._attached[Bus.UART, port].unprompted.append((test_ms, data))

    def steps(self) -> list[TimedStep]:
        """Returns the steps in the order of their times. Raises UserError if a part cannot be replayed.

        A part's first table has the time at which the part was attached, which is 0 in the setup.
        """
        found = [step for script in self._scripts for step in script.steps()]
        return sorted(found, key=lambda step: step[0])


class _Script(ABC):
    """The replies of one part while it is attached. The first table has the first reply to each request."""

    kind: str
    field: str

    def __init__(self, part: Part, start_ms: int, hidden_devices: Sequence[str]) -> None:
        self.end_ms: int | None = None
        self.problem = ""
        self.unprompted: list[tuple[int, bytes]] = []
        self._title, self._number = part._title, part._place[1]
        self._start_ms = self._instant_ms = start_ms
        self._hidden_devices = hidden_devices
        self._first: _Table = {}
        self._latest: _Table = {}
        self._changes: dict[int, _Table] = {}
        self._instant: _Table = {}
        """What the transfers at `_instant_ms` need."""

    @abstractmethod
    def note(self, test_ms: int, written: bytes, argument: int, reply: bytes | None) -> None:
        """As Recorder.note."""

    @abstractmethod
    def _replies(self, table: _Table) -> dict[bytes, bytes]:
        """Returns the field `replies` of the step that behaves as the table says."""

    def steps(self) -> Iterator[TimedStep]:
        self._end_instant()
        if self.problem:
            raise self._error(self.problem)
        table: _Table = {}
        previous, unplugged = None, list[str]()
        changes = [(max(self._start_ms, at_ms - 1), change) for at_ms, change in self._changes.items()]
        for at_ms, change in [(self._start_ms, self._first), *changes]:
            table |= change
            replies = self._replies(table)
            if not replies and not unplugged:
                unplugged += self._hidden_devices
                yield from ((at_ms, {"unplug": device}) for device in unplugged)
            if replies != previous:
                yield at_ms, self._step_with(replies)
            previous = replies
        for at_ms, data in self.unprompted:
            if self.end_ms is None or at_ms < self.end_ms:
                yield max(at_ms, 1), {"uart": {"port": self._number, "send": data.hex(" ")}}
        if self.end_ms is not None:
            yield self.end_ms, self._step_with({})
            yield from ((self.end_ms, {"plug": device}) for device in unplugged)

    def _step_with(self, replies: dict[bytes, bytes]) -> Obj:
        if len(encode_replies(replies)) > REPLIES_BYTES:
            raise self._error(_TOO_MANY)
        written = {request.hex(" "): reply.hex(" ") for request, reply in replies.items()}
        return {self.kind: {self.field: self._number, "replies": written}}

    def _error(self, problem: str) -> UserError:
        return UserError(f"{self._title} cannot be replayed as scripted steps: {problem}", 1)

    def _move_to(self, test_ms: int) -> None:
        if test_ms != self._instant_ms:
            self._end_instant()
            self._instant_ms = test_ms

    def _need(self, request: bytes | None, reply: bytes | None) -> None:
        if self._instant.setdefault(request, reply) != reply:
            self.problem = f"{_AMBIGUOUS}, {self._instant_ms / 1000:.3f} s into the test"

    def _end_instant(self) -> None:
        for request, reply in self._instant.items():
            self._first.setdefault(request, reply)
            if self._latest.setdefault(request, reply) != reply:
                self._changes.setdefault(self._instant_ms, {})[request] = self._latest[request] = reply
        self._instant = {}
        if len(self._latest) > REPLIES_BYTES:
            self.problem = _TOO_MANY


def _longest_first(table: _Table) -> dict[bytes, bytes]:
    """A scripted part uses the first request that matches."""
    pairs = [
        (request, reply) for request, reply in table.items() if request is not None and reply is not None
    ]
    return dict(sorted(pairs, key=lambda pair: -len(pair[0])))


class _I2cScript(_Script):
    """A read's request is the last write. A script can refuse everything, or the reads of single requests."""

    kind, field = "i2c", "address"
    _request = b""
    _has_refused_read = False

    @override
    def note(self, test_ms: int, written: bytes, argument: int, reply: bytes | None) -> None:
        self._move_to(test_ms)
        self._request = written or self._request
        if reply is None and argument:
            self._has_refused_read = True
        else:
            self._need(None, None if reply is None else b"")
        if not argument:
            return
        known = self._instant.get(self._request)
        if known and reply and (known.startswith(reply) or reply.startswith(known)):
            self._instant[self._request] = max(known, reply)
        else:
            self._need(self._request, reply)

    @override
    def _end_instant(self) -> None:
        if self._has_refused_read and self._instant.get(None) is None:  # it has acknowledged nothing
            self._instant = {None: None}
        self._has_refused_read = False
        super()._end_instant()

    @override
    def _replies(self, table: _Table) -> dict[bytes, bytes]:
        if table.get(None, b"") is None:
            return {}
        # Any entry keeps the part connected. This one matches no read that the test has seen.
        unused = next(bytes([byte]) * 2 for byte in range(0xFF, -1, -1) if bytes([byte]) * 2 not in table)
        return _longest_first(table) or {unused: b""}


class _SpiScript(_Script):
    """A request is the start of a frame, and its reply is the next byte. A frame counts at its first instant."""

    kind, field = "spi", "cs"
    _frame = b""

    @override
    def note(self, test_ms: int, written: bytes, argument: int, reply: bytes | None) -> None:
        if argument:
            self._move_to(test_ms)
            self._frame = b""
        for index in range(len(written)):
            self._need(self._frame, (reply or b"")[index : index + 1])
            self._frame += written[index : index + 1]
        if len(self._frame) > REPLIES_BYTES // 2:
            self.problem = _TOO_MANY

    @override
    def _replies(self, table: _Table) -> dict[bytes, bytes]:
        """A scripted reply continues over the following bytes, until a longer request matches."""
        replies = {b"": b""}
        for request, byte in reversed(_longest_first(table).items()):
            start = next(end for end in range(len(request), -1, -1) if request[:end] in replies)
            run, offset = replies[request[:start]], len(request) - start
            if offset == len(run):
                replies[request[:start]] += byte
            elif run[offset : offset + 1] != byte:
                replies[request] = byte
        return replies


class _UartScript(_Script):
    """A request is the end of one write."""

    kind, field = "uart", "port"

    @override
    def note(self, test_ms: int, written: bytes, argument: int, reply: bytes | None) -> None:
        self._move_to(test_ms)
        self._need(written[-HARDWARE_LIMITS.uart_buffer_bytes :], reply or None)

    @override
    def _replies(self, table: _Table) -> dict[bytes, bytes]:
        return _longest_first(table)


_SCRIPTS: dict[int, type[_Script]] = {Bus.I2C: _I2cScript, Bus.SPI: _SpiScript, Bus.UART: _UartScript}
