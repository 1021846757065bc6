"""`Channel`: an upgraded connection (WebSocket or SPDY) as the code that serves it sees it."""

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from kube32.api.http import Response


class Channel(ABC):
    """A connection in both directions. A WebSocket preserves message boundaries; SPDY is a plain stream of bytes."""

    @abstractmethod
    async def read(self) -> bytes:
        """Returns the next data, or b"" when the client has finished sending."""

    @abstractmethod
    async def write(self, data: bytes) -> None:
        """Sends data and waits until there is room for more. Raises ConnectionError if the client has disconnected."""

    async def write_text(self, text: str) -> None:
        """Sends a text, for which a WebSocket has messages of their own. Raises ConnectionError as `write` does."""
        await self.write(text.encode())


Serve = Callable[[Channel], Awaitable[None]]


@dataclass(slots=True)
class Upgrade(Response):
    """A response that switches the connection to the protocol `kind`: "websocket" or "SPDY/3.1".

    `protocol` is the negotiated subprotocol. `serve` owns the connection until it returns. `close` is called at
    the end, also if the handshake fails and `serve` never runs.
    """

    kind: str = ""
    protocol: str = ""
    serve: Serve | None = None
    close: Callable[[], Awaitable[None]] | None = None
