"""kube32-cli mqtt against mosquitto, and brokers that misbehave. `make conformance` has the Devices and pods."""

import asyncio
import json
import os
import pty
import select
import subprocess
from contextlib import asynccontextmanager

import pytest

from kube32.conformance.broker import USERNAME, Broker, find_mosquitto
from kube32.contract import NAMES
from kube32.contract.mqtt import BOUNDS
from kube32.model.join_secrets import ca_fingerprint
from tests.conftest import BIN, SimCluster, own_port
from tests.patience import PATIENCE_S
from tests.support.waiting import until

pytestmark = pytest.mark.both_control_planes
STATUS = "/apis/kube32.io/v1/mqtt"
SECRET = "/api/v1/namespaces/kube-system/secrets/kube32-mqtt"
CONNACK = b"\x20\x02\0\0"


@pytest.fixture(scope="module")
def running(tmp_path_factory, control_plane_kind):
    cluster = SimCluster(tmp_path_factory.mktemp("mqtt"), control_plane_kind=control_plane_kind)
    try:
        cluster.control_plane()
        yield cluster
    finally:
        cluster.close()


@pytest.fixture
def lab(running):
    yield running
    running.http("DELETE", SECRET)
    running.until("no broker", lambda: not status(running)["configured"])


@pytest.fixture
async def broker(tmp_path):
    if find_mosquitto() is None:
        pytest.skip("mosquitto is not installed; run make deps")
    broker = Broker(tmp_path)
    await broker.start()
    yield broker
    await broker.stop()


def status(cluster):
    return json.loads(cluster.http("GET", STATUS)[2])


def connect(cluster, broker, *options, url="", **how):
    login = ("-u", USERNAME, "--password-stdin")
    return cluster.cli(
        "mqtt", "connect", url or broker.url, *login, *options, **{"stdin": broker.password} | how
    )


async def test_connect_status_and_disconnect(lab, broker, tmp_path):
    assert "no MQTT broker is set" in lab.cli("mqtt", "status", code=1)
    assert "log in with --username" in lab.cli("mqtt", "connect", broker.url, code=1)
    assert "refused the username or password" in connect(lab, broker, stdin="wrong\n", code=1)
    assert "NotAuthorized" in lab.cli("mqtt", "status", code=1)

    async with broker.client() as client:
        base = f"kube32/control-{ca_fingerprint(lab.http('GET', '/cacerts')[2].decode())[:6]}/"
        assert f"under {base}" in connect(lab, broker)
        await until(lambda: client.latest == {f"{base}status": "online"})
        (tmp_path / "ca.pem").write_text((tmp_path / "server.pem").read_text())  # it has the key too
        connect(lab, broker, "--ca", str(tmp_path / "ca.pem"), "--cluster", "house", url=broker.tls_url)
        await until(lambda: client.latest == {"kube32/house/status": "online"})
        assert "PRIVATE" not in lab.kubectl(
            "-n=kube-system",
            "get",
            "secret",
            "kube32-mqtt",
            '-o=go-template={{index .data "ca.crt" | base64decode}}',
        )
        assert "under kube32/house/" in connect(lab, broker)
        assert "returns to its previous settings" in connect(lab, broker, stdin="typo\n", code=1)
        shown = lab.cli("mqtt", "status")
        assert "Connected" in shown and broker.password not in shown

        assert "disconnected from" in lab.cli("mqtt", "disconnect")
        await until(lambda: not client.latest)
    assert lab.http("GET", SECRET)[0] == 404
    assert "no MQTT broker is set" in lab.cli("mqtt", "disconnect")


async def test_a_starting_pod_gets_more_retained_messages_than_its_queue_holds(lab, broker):
    pods, count = "/api/v1/namespaces/default/pods", BOUNDS["lane_messages"] + 36
    async with broker.client() as client:
        for number in range(count):
            await client.publish(f"home/{number}", "1", retain=True)
        await client.flush()
    connect(lab, broker)
    lab.cli("push", "examples/events/events.wasm")
    annotations = {NAMES.ann_topics: "mqtt.home/#", NAMES.ann_mqtt_subscribe: "home/#"}
    spec = {"containers": [{"name": "main", "image": "wasm://events"}]}
    pod = {"metadata": {"name": "ears", "annotations": annotations}, "spec": spec}
    assert lab.http("POST", pods, json.dumps(pod).encode())[0] == 201
    lab.until(
        "all retained messages arrive",
        lambda: json.loads(lab.http("GET", f"{pods}/ears/proxy/")[2]).get("received", 0) >= count,
    )
    lab.kubectl("delete", "pod", "ears")


