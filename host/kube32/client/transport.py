"""The way to an API server, as the client needs it: one request, one response; bodies may be streams."""

import ssl
from abc import ABC, abstractmethod
from collections.abc import AsyncIterable, AsyncIterator, Mapping, Sequence
from types import TracebackType
from typing import Self

from multidict import CIMultiDict

# OpenSSL's X509_V_ERR_HOSTNAME_MISMATCH and X509_V_ERR_IP_ADDRESS_MISMATCH.
_OTHER_NAME = (62, 64)

Query = Mapping[str, str] | Sequence[tuple[str, str]]
Body = bytes | AsyncIterable[bytes]


class TransportError(ConnectionError):
    """The API server cannot be reached, or the connection broke. str() is one line: the server, and `cause`."""

    def __init__(self, cause: str = "", *, server: str = "") -> None:
        super().__init__(f"{server}: {cause}" if server else cause)
        self.cause = cause


class ConnectFailed(TransportError):
    """No connection was made, so the server has seen nothing of the request."""


class ClientResponse(ABC):
    """A response. Use it as an async context manager, which frees the connection."""

    status: int
    headers: CIMultiDict[str]

    @abstractmethod
    async def read(self) -> bytes:
        """Returns the whole body. Raises TransportError if it is cut off."""

    @abstractmethod
    def chunks(self) -> AsyncIterator[bytes]:
        """Yields the body as it arrives. Raises TransportError if it is cut off."""

    @abstractmethod
    async def close(self) -> None:
        """Frees the connection, whether the body was read or not."""

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self.close()


class Transport(ABC):
    """The way to one API server: over HTTPS, or inside the process of the control plane."""

    is_in_process = False

    @abstractmethod
    async def send(
        self,
        method: str,
        path: str,
        *,
        query: Query | None = None,
        headers: Mapping[str, str] | None = None,
        body: Body | None = None,
        timeout_s: float | None = 30,
    ) -> ClientResponse:
        """Sends one request and returns its response, whatever its status.

        `path` is percent-encoded, and may have a query if `query` is None. For a streamed body set Content-Length if
        the size is known. `timeout_s` is for the whole exchange; None sets no limit. Raises TransportError if the
        server cannot be reached, TimeoutError if it takes too long.
        """

    async def renew(self) -> None:  # noqa: B027 - nothing to do where there are no connections
        """Uses new connections for requests from now on: after an outage the old ones may be dead."""

    @abstractmethod
    async def close(self) -> None:
        """Closes every connection."""


def is_untrusted(error: BaseException) -> bool:
    """Whether a request failed because the server's certificate is not from the expected CA."""
    cause: BaseException | None = error
    while cause is not None:
        # aiohttp's wrapper is an SSLCertVerificationError too, but has no code.
        if isinstance(cause, ssl.SSLCertVerificationError) and hasattr(cause, "verify_code"):
            return cause.verify_code not in _OTHER_NAME
        cause = cause.__cause__
    return False
