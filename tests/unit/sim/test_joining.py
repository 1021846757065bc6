"""What joins a worker without a file: addresses as people write them, and who is trusted for a token."""

import ssl
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from aiohttp import web

from kube32.api.identity.pki import SERVER_FILE, Authority
from kube32.client.http import HttpTransport
from kube32.client.transport import TransportError
from kube32.console.errors import UserError
from kube32.contract import LIMITS, NAMES
from kube32.sim.joining import Invitation, JoinToken, server_url
from kube32.sim.trust import trusted

SECRET = "s" * 43


@pytest.mark.parametrize(
    ("typed", "url"),
    [
        ("https://192.168.1.5:6443", "https://192.168.1.5:6443"),
        ("192.168.1.5", "https://192.168.1.5:6443"),
        ("desk.local:7000", "https://desk.local:7000"),
        ("fd00::5", "https://[fd00::5]:6443"),
        ("[fd00::5]:7000", "https://[fd00::5]:7000"),
    ],
)
def test_an_address_is_taken_as_people_write_it(typed: str, url: str) -> None:
    assert server_url(typed) == url


@pytest.mark.parametrize("typed", ["", "http://192.168.1.5", "https://desk/path", "desk:port", "https://"])
def test_what_is_no_address_is_refused(typed: str) -> None:
    with pytest.raises(UserError, match="give the address of the control plane, such as https"):
        server_url(typed)


@pytest.mark.parametrize("text", ["x", "0" * 64, f"{'0' * 63}.{SECRET}", f"{'0' * 64}.{SECRET} more"])
def test_half_a_token_is_refused(text: str) -> None:
    with pytest.raises(UserError, match="the token is incomplete or malformed"):
        JoinToken.read(text)


def test_a_token_that_is_not_there_is_not_called_half() -> None:
    with pytest.raises(UserError, match="--token: the token is missing; copy the line"):
        JoinToken.read("")


@pytest.mark.parametrize("ttl", ["", "soon", "-1h", "999ms", "0.1ns", "0s", "1d"])
def test_a_time_that_is_none_is_refused(ttl: str) -> None:
    invitation = Invitation("192.168.1.5", 6443, f"{'0' * 64}.{SECRET}", "")
    with pytest.raises(UserError, match=f'--ttl "{ttl}": give a duration of 1s or more, such as 30m'):
        invitation.lines(ttl)


def test_the_clusters_own_token_is_not_given_away() -> None:
    invitation = Invitation("192.168.1.5", 6443, f"{'0' * 64}.{SECRET}", "")
    for ttl, words in (("24h", "valid for 24h"), ("0", "does not expire")):
        command, explained = invitation.lines(ttl)
        assert SECRET not in command
        assert words in explained
        assert JoinToken.read(command.rpartition(" ")[2]).fingerprint == "0" * 64


class Server:
    """Gives `certificates` as those of its CA, and has a serving certificate of `authority`."""

    def __init__(self, folder: Path, authority: Authority, certificates: str) -> None:
        self.asked: list[str] = []
        self.url = ""
        authority.server_pair(folder, [NAMES.api_server_name])
        self._context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._context.load_cert_chain(folder / SERVER_FILE)
        self._certificates = certificates

    async def _answer(self, request: web.BaseRequest) -> web.Response:
        self.asked.append(request.path)
        assert "Authorization" not in request.headers
        return web.Response(text=self._certificates)

    async def serve(self) -> web.ServerRunner:
        """Listens at `url`."""
        runner = web.ServerRunner(web.Server(self._answer))
        await runner.setup()
        await web.TCPSite(runner, "127.0.0.1", 0, ssl_context=self._context).start()
        self.url = f"https://127.0.0.1:{runner.addresses[0][1]}"
        return runner


@pytest.fixture
def ours(tmp_path: Path) -> Authority:
    """The cluster that the token is from."""
    (tmp_path / "ours").mkdir()
    return Authority.open(tmp_path / "ours", LIMITS)


@pytest.fixture
async def stranger(tmp_path: Path, ours: Authority) -> AsyncIterator[Server]:
    """Poses as our control plane: it knows our CA's certificate, as everybody does, and adds its own."""
    folder = tmp_path / "theirs"
    folder.mkdir()
    theirs = Authority.open(folder, LIMITS)
    server = Server(folder, theirs, ours.cert_pem + theirs.cert_pem)
    runner = await server.serve()
    yield server
    await runner.cleanup()


async def test_the_control_plane_of_the_token_is_trusted_at_any_address(
    tmp_path: Path, ours: Authority
) -> None:
    server = Server(tmp_path / "ours", ours, ours.cert_pem)
    runner = await server.serve()
    access = await trusted(server.url, JoinToken.make(ours.cert_pem, SECRET))
    transport = HttpTransport(
        access.server, ssl_context=access.ssl_context, server_hostname=access.server_hostname
    )
    async with await transport.send("GET", "/") as answer:
        assert answer.status == 200
    await transport.close()
    await runner.cleanup()


async def test_who_shows_our_certificate_beside_its_own_is_not_trusted(
    ours: Authority, stranger: Server
) -> None:
    access = await trusted(stranger.url, JoinToken.make(ours.cert_pem, SECRET))
    transport = HttpTransport(
        access.server,
        ssl_context=access.ssl_context,
        token=access.token,
        server_hostname=access.server_hostname,
    )
    with pytest.raises(TransportError, match="certificate verify failed"):
        await transport.send("GET", "/secret")
    await transport.close()
    assert stranger.asked == [NAMES.path_ca]


async def test_another_cluster_is_refused_before_it_is_told_the_secret(
    ours: Authority, stranger: Server
) -> None:
    token = JoinToken("0" * 64, SECRET)
    with pytest.raises(UserError, match="is not the control plane that issued the token"):
        await trusted(stranger.url, token)
    assert stranger.asked == [NAMES.path_ca]
