"""The Transport over HTTP and HTTPS. Connections are kept and shared, bodies are streamed both ways."""

import socket
import ssl
from collections.abc import AsyncIterator, Callable, Mapping
from urllib.parse import urlencode

import aiohttp
from multidict import CIMultiDict

from kube32.client.transport import Body, ClientResponse, ConnectFailed, Query, Transport, TransportError
from kube32.contract import CONSTANTS
from kube32.net.abandoned_requests import ResettingResponse
from kube32.net.http_errors import cause_of
from kube32.net.urls import exact_url
from kube32.system import sockets

_CONNECT_TIMEOUT_S = 10


def error_line(error: BaseException) -> str:
    """Returns in one line, for people, why a request of aiohttp has failed."""
    return cause_of(error)


def watch_socket(sock: socket.socket) -> None:
    """Has the kernel notice a peer that vanished in half the time after which a node counts as lost."""
    _keep_alive(sock, with_timeout=True)


def _keep_alive(sock: socket.socket, *, with_timeout: bool) -> None:
    seconds = CONSTANTS.node_lost_ms // 2000
    timeout_ms = seconds * 1000 if with_timeout else 0
    sockets.keep_alive(sock, seconds // 2, max(1, seconds // 5), 2, timeout_ms)


class HttpResponse(ClientResponse):
    """A response of aiohttp."""

    def __init__(self, response: aiohttp.ClientResponse) -> None:
        self.status = response.status
        self.headers = CIMultiDict(response.headers)
        self._response = response

    async def read(self) -> bytes:
        """As ClientResponse.read."""
        try:
            return await self._response.read()
        except aiohttp.ClientError as error:
            raise TransportError(error_line(error)) from error

    async def chunks(self) -> AsyncIterator[bytes]:
        """As ClientResponse.chunks."""
        try:
            async for chunk in self._response.content.iter_any():
                yield chunk
        except aiohttp.ClientError as error:
            raise TransportError(error_line(error)) from error

    async def close(self) -> None:
        """Frees the connection. It is closed if the body was not read to its end."""
        self._response.close()


class HttpTransport(Transport):
    """The API server at `base_url`, or where that says at each request. `token` is a bearer token, or says at each
    request which one; a client certificate belongs into `ssl_context`, and `server_hostname` is the name that the
    server must prove, if not that of its URL.
    """

    def __init__(
        self,
        base_url: str | Callable[[], str],
        *,
        ssl_context: ssl.SSLContext | None = None,
        token: str | Callable[[], str] | None = None,
        server_hostname: str | None = None,
        user_agent: str = "kube32",
    ) -> None:
        self._base = base_url.rstrip("/") if isinstance(base_url, str) else base_url
        self._ssl = ssl_context
        self._server_hostname = server_hostname
        self._headers = {"User-Agent": user_agent}
        self._token = token if callable(token) else None
        if token and not callable(token):
            self._headers["Authorization"] = f"Bearer {token}"
        self._session: aiohttp.ClientSession | None = None
        self._former: aiohttp.ClientSession | None = None

    @property
    def server(self) -> str:
        """The URL of the API server."""
        return self._base if isinstance(self._base, str) else self._base()

    def move_to(self, base_url: str) -> None:
        """Sends later requests to another URL. The server must still have a certificate from the same CA."""
        self._base = base_url.rstrip("/")

    def with_token(self, token: str) -> "HttpTransport":
        """Another transport to this server. It shares the TLS settings, including any client certificate."""
        return HttpTransport(
            self._base, ssl_context=self._ssl, token=token, server_hostname=self._server_hostname
        )

    def _open(self) -> aiohttp.ClientSession:
        if self._session is None or self._session.closed:
            # No limit on connections, since every watch holds one. Bodies are not decoded, since some are passed on.
            if self._ssl is None:
                self._ssl = ssl.create_default_context()
            connector = aiohttp.TCPConnector(limit=0, ssl=self._ssl)
            self._session = aiohttp.ClientSession(
                connector=connector,
                headers=self._headers,
                skip_auto_headers=("Accept-Encoding",),
                cookie_jar=aiohttp.DummyCookieJar(),
                auto_decompress=False,
                response_class=ResettingResponse,
            )
            # aiohttp would send a GET, PUT or DELETE again if its connection breaks, even one that is for a pod.
            self._session._retry_connection = False
        return self._session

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
        """As Transport.send. Redirects are not followed."""
        base = self.server
        target = f"{path}?{urlencode(query)}" if query else path
        if self._token is not None:
            headers = {**(headers or {}), "Authorization": f"Bearer {self._token()}"}
        try:
            response = await self._open().request(
                method,
                exact_url(base, target),
                data=body,
                headers=headers,
                # A pod must not see a type that its caller did not send.
                skip_auto_headers=("Content-Type",) if "/proxy/" in path else None,
                allow_redirects=False,
                server_hostname=self._server_hostname,
                timeout=aiohttp.ClientTimeout(total=timeout_s, sock_connect=_CONNECT_TIMEOUT_S),
            )
        except (aiohttp.ClientConnectorError, aiohttp.ConnectionTimeoutError) as error:
            raise ConnectFailed(error_line(error), server=str(base)) from error
        except aiohttp.ClientError as error:
            raise TransportError(error_line(error), server=str(base)) from error
        except (ConnectionError, OSError) as error:
            if isinstance(error, TimeoutError):
                raise
            raise TransportError(error_line(error), server=str(base)) from error
        self._watch_socket(response)
        return HttpResponse(response)

    @staticmethod
    def _watch_socket(response: aiohttp.ClientResponse) -> None:
        connection = response.connection
        sock = connection.transport.get_extra_info("socket") if connection and connection.transport else None
        if connection and sock is not None and sock.family != getattr(socket, "AF_UNIX", None):
            watch_socket(sock)
            # Linux also applies the timeout to a full receive window, which would abort a later, slow upload.
            connection.add_callback(lambda: _keep_alive(sock, with_timeout=False))

    async def renew(self) -> None:
        """As Transport.renew. Requests under way keep their connections until they end, or until the next renewal."""
        ended, self._former, self._session = self._former, self._session, None
        if ended is not None:
            await ended.close()

    async def close(self) -> None:
        """Closes every connection."""
        for session in (self._session, self._former):
            if session is not None:
                await session.close()
        self._session = self._former = None
