"""k32node in the cluster's network: its pods call Services and the API server, its NodePorts lead to pods, and it joins
without TLS where that is switched on.
"""

import hashlib
import hmac
import json
import shlex
import socket
import threading
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.conftest import Process, SimCluster

# The same tests, here with the callers on a board.
from tests.e2e.pods.test_calls import (  # noqa: F401
    test_a_pod_finds_itself_and_its_node_at_the_api_server,
    test_a_pod_further_on_learns_of_the_circle,
    test_a_pod_without_a_token_asks_as_nobody,
    test_an_answer_that_is_too_long_is_cut_and_its_status_known,
    test_errors,
    test_headers_that_are_none_harm_nobody,
    test_no_path_leads_out_of_the_pod_that_a_service_names,
    test_pods_answer_each_other,
    test_the_node_lends_a_pod_none_of_its_rights,
)
from tests.e2e.support.asker import SPACE, Callers, asker, pod_with_service
from tests.e2e.support.console import command
from tests.e2e.support.counters import ask, deploy, node_of
from tests.patience import PATIENCE_S

ADDRESS = "127.0.0.9"
PORT = 30471


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[SimCluster]:
    """A control plane with a simulated worker and a board, which has an address of its own for NodePorts."""
    found = SimCluster(tmp_path_factory.mktemp("board"))
    try:
        found.control_plane("control", "--plain", "127.0.0.1:0")
        found.worker("node-b")
        console = str(found.folder / "console")
        options = ("--node-ip", ADDRESS, "--console", console, "--ingress", f"{ADDRESS}:0")
        found.board("board", *options)
        yield found
    finally:
        found.close()


@pytest.fixture(scope="module")
def pods(cluster: SimCluster) -> Callers:
    """As in test_calls, with the board in the place of node-a, and the pod without a token there too."""
    found = Callers(cluster)
    cluster.kubectl("create", "namespace", SPACE)
    found.push("asker", asker())
    found.push("small", asker(capacity=3))
    found.apply(
        *pod_with_service("a", "wasm://asker", "board"),
        *pod_with_service("near", "wasm://asker", "board"),
        *pod_with_service("far", "wasm://asker", "node-b"),
        *pod_with_service("small", "wasm://small", "board"),
        *pod_with_service("nobody", "wasm://asker", "board", automountServiceAccountToken=False),
    )
    for name in ("near", "far", "a", "small"):
        for asks in ("a", "small", "far"):
            cluster.until(
                f"{asks} knows the Service {name}",
                lambda a=asks, n=name: found.ask(a, f"http://{n}/hello").result != -2,
            )
    return found


# --- NodePorts ---


def curl(path: str = "/", body: bytes | None = None) -> tuple[int, Any]:
    """Asks the board's NodePort; status and JSON."""
    try:
        with urllib.request.urlopen(f"http://{ADDRESS}:{PORT}{path}", body, PATIENCE_S) as answer:
            return answer.status, json.load(answer)
    except urllib.error.HTTPError as error:
        with error:
            return error.code, json.load(error)


@pytest.fixture
def door(cluster: SimCluster) -> Iterator[None]:
    """A counter on node-b behind a NodePort."""
    deploy(cluster, "door", "--node", "node-b")
    service = {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": {"name": "door"},
        "spec": {
            "type": "NodePort",
            "selector": cluster.get("pod", "door")["metadata"]["labels"],
            "ports": [{"port": 80, "nodePort": PORT}],
        },
    }
    cluster.kubectl("apply", "-f", "-", stdin=json.dumps(service))

    def is_open() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((ADDRESS, PORT)) == 0

    cluster.until("the board listens", is_open)
    yield
    cluster.kubectl("delete", "pod/door", "service/door", "--ignore-not-found")
    cluster.until("the board has closed the port", lambda: not is_open())


def test_a_node_port_leads_to_pods_wherever_they_are(cluster: SimCluster, door: None) -> None:
    count = curl()[1]["count"]
    cluster.cli("move", "door", "--to", "board")
    status, answer = curl()
    assert (status, answer["count"]) == (200, count + 1)


