"""The modules socket, ssl and select, on the real runtime with scripted peers."""

import textwrap

import pytest
from tests.unit.python.rig import Pod, packed
from tests.unit.python.socket_programs import PRELUDE, SERVERS
from tests.unit.python.socket_rig import UDP, SocketPod

pytestmark = pytest.mark.tier("medium")


REQUEST = b"GET / HTTP/1.1\r\nHost: a\r\n\r\n"


def start(source, **options):
    return SocketPod(PRELUDE + textwrap.dedent(source), **options)


@pytest.mark.parametrize("kind", SERVERS)
def test_a_web_server_rests_and_responds_in_the_tick_of_a_request(kind):
    pod = SocketPod(SERVERS[kind], memory=60 << 10).run(1000)
    for count in range(1, 200):
        assert pod.call("k32_tick", 0) == 0
        peer = pod.arrive(80, REQUEST)
        pod.call("k32_tick", 0)
        assert (peer.received, peer.is_closed) == (b"HTTP/1.0 200 OK\r\n\r\n%d" % count, True)
    assert pod.log == []


def test_handlers_run_and_use_sockets_while_the_program_waits():
    source = """
        import kube32
        kube32.route("/")(lambda request: connected().readline())
        print(listening().accept()[1])
    """
    pod = start(source, greeting=[b"hello\n"])
    assert pod.request("GET /") == (200, "hello\n")
    pod.arrive(80)
    assert pod.run(0).log == ["('192.0.2.7', 40000)"]


def test_reads_join_and_split_what_arrives():
    source = """
        import array, json
        s = connected()
        print(s.readline(), select.select([s], [], [], 0)[0] == [s], s.recv(100), s.read(3), s.readline(2))
        words = array.array("H", [0, 0, 0])
        print(s.readinto(words, 4), words, json.load(s), s.read(), s.recv(1), s.readline())
    """
    pod = start(source, greeting=[b"a", b"b\ncd", b"e", b"fghi\1\0", b"\2\0[1,", b"2]", b""]).run(200)
    assert pod.log == [r"b'ab\n' True b'cd' b'efg' b'hi'", "4 array('H', [1, 2, 0]) [1, 2] b'' b'' b''"]


def test_writes_count_bytes_and_wait_for_the_peer():
    pod = start("""
        import array
        s = connected()
        print(s.send("é" * 1500), s.write(b"abc", 2), s.write(b"abc", 1, 1), s.write(array.array("H", [1])))
        print("text", file=s)
    """)
    [peer] = pod.peers
    peer.window = 1501
    assert pod.run(500).log == []
    peer.window = 5000
    assert pod.run(0).log == ["3000 2 1 2"]
    assert peer.received == "é".encode() * 1500 + b"abb\1\0text\n"


def test_a_non_blocking_socket_never_waits():
    pod = start("""
        s = socket.socket()
        s.setblocking(False)
        attempt(s.connect, ("db.example", 5432))
        attempt(s.send, b"a")
        attempt(s.recv, 1)
        print(s.write(b"a"), s.read(1), s.readline(), s.readinto(bytearray(1)), time.ticks_ms())
        select.select([], [s], [])
        print(s.write(b"abcde"), s.read(10))
    """)
    pod.peers[0].window, pod.peers[0].incoming = 3, [b"xy"]
    assert pod.run(200).log == ["EINPROGRESS", "EAGAIN", "EAGAIN", "None None None None 0", "3 b'xy'"]


def test_timeouts_and_wrong_states_raise_their_errors():
    pod = start("""
        server = listening()
        server.settimeout(0.25)
        attempt(server.accept)
        print(time.ticks_ms())
        attempt(listening, 21)
        attempt(socket.socket().recv, 1)
        attempt(socket.socket, socket.AF_INET, socket.SOCK_RAW)
        s = connected()
        s.settimeout(1)
        attempt(s.read, 1)
        s.close()
        s.close()
        attempt(s.send, b"a")
    """)
    assert pod.run(2000).log == ["ETIMEDOUT", "250", "EPERM", "ENOTCONN", "EOPNOTSUPP", "ETIMEDOUT", "EBADF"]


def test_a_timeout_works_after_weeks_of_uptime():
    pod = start("s = connected()\ns.settimeout(1)\nattempt(s.recv, 1)")
    pod.now_ms = 1 << 33
    assert pod.run(900).log == []
    assert pod.run(200).log == ["ETIMEDOUT"]


def test_a_refused_connection_frees_its_socket():
    pod = start("attempt(connected)")
    pod.peers[0].error = -111
    assert (pod.run(100).log, pod.sockets) == (["ECONNREFUSED"], {})


