"""Delivers frames once and in order, as firmware/src/net/serial_link.cpp does at the other end.

A serial line keeps the order of bytes, so any later frame shows that one was lost. No frame is repeated on a timer,
and a busy board is never sent more than its receive ring holds.
"""

from collections import deque
from collections.abc import Callable

from kube32.formats.link_frames import LINK_LIMITS, TYPE, Frame

_NUMBERS = 256  # of sequence numbers and rounds


class Session:
    """It has no clock and does no I/O of its own. One frame may always be in flight, whatever the window."""

    def __init__(self, number: int, write: Callable[[bytes], None], window_bytes: int) -> None:
        self.number = number
        self.repeats = 0
        """How often a frame was missing, in either direction."""
        self.stalls = 0
        """How often the oldest unacknowledged frame has been repeated."""
        self.payload_bytes: int = LINK_LIMITS.payload_bytes
        self.frames = 0
        self.is_confirmed = False
        """The board has acknowledged a frame."""
        self._write = write
        self._window_bytes = window_bytes
        self._unsent: deque[tuple[int, int, bytes]] = deque()
        self._in_flight: deque[tuple[tuple[int, int, bytes], int]] = deque()
        self._first = self._expected = self._round = self._board_round = 0
        self._gap_round: int | None = None
        self._owes_ack = False
        self._sent_at = 0.0

    @property
    def is_drained(self) -> bool:
        """Whether every frame has been transmitted."""
        return not self._unsent

    def push(self, kind: int, stream: int = 0, payload: bytes = b"") -> None:
        """Queues a frame that has a sequence number."""
        self._unsent.append((kind, stream, payload))

    def shorten(self, payload_bytes: int) -> None:
        """From now on, sends short frames, one at a time."""
        self.payload_bytes, self._window_bytes = payload_bytes, 0

    def receive(self, frame: Frame) -> bool:
        """Returns whether it is the next frame with a sequence number."""
        acknowledged = (frame.ack - self._first) % _NUMBERS
        if 0 < acknowledged <= len(self._in_flight):
            for _ in range(acknowledged):
                self._in_flight.popleft()
            self._first, self.is_confirmed, self.stalls = frame.ack, True, 0
        if frame.type == TYPE.again and frame.stream == self._round:
            self._round = (self._round + 1) % _NUMBERS
            self.repeats += 1
            self.stalls += 1
            while self._in_flight:
                self._unsent.appendleft(self._in_flight.pop()[0])
        self.frames += 1
        self.repeats += frame.round != self._board_round
        self._board_round = frame.round
        if frame.sequence != self._expected:
            self._gap_round = frame.round
            return False
        self._owes_ack |= frame.is_sequenced or frame.type == TYPE.poll
        if frame.is_sequenced:
            self._expected = (self._expected + 1) % _NUMBERS
        return frame.is_sequenced

    def send_queued(self, now: float) -> None:
        """Transmits queued frames as far as the window allows."""
        while self._unsent and len(self._in_flight) < LINK_LIMITS.window_frames:
            self._split_next()
            encoded = self._encode(*self._unsent[0])
            used = sum(size for _, size in self._in_flight)
            if used and used + len(encoded) > self._window_bytes:
                return
            self._in_flight.append((self._unsent.popleft(), len(encoded)))
            self._transmit(encoded, now)

    def _split_next(self) -> None:
        """An unsent frame has no sequence number: the board has refused any earlier copy of it."""
        kind, stream, payload = self._unsent[0]
        if kind == TYPE.data and len(payload) > self.payload_bytes:
            self._unsent[0] = kind, stream, payload[self.payload_bytes :]
            self._unsent.appendleft((kind, stream, payload[: self.payload_bytes]))

    def send_signals(self, now: float) -> None:
        """Reports a gap, polls or acknowledges, if one of them is due."""
        silent_ms = (now - self._sent_at) * 1000
        if self._gap_round is not None:
            self._transmit(self._encode(TYPE.again, self._gap_round), now)
            self._gap_round = None
        elif self._in_flight and silent_ms >= LINK_LIMITS.poll_ms:
            self._transmit(self._encode(TYPE.poll), now)
        elif self._owes_ack or silent_ms >= LINK_LIMITS.keepalive_ms:
            self._transmit(self._encode(TYPE.ack), now)

    def say_bye(self) -> None:
        """Ends the session on the board at once."""
        self._write(self._encode(TYPE.bye))

    def _encode(self, kind: int, stream: int = 0, payload: bytes = b"") -> bytes:
        sequence = (self._first + len(self._in_flight)) % _NUMBERS
        return Frame(kind, self.number, self._round, sequence, self._expected, stream, payload).encode()

    def _transmit(self, encoded: bytes, now: float) -> None:
        self._write(encoded)
        self._sent_at, self._owes_ack = now, False
