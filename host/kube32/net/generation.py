"""Keeps an abandoned request from running after a later one: "Request order" in docs/internals/architecture.md.

firmware/src/proxy/generation.cpp is the same in C++.
"""

from collections.abc import Mapping
from types import TracebackType

from kube32.contract import NAMES, Limits


def _generation_in(header: str) -> int:
    return int(header) if header.isascii() and header.isdigit() and len(header) < 19 else 0


class Receiver:
    """The lowest generation that the requests of one sender may have."""

    def __init__(self, limits: Limits) -> None:
        self.least = 0
        self._step = limits.proxy_generation_step

    def admits(self, header: str | None) -> bool:
        """Whether a request with this header may run now. Nothing may be awaited until it is queued."""
        if header is None:  # a request that no proxy orders
            return True
        generation = _generation_in(header)
        self.least = max(self.least, generation or self.least + self._step)
        return generation == self.least

    @property
    def refusal_headers(self) -> dict[str, str]:
        """For the 503 that refuses a request."""
        return {NAMES.header_not_delivered: "true", NAMES.header_generation: str(self.least)}


class Sender:
    """The generation of the requests to one receiver. It is 0 until the receiver has reported one."""

    def __init__(self) -> None:
        self.generation = 0

    def abandon_all(self) -> None:
        """The requests that are in flight must not run after later ones."""
        self.generation += bool(self.generation)


class Attempt:
    """One transmission, as a context. If it ends without a response, the sender's generation rises."""

    def __init__(self, sender: Sender) -> None:
        self._sender = sender
        self._sent = sender.generation
        self._is_answered = False
        self.headers = {NAMES.header_generation: str(self._sent)}

    def __enter__(self) -> "Attempt":
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        if self._sent and not self._is_answered:
            self._sender.generation = max(self._sender.generation, self._sent + 1)

    def is_superseded(self, response_headers: Mapping[str, str]) -> bool:
        """Call it with the response. True if the request did not run, and is to be sent again."""
        self._is_answered = True
        least = _generation_in(response_headers.get(NAMES.header_generation, ""))
        self._sender.generation = max(self._sender.generation, least)
        return least > self._sent
