"""umqtt after a timeout, a packet that arrives in parts, or a lost connection."""

import textwrap

import pytest
from tests.unit.python.packed_rig import start
from tests.unit.python.project_rig import project

CONNACK = b"\x20\2\0\0"
CONNACK_WITH_SESSION = b"\x20\2\1\0"
# Its payload is itself a valid packet.
FORGERY = b"\x30\x0a\0\4dooropen"
NEWS = b"\x30\x12\0\4news" + FORGERY


@pytest.fixture
def run(tmp_path):
    def run(module, main):
        head = f"import time\nfrom umqtt.{module} import MQTTClient\n"
        return start(project(tmp_path / "app", head + textwrap.dedent(main)), greeting=[CONNACK])

    return run


READER = """
    client = MQTTClient("id", "broker.example")
    client.set_callback(print)
    client.connect(timeout=1)
    while True:
        try:
            client.%s()
        except OSError as error:
            assert error.errno == 110
        time.sleep_ms(20)
"""


@pytest.mark.parametrize("method", ["wait_msg", "check_msg"])
def test_a_packet_that_pauses_at_any_byte_arrives_whole(run, method):
    pod = run("simple", READER % method)
    [broker] = pod.peers
    for cut in range(1, len(NEWS)):
        broker.incoming.append(NEWS[:cut])
        pod.run(1500)
        broker.incoming.append(NEWS[cut:])
        pod.run(200)
    assert pod.log == [f"b'news' {FORGERY}"] * (len(NEWS) - 1)


def test_a_callback_that_reads_during_a_wait_splits_no_packet(run):
    main = """
        from machine import Timer
        client = MQTTClient("id", "broker.example")
        client.set_callback(print)
        client.connect()
        Timer(0).init(period=30, callback=lambda timer: client.check_msg())
        while True:
            client.wait_msg()
    """
    pod = run("simple", main)
    for at in range(0, 3 * len(NEWS), 7):
        pod.peers[0].incoming.append((3 * NEWS)[at : at + 7])
        pod.run(130)
    assert pod.log == [f"b'news' {FORGERY}"] * 3


def test_a_packet_that_is_sent_in_part_ends_the_connection(run):
    main = """
        client = MQTTClient("id", "broker.example")
        client.connect(timeout=1)
        time.sleep(1)
        for payload in ("first", "second"):
            try:
                client.publish("t", payload)
            except OSError as error:
                print(error.errno)
                time.sleep(1)
    """
    pod = run("simple", main)
    [broker] = pod.peers
    broker.window = 6
    pod.run(2200)
    broker.window = 100
    pod.run(2000)
    assert (broker.sent[1:], broker.is_closed, pod.log) == ([b"\x30\x08\0\1tf"], True, ["110", "9"])


def test_a_wait_without_blocking_returns_nothing(run):
    main = """
        client = MQTTClient("id", "broker.example")
        client.connect()
        client.sock.setblocking(False)
        print(client.wait_msg())
    """
    assert run("simple", main).log == ["None"]


def test_the_simple_client_raises_when_its_connection_is_lost(run):
    pod = run("simple", READER.replace("assert error.errno == 110", "raise") % "check_msg")
    pod.sockets.clear()  # as after a migration
    assert pod.run(200).log[-1] == "OSError: [Errno 104] ECONNRESET"


SUBSCRIBER = """
    class Client(MQTTClient):
        def connect(self, clean_session=True):
            has_session = super().connect(clean_session)
            self.subscribe("own")
            return has_session
    client = Client("id", "broker.example")
    client.set_callback(print)
    client.connect()
    client.subscribe("news", 1)
    client.subscribe("old")
    client.unsubscribe("old")
    while True:
        client.check_msg()
        time.sleep_ms(20)
"""


def subscriptions(pod, most=99):
    """Acknowledges the requests on the newest connection, and returns the topics and levels of the new ones."""
    found, answered = [], 1
    while len(found) < most and len(pod.run(200).peers[-1].sent) > answered:
        broker = pod.peers[-1]
        packet = broker.sent[answered]
        answered += 1
        if packet[0] == 0x82:
            found.append((packet[6:-1].decode(), packet[-1]))
            broker.incoming.append(b"\x90\3" + packet[2:4] + packet[-1:])
        else:
            broker.incoming.append(b"\xb0\2" + packet[2:4])
    return found


@pytest.mark.parametrize(
    ("greeting", "expected"), [(CONNACK, [("own", 0), ("news", 1)]), (CONNACK_WITH_SESSION, [("own", 0)])]
)
def test_the_robust_client_calls_the_programs_connect_and_subscribes_again(run, greeting, expected):
    pod = run("robust", SUBSCRIBER)
    assert subscriptions(pod) == [("own", 0), ("news", 1), ("old", 0)]
    pod.greeting = [greeting]
    for _ in range(2):
        pod.sockets.clear()
        assert subscriptions(pod) == expected
    pod.peers[-1].incoming.append(NEWS)
    assert pod.run(200).log == [f"b'news' {FORGERY}"]


def test_an_interrupted_reconnection_still_restores_every_subscription(run):
    pod = run("robust", SUBSCRIBER)
    subscriptions(pod)
    pod.sockets.clear()
    assert subscriptions(pod, most=1) == [("own", 0)]
    pod.run(200)
    pod.sockets.clear()
    pod.greeting = [CONNACK_WITH_SESSION]
    pod.run(2200)
    assert subscriptions(pod) == [("own", 0), ("news", 1)]
