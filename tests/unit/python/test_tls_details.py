"""A program reads about its TLS session, and can refuse the server."""

import struct
import textwrap

import pytest
from tests.unit.python.project_rig import App, project
from tests.unit.python.socket_programs import PRELUDE
from tests.unit.python.socket_rig import INVAL, SocketPod

pytestmark = pytest.mark.tier("medium")


CIPHER, FAILURE, CERTIFICATES, SUITES = 0x100, 0x200, 0x400, 0x800
REPORTS = {
    CIPHER: [b"TLS-A TLSv1.2"],
    CERTIFICATES: [b"own", b"root"],
    SUITES: [b"\xc0\x01TLS-A", b"\xc0\x02TLS-B"],
}
CONTEXT = "import asyncio, tls\ncontext = tls.SSLContext(tls.PROTOCOL_TLS_CLIENT)\n"
BLOCKING = """
    link = connected()
    for step in (lambda: context.wrap_socket(link, server_hostname="db"), lambda: link.write("secret")):
        try:
            step()
        except Exception as error:
            print(type(error).__name__, *error.args[:1] * isinstance(error, OSError))
"""
WITH_ASYNCIO = """
    async def main():
        reader, writer = await asyncio.open_connection("db.example", 443, ssl=context)
        for step in (lambda: writer.s.write("secret"), lambda: writer.s.read(1), lambda: writer.s.write("secret")):
            try:
                step()
            except Exception as error:
                print(type(error).__name__, *error.args[:1] * isinstance(error, OSError))
    asyncio.run(main())
"""


class Node(App, SocketPod):
    """Its handshakes end with `error`."""

    def __init__(self, *arguments, reports, error=0, **options):
        self.reports, self.error = reports, error
        super().__init__(*arguments, **options)

    def k32_net_accept(self, number, index, kind, out, capacity):
        if self.reports is None:
            return INVAL
        data = b"".join(self.reports.get(kind, [])[index : index + 1])
        self.write(out, data[:capacity])
        return len(data)

    def k32_net_tls(self, number, *arguments):
        if self.reports is None and arguments[-1] > 1:
            return INVAL
        self.sockets[number].error = self.error
        return super().k32_net_tls(number, *arguments)


@pytest.fixture
def start(tmp_path):
    count = iter(range(100))

    def start(*parts, settings="", reports=REPORTS, **options):
        folder = tmp_path / f"app-{next(count)}"
        wanted = project(folder, PRELUDE + CONTEXT + "\n".join(map(textwrap.dedent, parts)), settings, {})
        return Node(wanted, folder / "node", memory=128 << 10, reports=reports, **options).run(500)

    return start


def test_a_session_has_its_certificate_and_cipher_after_the_handshake_of_asyncio(start):
    main = """
        async def main():
            _, writer = await asyncio.open_connection("db.example", 443, ssl=context)
            print(writer.s.getpeercert(True), writer.s.cipher())
        asyncio.run(main())
    """
    assert start(main).log == ["b'own' ('TLS-A', 'TLSv1.2')"]


@pytest.mark.parametrize("main", [BLOCKING, WITH_ASYNCIO])
def test_the_callback_gets_the_chain_once_from_its_top(start, main):
    pod = start("context.verify_callback = lambda data, depth: print(bytes(data), depth) or 0", main)
    assert pod.log == ["b'root' 1", "b'own' 0"]
    assert pod.peers[0].received.startswith(b"secret")


@pytest.mark.parametrize("main", [BLOCKING, WITH_ASYNCIO])
@pytest.mark.parametrize(
    ("verdict", "error"),
    [
        ("1 - depth", "OSError 1"),
        ("-13", "OSError 13"),
        ("None", "TypeError"),
        ("1 // 0", "ZeroDivisionError"),
    ],
)
def test_no_data_passes_unless_the_callback_accepts(start, main, verdict, error):
    pod = start(f"context.verify_callback = lambda data, depth: {verdict}", main, greeting=[b"x"])
    assert pod.log[0] == error
    assert len(pod.log) == (2 if main is BLOCKING else 3)
    assert pod.peers[0].received == b""


def test_a_callback_can_decide_alone(start):
    settings = "context.verify_mode = tls.CERT_NONE\ncontext.verify_callback = lambda data, depth: 1 - depth"
    pod = start(settings, BLOCKING)
    assert (pod.log[0], pod.peers[0].tls, pod.peers[0].received) == (
        "OSError 1",
        ("db", b"", CERTIFICATES),
        b"",
    )


def test_a_callback_without_a_chain_refuses_the_server(start):
    reports = REPORTS | {CERTIFICATES: []}
    pod = start("context.verify_callback = lambda *_: 0", BLOCKING, reports=reports)
    assert (pod.log, pod.peers[0].received) == (["OSError 103", "OSError 9"], b"")


def test_the_chosen_suites_precede_the_roots(start):
    main = """
        context.set_ciphers(context.get_ciphers()[::-1])
        context.load_verify_locations(b"0root")
    """
    assert start(main, BLOCKING).peers[0].tls == ("db", b"\xc0\x02\xc0\x01\0\x000root", SUITES | 1)


@pytest.mark.parametrize("names", ["[]", "['TLS-A', 'TLS-C']"])
def test_an_unknown_suite_is_refused(start, names):
    assert "MBEDTLS_ERR_SSL_BAD_CONFIG" in start(f"context.set_ciphers({names})").log[-1]


@pytest.mark.parametrize(
    ("roots", "error", "cause", "text"),
    [
        (True, -129, (-0x2700, 8), "is not correctly signed by the trusted CA"),
        (False, -129, (-0x2700, 8), "MBEDTLS_ERR_SSL_CA_CHAIN_REQUIRED"),
        (False, -129, (-0x2700, 4), "does not match with the expected CN"),
        (True, -129, (-0x2700, 0x4000), "the server's certificate is not trusted"),
        (True, -71, (-0x7780, 0), "MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE"),
        (True, -71, (-0x6E00, 0), "-28160"),
    ],
)
def test_a_failed_handshake_has_its_cause(start, roots, error, cause, text):
    main = "context.load_verify_locations(b'0root')\n" * roots
    main += "context.wrap_socket(connected(), server_hostname='db')"
    options = {"error": error, "reports": {FAILURE: [struct.pack("<iI", *cause)]}}
    pod = start(main, **options)
    assert text in "".join(pod.log)
    assert pod.peers[0].is_closed


def test_a_program_that_names_no_detail_asks_the_node_for_none(start):
    pod = start(BLOCKING, reports=None)
    assert (pod.log, pod.peers[0].tls) == ([], ("db", b"", 1))


def test_a_stream_in_memory_serves_only_to_test_for_getpeercert(start):
    main = """
        import io
        secure = context.wrap_socket(io.BytesIO(), True, False)
        print(hasattr(secure, "getpeercert"))
        secure.write("a")
    """
    log = start(main).log
    assert log[0] == "True" and log[-1].endswith("a pod's TLS is for TCP clients")