def test_a_socket_from_before_a_restore_never_reaches_a_new_peer():
    pod = start("""
        old = connected()
        attempt(old.recv, 1)
        new = connected()
        attempt(old.send, b"old")
        old.close()
        new.send(b"new")
    """).run(200)
    pod.sockets.clear()
    assert pod.run(200).log == ["ECONNRESET", "ECONNRESET"]
    assert pod.peers[1].received == b"new"


def test_dropped_clients_are_closed_when_no_socket_is_free():
    pod = start("kept = connected()\nfor _ in range(10): connected()\nprint(kept.send(b'a'))", most=2)
    assert pod.run(2000).log == ["1"]


def test_a_server_that_drops_its_connections_keeps_serving():
    pod = SocketPod(SERVERS["asyncio"].replace("await writer.wait_closed()", "writer.close()"))
    peers = [pod.arrive(80, REQUEST) for _ in range(10)]
    pod.run(5000)
    assert all(peer.received for peer in peers)


def test_a_new_program_closes_the_sockets_of_the_old_one():
    pod = start("kept = connected(), connected()").run(300)
    assert len(pod.sockets) == 2
    pod.files["/python/code"] = packed("print('new')")
    assert (pod.run(200).log[-1], pod.sockets) == ("new", {})


def test_a_udp_server_recycles_peers_also_for_a_tcp_client():
    source = """
        udp, tcp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM), listening(21)
        udp.bind(("0.0.0.0", 53))
        while select.select([udp, tcp], [], [])[0] == [udp]:
            data, sender = udp.recvfrom(2)
            udp.sendto(data + b"%d" % sender[1], sender)
        print(tcp.accept()[1])
    """
    pod = start(source, ports=(53 | UDP, 21), most=2)
    peers = [pod.arrive(53 | UDP, b"abc", b"", source=number) for number in range(20)]
    pod.run(300)
    assert [peer.sent for peer in peers] == [[b"ab%d" % number, b"%d" % number] for number in range(20)]
    pod.arrive(21)
    assert pod.run(100).log == ["('192.0.2.7', 40000)"]


def test_a_udp_client_reaches_several_peers_through_one_socket():
    source = """
        s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        s.bind(("", 1234))
        s.setblocking(False)
        for host in "ab":
            print(s.sendto(b"time", socket.getaddrinfo(host, 123)[0][-1]), s.recvfrom(48))
        s.connect(("b", 123))
        time.sleep(1)
        print(s.send(b"again"), s.recv(48))
    """
    pod = start(source, most=1, greeting=[b"now"]).run(500)
    pod.sockets.clear()
    assert pod.run(2000).log == ["4 (b'now', ('a', 123))", "4 (b'now', ('b', 123))", "5 b'now'"]


def test_poll_reports_each_state():
    pod = start("""
        s, poller = socket.socket(), select.poll()
        poller.register(s)
        events = lambda ready: print([event for _, event in ready])
        events(poller.poll(0))
        s.connect(("db.example", 5432))
        events(poller.ipoll(0, 1))
        events(poller.poll(50))
        poller.modify(s, select.POLLIN)
        events(poller.poll(None))
        s.close()
        events(poller.poll())
    """).run(500)
    pod.peers[0].error = -104
    assert pod.run(0).log == ["[20]", "[4]", "[]", "[1]", "[32]"]


def test_select_works_without_sockets():
    pod = Pod("""
        import uselect, time
        class Stream:
            def ioctl(self, request, mask):
                return mask & 1 if time.ticks_ms() >= 50 else 0
        print([len(each) for each in uselect.select([Stream()], [Stream()], [])], time.ticks_ms())
    """)
    assert pod.run(200).log == ["[1, 0, 0] 50"]


def test_option_20_calls_a_function_for_a_readable_socket():
    pod = start("listening().setsockopt(socket.SOL_SOCKET, 20, lambda s: print(s.accept()[1]))").run(300)
    pod.arrive(80)
    assert pod.run(500).log == ["('192.0.2.7', 40000)"]


@pytest.mark.parametrize(
    ("call", "expected"),
    [
        ("ussl.wrap_socket(s)", ("db.example", b"", 1)),
        ("ssl.wrap_socket(s, cadata=b'0root', server_hostname='db')", ("db", b"0root", 1)),
        ("ssl.wrap_socket(s, cert_reqs=ssl.CERT_OPTIONAL)", ("db.example", b"", 1)),
        ("ssl.wrap_socket(s, cert_reqs=ssl.CERT_NONE)", ("", b"", 0)),
        ("ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_socket(s, server_hostname='db')", ("db", b"", 1)),
        ("tls.SSLContext(tls.PROTOCOL_TLS_CLIENT).wrap_socket(s, server_hostname='db')", ("db", b"", 1)),
    ],
)
def test_tls_verifies_unless_it_gets_cert_none_and_drops_earlier_text(call, expected):
    source = f"import ssl, tls, ussl\ns = connected()\ns.readline()\nprint({call}.read(6))"
    pod = start(source, greeting=[b"start\nplain text", b"secret"]).run(300)
    assert (pod.log, pod.peers[0].tls) == (["b'secret'"], expected)