def test_requests_wait_while_the_pod_moves(cluster: SimCluster, door: None) -> None:
    stop, answers = threading.Event(), []

    def keep_asking() -> None:
        while not stop.is_set():
            answers.append(curl())

    asks = threading.Thread(target=keep_asking)
    asks.start()
    for target in ("board", "node-b"):
        cluster.cli("move", "door", "--to", target)
        assert node_of(cluster, "door") == target
    stop.set()
    asks.join(PATIENCE_S)
    assert {status for status, _ in answers} == {200}
    counts = [answer["count"] for _, answer in answers]
    assert counts == list(range(counts[0], counts[0] + len(counts)))


def test_an_ingress_leads_to_a_service(cluster: SimCluster, pods: Callers) -> None:
    cluster.kubectl("-n", SPACE, "create", "ingress", "far", "--rule=/*=far:80")
    place = cluster.get("node", "board")["metadata"]["annotations"]["kube32.io/ingress"]

    def hello() -> bool:
        try:
            with urllib.request.urlopen(f"http://{place}/hello", timeout=PATIENCE_S) as answer:
                return bool(answer.read() == b"hello")
        except urllib.error.HTTPError as error:
            error.close()
            return False

    cluster.until("the rule holds", hello)


# --- without TLS ---


@pytest.fixture(scope="module")
def tiny(cluster: SimCluster) -> Process:
    """A board that joined in plain text, as kube32-cli says."""
    said = cluster.cli("node", "add", "tiny").splitlines()
    assert said[0] == "join command for node tiny (without TLS):"
    program, *options = shlex.split(said[1])
    assert program == "k32node"
    return cluster.board("tiny", *options[2:])


def test_a_board_without_tls_runs_pods_and_they_move(cluster: SimCluster, tiny: Process) -> None:
    deploy(cluster, "plain", "--node", "tiny")
    count = ask(cluster, "plain", "/")["count"]
    for target in ("node-b", "tiny"):
        cluster.cli("move", "plain", "--to", target)
    assert ask(cluster, "plain", "/")["count"] == count + 1
    cluster.kubectl("delete", "pod", "plain")


def plain(cluster: SimCluster, path: str, token: str, body: bytes | None = None) -> tuple[int, str]:
    """Asks the port for nodes without TLS; status and message."""
    place = next(word for word in cluster.processes["control"].log.split() if word.startswith("http://"))
    request = urllib.request.Request(f"{place.rstrip(';')}{path}", body)
    request.add_header("Authorization", f"Bearer {token}")
    request.add_header("Content-Type", "application/json")
    try:
        with urllib.request.urlopen(request, timeout=PATIENCE_S) as answer:
            return answer.status, ""
    except urllib.error.HTTPError as error:
        with error:
            return error.code, json.load(error)["message"]


def test_what_others_may_not_read_does_not_travel_in_plain_text(cluster: SimCluster, tiny: Process) -> None:
    admin = cluster.access[2]
    status, message = plain(cluster, "/api/v1/nodes", admin)
    assert (status, message) == (
        403,
        "the plaintext listener accepts only nodes added with kube32-cli node add",
    )
    token = json.loads(cluster.cli("node", "add", "other", "-o", "json"))["token"].partition(".")[0]
    assert plain(cluster, "/api/v1/nodes/other", token)[0] == 404
    assert plain(cluster, "/api/v1/namespaces/default/secrets", token)[0] == 403
    account = "/api/v1/namespaces/default/serviceaccounts/default/%74oken"
    assert plain(cluster, account, token, b"{}") == (
        403,
        "plaintext nodes cannot obtain ServiceAccount tokens, because others could read them",
    )


