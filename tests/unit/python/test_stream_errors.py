"""Sockets, TLS, `select` and data files raise the errors of a board."""

import textwrap

import pytest
from tests.unit.python.project_rig import App, project
from tests.unit.python.socket_programs import PRELUDE
from tests.unit.python.socket_rig import SocketPod

pytestmark = pytest.mark.tier("medium")


class Node(App, SocketPod):
    pass


@pytest.fixture
def start(tmp_path):
    count = iter(range(100))

    def start(main, settings="", **options):
        folder = tmp_path / f"app-{next(count)}"
        files = {"a.txt": "first\nsecond\n"}
        wanted = project(folder, PRELUDE + textwrap.dedent(main), settings, files)
        return Node(wanted, folder / "node", memory=128 << 10, **options).run(500)

    return start


def test_a_listener_cannot_be_read(start):
    main = """
        server = listening()
        server.settimeout(0.2)
        attempt(server.recv, 1)
        attempt(server.readline)
    """
    assert start(main).log == ["ENOTCONN", "ENOTCONN"]


def test_a_port_has_one_listener_until_that_is_closed(start):
    main = """
        first, other = listening(), listening(21)
        first.listen(5)
        attempt(lambda: bool(listening()))
        first.close()
        second = listening()
        first.close()
        attempt(lambda: bool(listening()))
    """
    assert start(main, ports=(80, 21)).log == ["EADDRINUSE", "EADDRINUSE"]


def test_a_dropped_listener_frees_its_port(start):
    main = """
        kept = listening(21), connected()
        for _ in range(20):
            server = socket.socket()
            server.bind(("", 80))
            server.listen()
        attempt(listening, 21)
    """
    assert start(main, ports=(80, 21)).log == ["EADDRINUSE"]


@pytest.mark.parametrize("imports", ["select", "select, socket"])
def test_poll_raises_the_error_of_a_stream(tmp_path, imports):
    main = textwrap.dedent(f"""
        import {imports}
        class Stream:
            def ioctl(self, request, mask):
                return -5
        poller = select.poll()
        poller.register(Stream())
        print(poller.poll(0)[0][1])
    """)

    pod = Node(project(tmp_path / "app", main), tmp_path / "node").run(100)
    assert pod.log[-1] == "OSError: [Errno 5] EIO"


def test_only_a_registered_stream_can_be_modified(start):
    main = "attempt(select.poll().modify, connected(), select.POLLIN)"
    assert start(main).log == ["ENOENT"]


def test_a_data_file_is_read_only_and_can_be_closed(start):
    main = """
        file = open("a.txt", "rb")
        print(file.readinto(bytearray(9), 2))
        file.close()
        attempt(file.readline)
        attempt(file.read)
        attempt(file.seek, 0)
        attempt(open("a.txt").write, "x")
    """
    assert start(main, "files: [a.txt]").log == ["2", "EBADF", "EBADF", "EBADF", "EBADF"]


DEFERRED = """
    import tls
    link = socket.socket()
    secure = tls.SSLContext(tls.PROTOCOL_TLS_CLIENT).wrap_socket(link, False, False, "db")
"""


def test_tls_on_an_unconnected_socket_starts_with_the_connection(start):
    pod = start(DEFERRED + "    link.connect(('db.example', 5432))\n    secure.write('secret')")
    assert (pod.log, pod.peers[0].tls, pod.peers[0].received) == ([], ("db", b"", 1), b"secret")
    assert start(DEFERRED + "    link.bind(('', 80))\n    attempt(secure.listen)").log == ["EOPNOTSUPP"]


def test_tls_on_another_stream_is_refused_by_name(start):
    pod = start("import io, ssl\nssl.wrap_socket(io.BytesIO())")
    assert pod.log[-1].endswith("a pod's TLS is for TCP clients")


@pytest.mark.parametrize(
    ("error", "text"),
    [(-129, "ValueError: the server's certificate is not trusted"), (-71, "TLS failed: see the pod")],
)
def test_a_later_error_of_tls_is_named(start, error, text):
    main = """
        import asyncio
        async def main():
            reader, _ = await asyncio.open_connection("db.example", 443, ssl=True)
            await reader.read(1)
        asyncio.run(main())
    """
    pod = start(main)
    pod.peers[0].error = error
    assert text in pod.run(100).log[-1]


@pytest.mark.parametrize(
    ("line", "text"),
    [
        ("tls.SSLContext(0).verify_mod = 2", "AttributeError: a pod's TLS has no verify_mod"),
        ("ssl.SSLContext(0).load_verify_locations(cadata='ca.pem')", "ValueError: invalid cert"),
        ("ssl.SSLContext(0).check_hostname = False", "True"),
    ],
)
def test_a_wrong_setting_of_tls_raises_at_once(start, line, text):
    main = f"import ssl, tls\n{line}\nprint(hasattr(ssl, 'MBEDTLS_VERSION'))"
    assert start(main).log[-1] == text


def test_a_program_that_tests_for_verify_callback_does_not_skip_it(start):
    main = """
        import tls
        context = tls.SSLContext(tls.PROTOCOL_TLS_CLIENT)
        if hasattr(context, "verify_callback"):
            context.verify_callback = print
        context.wrap_socket(connected(), server_hostname="db")
    """
    unverified = main.replace("if hasattr", "context.verify_mode = tls.CERT_NONE\n        if hasattr")
    for source in (main, unverified):
        assert start(source).log[-1].endswith("verify_callback has not accepted the server")
