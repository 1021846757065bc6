"""One opened port: the greeting, the baud rate, and the sessions that begin and end on it.

No frame is sent before the board has shown that it is on the link, so any other board only sees its console.
"""

import asyncio
import logging
import math
import secrets
import struct
import time
from collections.abc import Callable
from typing import Protocol

from kube32.formats.link_frames import LINK_LIMITS, NAMES, TYPE, VERSION, Decoder, Frame
from kube32_build.device.ports import ESPRESSIF, WCH
from kube32_build.link._session import Session
from kube32_build.link._streams import Streams
from kube32_build.link.records import Record

_HELLO = struct.Struct("<BII")
_WELCOME = struct.Struct("<BI")
_TIME = struct.Struct("<I")
_BEACON = NAMES.beacon.encode()
_BAUD_RATES = (LINK_LIMITS.fastest_baud, 460800, 230400, LINK_LIMITS.console_baud)
_SHORT_PAYLOAD_BYTES = 96  # for a bridge that drops bytes, which also gets one frame at a time
_GREET_S = 0.5
_GREETINGS = 6  # without a response, at both rates in turn
_STALLS = 5  # repeats of one frame, after which the port counts as one that damages long writes
_HUNT_AFTER_S = 2.0
_HUNT_S = 1.2 * LINK_LIMITS.beacon_ms / 1000
_LISTEN_S = 1.2 * LINK_LIMITS.keepalive_ms / 1000
_CLOCK_S = 3600
_UNCONFIRMED_S = 10
# The rate is lowered if frames are missing this often among so many.
_BAD_REPEATS, _SAMPLE_FRAMES = 40, 200

log = logging.getLogger(__name__)


class Output(Protocol):
    """The sending side of a port."""

    def write(self, data: bytes) -> None:
        """Never blocks."""

    def set_baud_rate(self, baud: int) -> None:
        """Applies to what is written afterwards."""


class Gate(Protocol):
    """Decides whether the board at the port may have a session."""

    def may_greet(self) -> bool:
        """If not yet, the gate calls `Line.greet` later."""

    def expire(self) -> None:
        """A session has ended."""