def test_a_node_without_tls_closes_the_socket():
    pod = start("import ssl\nssl.wrap_socket(connected())", k32_net_tls=lambda *_: -95).run(300)
    assert "use requests" in pod.log[-1]
    assert pod.peers[0].is_closed


def test_asyncio_opens_a_connection_with_tls():
    source = """
        import asyncio
        async def main():
            reader, writer = await asyncio.open_connection("db.example", 443, ssl=True)
            await writer.awrite(b"ping")
            print(await reader.readexactly(4))
        asyncio.run(main())
    """
    pod = SocketPod(source, greeting=[b"po", b"ng"]).run(300)
    [peer] = pod.peers
    assert (pod.log, peer.received, peer.tls) == (["b'pong'"], b"ping", ("db.example", b"", 1))


def test_the_old_name_has_all_members():
    assert SocketPod("from usocket import *\nprint(AF_INET, socket)").log == ["2 <class 'socket'>"]


def test_ifconfig_has_the_address_of_the_node():
    source = "import network\nprint(network.WLAN().ifconfig()[0])"
    assert start(source, env={"KUBE32_NODE_IP": "192.0.2.1"}).log == ["192.0.2.1"]
    assert start(source).log == ["127.0.0.1"]


@pytest.mark.parametrize("setting", ["check_hostname = True", "minimum_version = 772", "options = 1"])
def test_a_security_setting_that_the_node_cannot_apply_raises(setting):
    pod = start(f"""
        import ssl
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.verify_mode = ssl.CERT_NONE
        context.{setting}
        context.wrap_socket(connected()).write(b"secret")
    """).run(300)
    assert pod.log[-1].startswith(f"NotImplementedError: a pod's TLS has no {setting.split()[0]}")
    assert (pod.peers[0].received, pod.peers[0].is_closed) == (b"", True)


def test_tls_verifies_unless_the_program_clearly_declines():
    pod = start("""
        import ssl
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.verify_mode, context.check_hostname, context.verify_callback = 4, True, None
        context.wrap_socket(connected(), server_hostname="a")
        context.load_verify_locations(cadata=b"")
    """).run(300)
    assert (pod.peers[0].tls, pod.log[-1]) == (("a", b"", 1), "ValueError: invalid cert")


@pytest.mark.parametrize("call", ["s.read(8)", "s.read()", "s.readinto(bytearray(8))", "s.readline()"])
def test_the_next_read_gets_the_bytes_from_before_a_timeout(call):
    source = f"s = connected()\ns.settimeout(1)\nattempt(lambda: {call})\nprint(s.readline())"
    pod = start(source, greeting=[b"ab", b"cd"]).run(1500)
    pod.peers[0].incoming.append(b"ef\n")
    assert pod.run(100).log == ["ETIMEDOUT", r"b'abcdef\n'"]


@pytest.mark.parametrize("call", ["readexactly(8)", "read()", "readline()"])
def test_the_next_read_gets_the_bytes_of_a_cancelled_one(call):
    source = f"""
        import asyncio
        async def main():
            reader, _ = await asyncio.open_connection("db.example", 1)
            try:
                await asyncio.wait_for(reader.{call}, 1)
            except asyncio.TimeoutError:
                print(await reader.readline())
        asyncio.run(main())
    """
    pod = SocketPod(source, greeting=[b"ab", b"cd"]).run(1500)
    pod.peers[0].incoming.append(b"ef\n")
    assert pod.run(100).log == [r"b'abcdef\n'"]


def test_a_byte_that_arrives_together_with_a_timeout_is_not_lost():
    source = """
        import asyncio
        async def main():
            reader, _ = await asyncio.open_connection("db.example", 1)
            while True:
                try:
                    print((await asyncio.wait_for_ms(reader.readexactly(1), 10))[0])
                except asyncio.TimeoutError:
                    pass
        asyncio.run(main())
    """
    pod = SocketPod(source, clock_step_ms=1).run(100)
    for number in range(100):
        pod.peers[0].incoming.append(bytes([number]))
        pod.run(20 + number % 11)
    assert pod.run(100).log == [str(number) for number in range(100)]


def test_dropped_sockets_are_closed_before_the_node_is_asked_for_another():
    class Counting(SocketPod):
        def k32_net_connect(self, *arguments):
            self.log.append(str(len(self.sockets) == self.most))
            return super().k32_net_connect(*arguments)

    pod = Counting(PRELUDE + "for _ in range(8):\n    connected()").run(1000)
    assert pod.log == ["False"] * 8
