"""The steps of test.yaml that stand at the other end of a pod's sockets. The tests' own sockets play the pod."""

import asyncio
import socket
from contextlib import asynccontextmanager, closing

import pytest
from tests.patience import PATIENCE_S

from kube32.console.errors import UserError
from kube32.testing import host_ports, outside, plan, step_checks
from kube32.testing.action import Facts
from kube32.testing.not_yet import NotYet
from kube32.testing.socket_peers import SocketPeers, _first_request

DB = "address: db.example:5432"
NTP = "address: ntp.example:123/udp"


def read(folder, text):
    (folder / "test.yaml").write_text(text)
    return plan.read(folder / "test.yaml")


@pytest.fixture
def step(tmp_path):
    return lambda text: read(tmp_path, f"steps: [{text}]").steps[0].action.exchange


async def eventually(attempt, action):
    async with asyncio.timeout(PATIENCE_S):
        while True:
            try:
                return await attempt(action)
            except NotYet:
                await asyncio.sleep(0.005)


@pytest.fixture
def ports():
    return {}


@pytest.fixture
async def peers(ports):
    with closing(SocketPeers(ports.__setitem__)) as started:
        yield started
    await asyncio.sleep(0)  # the transports close in the loop's next turn


@asynccontextmanager
async def connected(ports):
    reader, writer = await asyncio.open_connection("127.0.0.1", ports["db.example:5432"])
    with closing(writer):
        yield reader, writer


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("peer: {greeting: '52'}", "peer needs the address that the pod connects to"),
        ("peer: {address: db.example}", "such as db.example:5432"),
        ("peer: {address: '*:80'}", "peer needs the address"),
        ("wait: {peer: db.example:70000}", "peer needs the address"),
        (f"peer: {{{DB}, greeting: hello}}", "for text, add format: text"),
        (f"peer: {{{DB}, replies: {{'': '01'}}}}", "a request must have 1 to 4096 bytes"),
        (f"peer: {{{DB}, replies: {{'0a': '01', '0A': '02'}}}}", "this request has two replies"),
        (f"peer: {{{DB}, reset: true, replies: {{}}}}", "reset and replies need a peer step each"),
        (f"peer: {{{DB}, reset: false}}", "reset can only be true"),
        (f"peer: {{{NTP}, greeting: '01'}}", "greeting applies only to TCP"),
        (f"peer: {{{NTP}, replies: {{'01': '{'00' * 1025}'}}}}", "at most 1024 bytes, not 1025"),
        (f"wait: {{peer: {{{DB}, received: ''}}}}", "received is empty"),
        ("send: {data: '01'}", "send needs a host port of the pod"),
        ("send: {port: 65536, data: '01'}", "such as 21 or 53/udp"),
        ("send: {port: 21}", "send needs data, expect or close"),
    ],
    ids=lambda value: value[:50],
)
def test_a_mistake_is_named(step, text, cause):
    with pytest.raises(UserError, match=r"test\.yaml:1: ") as refusal:
        step(text)
    assert cause in str(refusal.value)


def test_setup_takes_only_the_script_of_a_peer(tmp_path):
    with pytest.raises(UserError, match="a peer without send or reset"):
        read(tmp_path, f"setup: [peer: {{{DB}, reset: true}}]\nsteps: [restart]")


def test_a_step_needs_its_peer_or_its_port(tmp_path):
    steps = read(
        tmp_path,
        f"""\
setup: [peer: {{address: NTP.example:123/UDP}}]
steps:
- wait: {{peer: ntp.example:123/udp}}
- wait: {{peer: db.example:5432}}
- peer: {{{DB}}}
- peer: {{{DB}, reset: true}}
- send: {{port: 21, data: '01'}}
- send: {{port: 21/udp, data: '01'}}
""",
    )
    no_peer, no_port = step_checks.problems(
        steps, Facts({}, has_code=True, has_rules=False, host_ports=["21"])
    )
    assert no_peer.line == 4 and "no peer at this address" in no_peer.message
    assert no_port.line == 8 and "no host port 21/udp; add it to listen" in no_port.message


def test_a_socket_without_a_peer_is_not_called_a_call():
    problem = outside.problem_with("db.example:5432")
    assert problem.startswith("a pod tried to connect to db.example:5432, which has no peer; script one")


def test_the_request_that_ends_first_wins():
    assert _first_request({b"abc": b"", b"b": b""}, b"xabc") == (b"b", 3)
    assert _first_request({b"bc": b"", b"abc": b""}, b"xabc") == (b"bc", 4)