class Line:
    """`show` gets the console's lines. `tick` must be called every `poll_ms`."""

    def __init__(
        self,
        output: Output,
        record: Callable[[], Record],
        show: Callable[[bytes], None],
        clock: Callable[[], float] = time.monotonic,
        gate: Gate | None = None,
    ) -> None:
        self.session: Session | None = None
        self.streams: Streams | None = None
        self.baud = 0
        """Of the session; 0 if the port has no rate."""
        self.problem = ""
        self._output, self._record, self._show, self._clock = output, record, show, clock
        self._gate = gate
        self._vendor = record().port.vendor
        self.is_careful = record().port.drops_bytes
        """Whether the board gets short frames, one at a time."""
        self._rates = list(_BAUD_RATES[self.is_careful :])
        self._greetings_left = 0
        self._opened_at = self._tried_at = clock()
        self._unread_since = math.inf  # bytes have arrived since then, but no line of text
        self._untried: list[int] = []  # rates at which an earlier process's session may still run
        self._has_new_rate = False  # no frame has been read at it yet
        self._rate: int = LINK_LIMITS.console_baud
        self._decoder = Decoder()
        self._number = secrets.randbits(16)
        self._greeted_at = self._began_at = self._heard_at = self._clock_at = -_GREET_S
        self._sample = (0, 0)
        self._is_woken = False

    def receive(self, data: bytes) -> None:
        """Takes what the port has read."""
        self._unread_since = min(self._unread_since, self._clock())
        for item in self._decoder.feed(data):
            if isinstance(item, Frame):
                self._take_frame(item)
            else:
                self._take_text(item)
        self._send()

    def tick(self) -> None:
        """Does what is due by time."""
        now = self._clock()
        if (session := self.session) is None:
            if self._greetings_left and now - self._greeted_at >= _GREET_S:
                self._greet_again()
            elif not self._greetings_left and now - self._tried_at >= _LISTEN_S:
                self._seek_old_session(now)
            return
        silent_s = now - self._heard_at
        if not session.is_confirmed and now - self._began_at > _UNCONFIRMED_S and self._lower_rate():
            return
        if silent_s * 1000 >= LINK_LIMITS.silence_ms:
            self.end("the board is silent")
            return
        if self.baud and silent_s >= _HUNT_AFTER_S:  # a board that was reset has the console's rate again
            is_low = (silent_s - _HUNT_AFTER_S) // _HUNT_S % 2 == 0
            self._set_rate(LINK_LIMITS.console_baud if is_low else self.baud)
        if now - self._clock_at >= _CLOCK_S:
            self._push_time(session)
        if session.frames - self._sample[0] >= _SAMPLE_FRAMES:
            is_bad = session.repeats - self._sample[1] >= _BAD_REPEATS
            self._sample = (session.frames, session.repeats)
            if is_bad and self._lower_rate():
                return
            if is_bad:
                self._shorten_frames()
        self._send()

    def end(self, cause: str, *, tells_board: bool = False) -> None:
        """Ends the session, if there is one."""
        if self.session is None or self.streams is None:
            return
        if tells_board:
            self._set_rate(self.baud or self._rate)
            self.session.say_bye()
        self.streams.close()
        self.session = self.streams = None
        self._unread_since = math.inf
        if self._gate is not None:
            self._gate.expire()
        self._number = (self._number + 1) % (1 << 16)
        self._set_rate(LINK_LIMITS.console_baud)
        self._output.write(
            b"\n"
        )  # a board that has left the link holds the last frames as an unfinished line
        log.info("the link is down: %s", cause)

    def _take_text(self, line: bytes) -> None:
        if line.isascii():
            self._unread_since = math.inf
        is_hunting = self.baud not in (0, self._rate)
        if line == _BEACON or line.startswith(b"K32_BOOT") or (is_hunting and line.startswith(b"K32_")):
            self.end("the board has restarted or ended the session")
        if line == _BEACON:
            self._untried.clear()
            self.greet()
        else:
            self._show(line)

    def _take_frame(self, frame: Frame) -> None:
        if self._has_new_rate:
            self._has_new_rate = False
            self._decoder.drop_text()
        if self.session is None or self.streams is None:
            if frame.type == TYPE.welcome and frame.session == self._number:
                self._begin(frame.payload)
            elif frame.type != TYPE.bye:
                self._tried_at = self._clock()
                self.greet()
        elif frame.session == self._number:
            self._heard_at = self._clock()
            self._set_rate(self.baud or self._rate)
            if frame.type == TYPE.bye:
                self.end("the board is restarting")
            elif self.session.receive(frame):
                self.streams.handle(frame)
            elif self.session.stalls >= _STALLS:
                self._shorten_frames()

    def greet(self) -> None:
        """Offers a session to a board that has shown that it is on the link."""
        is_due = self.session is None and self._clock() - self._greeted_at >= _GREET_S
        if is_due and (self._gate is None or self._gate.may_greet()):
            self._greetings_left = _GREETINGS
            self._send_hello()

    def _seek_old_session(self, now: float) -> None:
        """A board whose link was killed keeps that session's rate, at which its frames are unreadable here."""
        if self._untried:
            self._tried_at, self._unread_since = now, math.inf
            self._set_rate(self._untried.pop(0))
        elif (
            now - self._unread_since >= _LISTEN_S and (now - self._opened_at) * 1000 < LINK_LIMITS.silence_ms
        ):
            self._untried = list(_BAUD_RATES)

    def _greet_again(self) -> None:
        """If the board's `welcome` was lost, it has already changed its rate."""
        self._greetings_left -= 1
        self._set_rate(self._rates[0] if self._greetings_left % 2 else LINK_LIMITS.console_baud)
        self._send_hello()

    def _send_hello(self) -> None:
        self._greeted_at = self._clock()
        hello = _HELLO.pack(VERSION, self._rates[0], int(time.time()))
        self._output.write(Frame(TYPE.hello, self._number, payload=hello).encode())

    def _shorten_frames(self) -> None:
        """The chip's own USB port loses nothing: there, repeats mean that the board is short of memory."""
        if self.is_careful or self.session is None or self._vendor == ESPRESSIF:
            return
        self.is_careful = True
        self.session.shorten(_SHORT_PAYLOAD_BYTES)
        remedy = "install WCH's driver" if self._vendor == WCH else "try another cable or driver"
        self.problem = f"the port damages long frames, so the link sends short ones and is slow; {remedy}"
        log.warning(self.problem)

    def _begin(self, welcome: bytes) -> None:
        self._greetings_left, self._untried = 0, []
        version, baud = _WELCOME.unpack_from(welcome.ljust(_WELCOME.size, b"\0"))
        if version != VERSION or baud not in (0, *_BAUD_RATES):
            self.problem = f"the board has version {version} of the link, not {VERSION}; update kube32-build"
            return
        self.baud, self._sample = baud, (0, 0)
        self.problem = self.problem if self.is_careful else ""
        self._set_rate(baud or LINK_LIMITS.console_baud)
        self._began_at = self._heard_at = self._clock()
        self.session = Session(self._number, self._output.write, LINK_LIMITS.window_bytes)
        if self.is_careful:
            self.session.shorten(_SHORT_PAYLOAD_BYTES)
        self.streams = Streams(self.session, self._record, self._wake)
        self._push_time(self.session)
        log.info("the link is up%s", f" at {baud} baud" if baud else "")

    def _push_time(self, session: Session) -> None:
        session.push(TYPE.time, payload=_TIME.pack(int(time.time())))
        self._clock_at = self._clock()

    def _lower_rate(self) -> bool:
        if not self.baud or len(self._rates) == 1:
            return False
        self.end(f"too many errors at {self._rates.pop(0)} baud", tells_board=True)
        return True

    def _set_rate(self, rate: int) -> None:
        if rate != self._rate:
            self._rate, self._has_new_rate = rate, True
            self._decoder.drop_text()
            self._output.set_baud_rate(rate)

    def _wake(self) -> None:
        if not self._is_woken:
            self._is_woken = True
            asyncio.get_running_loop().call_soon(self._send)

    def _send(self) -> None:
        self._is_woken = False
        if self.session is not None and self.streams is not None and self.baud in (0, self._rate):
            now = self._clock()
            self.streams.send(now)
            self.session.send_signals(now)