def test_who_listens_to_a_board_without_tls_cannot_give_it_firmware(
    cluster: SimCluster, tiny: Process
) -> None:
    """Token and proof can be heard on the network. What signs firmware never travels."""
    words = list(tiny.popen.args)
    heard = words[words.index("--token") + 1].partition(".")[0].encode()
    proof = hmac.digest(heard, b"kubelet", "sha256").hex()
    digest = hashlib.sha256(b"hello").hexdigest()

    def ask_board(method: str, headers: dict[str, str], body: bytes | None = None) -> tuple[int, Any]:
        url = f"http://127.0.0.1:{tiny.facts['kubeletPort']}/firmware?sha256={digest}"
        request = urllib.request.Request(url, body, headers, method=method)
        request.add_header("Authorization", f"Bearer {proof}")
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE_S) as answer:
                return answer.status, json.load(answer)
        except urllib.error.HTTPError as error:
            with error:
                return error.code, json.load(error)["message"]

    for key in (heard, b""):
        status, facts = ask_board("GET", {})
        assert status == 200
        signature = hmac.digest(key, f"{facts['challenge']}\n{digest}".encode(), "sha256").hex()
        status, message = ask_board("PUT", {"X-Kube32-Signature": signature}, b"hello")
        assert (status, message) == (
            403,
            "plaintext node tiny needs the API server's signature on an update; retry with kube32-build update",
        )
    # By the API server, with the rights of whoever asks it, an image comes as far as its first bytes.
    status, _, body = cluster.http("PUT", f"/api/v1/nodes/tiny/proxy/firmware?sha256={digest}", b"hello")
    assert (status, "not a firmware image" in body.decode()) == (400, True)


# --- the console ---


def test_the_console_answers_as_a_boards(cluster: SimCluster) -> None:
    deploy(cluster, "seen", "--node", "board")
    status = command(cluster, "K32_CMD:STATUS")
    assert {"K32_STATUS:node=board", "K32_STATUS:role=worker", "K32_STATUS:tls=on"} < set(status)
    assert status[-1] == "K32_OK:STATUS"
    assert "K32_POOL:default/seen=65536" in command(cluster, "K32_CMD:POOL")
    assert any(line.startswith("K32_TASKS:default/seen=idle ") for line in command(cluster, "K32_CMD:TASKS"))
    assert command(cluster, "K32_CMD:STORE")[0] == "K32_STORE:journal=none, this node stores no objects"
    assert command(cluster, "help")[0].startswith("K32_ERR:commands begin with K32_CMD: ; the commands are ")
    assert command(cluster, "x" * 1000) == ["K32_ERR:a line may have at most 256 bytes"]
    cluster.kubectl("delete", "pod", "seen")


def test_a_new_board_is_told_its_place_on_its_console(cluster: SimCluster) -> None:
    program = Path(cluster.processes["board"].popen.args[0])
    console = cluster.folder / "desk-console"
    board = cluster.start("new", "--console", str(console), wait=False, program=program, keeps=True)
    cluster.until("it has read its settings", lambda: "no control plane is set" in board.log)
    status = command(cluster, "K32_CMD:STATUS", console.name)
    assert status[0] == "K32_STATUS:node=new"
    assert any(line.startswith("K32_STATUS:state=no control plane is set") for line in status)
    added = json.loads(cluster.cli("node", "add", "desk", "-o", "json"))
    for setting in (f"NAME:{added['node']}", f"API:{added['server']}", f"TOKEN:{added['token']}"):
        answer = command(cluster, f"K32_CMD:{setting}", console.name)
        assert answer == [f"K32_OK:{setting.partition(':')[0]}"]
    cluster.until("it is part of the cluster", lambda: "node desk serves pods" in board.log)
    deploy(cluster, "kept", "--node", "desk")
    count = ask(cluster, "kept", "/")["count"]
    assert command(cluster, "K32_CMD:REBOOT", console.name) == ["K32_OK:REBOOT"]
    cluster.until("-- reconnected", lambda: board.log.count("node desk serves pods") == 2)
    assert ask(cluster, "kept", "/")["count"] == count + 1
    cluster.kubectl("delete", "pod", "kept")