async def test_a_peer_greets_and_replies_however_the_stream_is_split(step, peers, ports):
    await peers.follow(step(f"peer: {{{DB}, format: text, greeting: hi, replies: {{one: '1', two: '2'}}}}"))
    async with connected(ports) as (reader, writer):
        writer.write(b"one, two, tw")
        assert await reader.readexactly(4) == b"hi12"
        writer.write(b"o one")
        assert await reader.readexactly(2) == b"21"
        await peers.use(step(f"peer: {{{DB}, send: '21'}}"))
        assert await reader.readexactly(1) == b"!"


async def test_what_a_peer_received_satisfies_one_wait(step, peers, ports):
    await peers.follow(step(f"peer: {{{DB}}}"))
    arrival = step("wait: {peer: db.example:5432}")
    query = step(f"wait: {{peer: {{{DB}, received: '51 00'}}}}")
    async with connected(ports) as (_, writer):
        writer.write(b"\x01\x51\x00\x02")
        await eventually(peers.use, query)
    await peers.use(arrival)
    with pytest.raises(NotYet, match=r"expected '51 00', but db\.example:5432 has received '02'"):
        await peers.use(query)
    with pytest.raises(NotYet, match="has no new connection"):
        await peers.use(arrival)


async def test_a_peer_resets_refuses_and_returns_at_the_same_port(step, peers, ports):
    await peers.follow(step(f"peer: {{{DB}}}"))
    first = dict(ports)
    async with connected(ports) as (reader, _):
        await eventually(peers.use, step(f"peer: {{{DB}, reset: true}}"))
        with pytest.raises(ConnectionResetError):
            await reader.read()
    await peers.follow(step(f"peer: {{{DB}, refuse: true}}"))
    with pytest.raises(ConnectionRefusedError):
        await asyncio.open_connection("127.0.0.1", ports["db.example:5432"])
    await peers.follow(step(f"peer: {{{DB}, replies: {{'01': '02'}}, close: true}}"))
    async with connected(first) as (reader, writer):
        writer.write(b"\x01\x01")
        assert await reader.read() == b"\x02"


async def test_a_peer_that_closes_still_reads_the_rest_of_a_request(step, peers, ports):
    await peers.follow(step(f"peer: {{{DB}, format: text, replies: {{GET: ok}}, close: true}}"))
    async with connected(ports) as (reader, writer):
        writer.write(b"GET /")
        assert await reader.read() == b"ok"
        writer.write(b"Host: a GET")
        await eventually(peers.use, step(f"wait: {{peer: {{{DB}, format: text, received: Host}}}}"))


async def test_a_udp_peer_replies_once_to_each_datagram(step, peers, ports):
    await peers.follow(step(f"peer: {{{NTP}, replies: {{'1b': '1c'}}}}"))
    loop = asyncio.get_running_loop()
    with socket.socket(type=socket.SOCK_DGRAM) as pod:
        pod.setblocking(False)
        pod.connect(("127.0.0.1", ports["ntp.example:123/udp"]))
        pod.send(b"\x1b\x1b")
        assert await loop.sock_recv(pod, 9) == b"\x1c"
        await peers.use(step(f"peer: {{{NTP}, send: '07'}}"))
        assert await loop.sock_recv(pod, 9) == b"\x07"
    await peers.use(step(f"wait: {{peer: {{{NTP}, received: 1b}}}}"))
    with pytest.raises(NotYet, match="no new datagram"):
        await peers.use(step("wait: {peer: ntp.example:123/udp}"))


async def test_send_keeps_its_connection_until_one_side_closes_it(step):
    async def count_lines(reader, writer):
        with closing(writer):
            for number in b"12":
                if await reader.readline():
                    writer.write(bytes([number]))

    async def send(expected, more=""):
        action = step(f'send: {{port: 21, format: text, data: "a\\n", expect: {expected}{more}}}')
        await clients.send(action)
        await eventually(clients.finish, action)

    async with await asyncio.start_server(count_lines, "127.0.0.1", 0) as server:
        with closing(host_ports.Clients({"21": server.sockets[0].getsockname()[1]})) as clients:
            await send(1, ", close: true")
            await send(1)
            with pytest.raises(UserError, match="the pod closed the connection: expected '3', got '2'"):
                await send(3)
            await send(1)
            await send(2)


def test_host_ports_are_moved_to_free_ones():
    rows = [
        {"containerPort": 53, "hostPort": 53},
        {"containerPort": 53, "hostPort": 53, "protocol": "UDP"},
        {"containerPort": 80},
    ]
    container = {"ports": rows, "securityContext": {"capabilities": {"add": ["SOCKETS"]}}}
    moved = host_ports.move_to_free_ports({"spec": {"containers": [container]}})
    assert [row.get("hostPort") for row in rows] == [moved["53"], moved["53/udp"], None]
    assert min(moved.values()) > 1023