async def test_a_broker_that_drops_the_messages_is_reported(lab, broker, tmp_path):
    await broker.stop()
    (tmp_path / "acl").write_text(f"user {USERNAME}\ntopic read #\n")
    with (tmp_path / "mosquitto.conf").open("a") as config:
        config.write("acl_file acl\n")
    await broker.start()
    connect(lab, broker)
    warning = lab.until("a warning", lambda: status(lab).get("lastWarning"))
    assert warning["reason"] == "NotPublished" and "ACL" in warning["message"]


def test_a_board_says_that_it_has_no_ipv6(lab, control_plane_kind):
    shown = lab.cli("mqtt", "connect", f"mqtt://[::1]:{own_port()}", code=1)
    assert ("cannot use IPv6" if control_plane_kind == "firmware" else "cannot reach the broker") in shown


async def test_a_terminal_is_asked_for_the_login(lab, broker):
    ours, theirs = pty.openpty()
    command = [BIN / "kube32-cli", "mqtt", "connect", broker.url]
    streams = dict.fromkeys(("stdin", "stdout", "stderr"), theirs)
    shown = b""
    with subprocess.Popen(command, env=lab.environment, start_new_session=True, **streams) as cli:  # noqa: ASYNC220
        try:
            for prompt, typed in (
                (b"User name", USERNAME),
                (b"Password", broker.password),
                (b"connected to", ""),
            ):
                while prompt not in shown:
                    assert select.select([ours], [], [], PATIENCE_S)[0], shown
                    shown += os.read(ours, 1000)
                os.write(ours, f"{typed}\n".encode())
            assert cli.wait(PATIENCE_S) == 0
        finally:
            cli.kill()
            os.close(ours)
            os.close(theirs)
    assert broker.password.encode() not in shown


def test_only_an_administrator_sets_the_broker(lab, control_plane_kind, tmp_path):
    role, file = "view" if control_plane_kind == "firmware" else "edit", str(tmp_path / "eve")
    lab.cli("user", "add", "eve", "--role", role, "-o", file)
    create = ("--kubeconfig", file, "-n=kube-system", "create", "secret", "generic")
    assert "forbidden" in lab.kubectl(*create, "kube32-mqtt", code=1)
    if role == "edit":
        lab.kubectl(*create, "other")
        lab.kubectl(*create[2:], "kube32-mqtt")
        for verb in (("delete", "secret", "kube32-mqtt"), ("label", "secret", "kube32-mqtt", "a=b")):
            assert "only a cluster administrator" in lab.kubectl(*create[:3], *verb, code=1)


@asynccontextmanager
async def scripted(cluster, answer):
    """A broker that sends `answer` after CONNECT, or closes if that is empty. It yields what it has read."""
    heard, writers, tasks = bytearray(), [], []

    async def serve(reader, writer):
        writers.append(writer)
        tasks.append(asyncio.current_task())
        heard.extend(await reader.read(1000))
        writer.write(answer)
        if not answer:
            writer.close()
        while data := await reader.read(1000):
            heard.extend(data)

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
        url = f"mqtt://127.0.0.1:{server.sockets[0].getsockname()[1]}"
        await asyncio.to_thread(cluster.cli, "mqtt", "connect", url, "--no-wait", "--cluster", "c")
        try:
            yield heard
        finally:
            server.close()
            for writer in writers:
                writer.close()
            await asyncio.gather(*tasks, return_exceptions=True)


@pytest.mark.parametrize(
    ("answer", "reason"),
    [
        (b"", "ConnectionLost"),
        (b"\x20\x02\0\x03", "Refused"),
        (CONNACK + b"\x30\x05\0\x03a/#", "ProtocolError"),
    ],
    ids=("closed", "unavailable", "wildcard"),
)
async def test_a_broker_that_misbehaves_is_retried(lab, answer, reason):
    async with scripted(lab, answer) as heard:
        await until(lambda: heard.count(b"\0\4MQTT") > 1)
        assert status(lab)["lastError"]["reason"] == reason
    # MQTT 3.1.1, section 3.1: level 4, a clean session with a retained will, keepalive 30, 23 characters as its id.
    assert heard[:14] == b"\x10\x3d\0\4MQTT\4\x26\0\x1e\0\x17"
    assert heard[14:37].isalnum() and heard[37:63] == b"\0\x0fkube32/c/status\0\x07offline"
