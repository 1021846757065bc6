"""Connections, the clock and the address of the firmware's control plane."""

import json
import re
import select
import socket
import time
from contextlib import ExitStack, closing
from email.utils import parsedate_to_datetime
from pathlib import Path

from kube32.contract import CONSTANTS, LIMITS, limits_for
from kube32.model.join_secrets import join_secret
from tests.e2e.support.clocks import make_clocks
from tests.e2e.support.devkit import CONFIG_MAPS, k32node
from tests.e2e.support.joins import join, join_token
from tests.e2e.support.machines import two_machines
from tests.e2e.support.world import WITNESS
from tests.patience import PATIENCE_S


def test_abandoned_watches_of_one_node_do_not_lock_out_another(devkit):
    tokens = {name: join(devkit, name)[1]["status"]["token"] for name in "ab"}
    with ExitStack() as stack:

        def watch(node):
            connection = stack.enter_context(closing(devkit.connection()))
            path = f"/api/v1/pods?watch=1&fieldSelector=spec.nodeName={node}"
            connection.request("GET", path, headers={"Authorization": f"Bearer {tokens[node]}"})
            return stack.enter_context(connection.getresponse())

        # The board's own kubelet has one slot.
        *abandoned, current = [watch("a") for _ in range(limits_for("board-psram").node_watch_streams - 1)]
        assert watch("b").status == 429
        assert {(response.status, response.read()) for response in abandoned} == {(200, b"")}
        devkit.until("the other node has a slot", lambda: watch("b").status == 200)
        devkit.world.deploy("new", WITNESS, "a")
        assert json.loads(current.readline())["object"]["metadata"]["name"] == "new"


def test_users_cannot_take_the_connections_of_nodes(devkit):
    node = join(devkit, "a")[1]["status"]["token"]
    headers = {"Authorization": f"Bearer {devkit.access[2]}", "Content-Length": "9", "Expect": "100-continue"}
    with ExitStack() as stack:
        for _ in range(CONSTANTS.cluster_user_connections):
            busy = stack.enter_context(closing(devkit.connection()))
            busy.request("POST", CONFIG_MAPS, headers=headers)
            assert busy.sock.recv(100).startswith(b"HTTP/1.1 100")
        status, answered, body = devkit.http("GET", "/api")
        assert (status, answered["Retry-After"]) == (429, "1")
        assert "20 open connections" in json.loads(body)["message"]
        assert devkit.http("GET", "/api", token=node)[0] == 200
    devkit.until("users are served again", lambda: devkit.http("GET", "/api")[0] == 200)


def test_idle_users_and_silent_clients_are_closed_before_an_idle_node(devkit):
    def ask(connection, token):
        connection.request("GET", "/api", headers={"Authorization": f"Bearer {token}"})
        response = connection.getresponse()
        response.read()
        return response.status

    token = join(devkit, "a")[1]["status"]["token"]
    with ExitStack() as stack:
        node, *users = (stack.enter_context(closing(devkit.connection())) for _ in range(21))
        assert ask(node, token) == 200
        assert {ask(user, devkit.access[2]) for user in users} == {200}
        for port in (devkit.port, devkit.plain_port) * 8:
            stack.enter_context(socket.create_connection(("127.0.0.1", port)))
        devkit.until("a further user is served", lambda: devkit.http("GET", "/api")[0] == 200)
        assert users[0].sock.recv(1) == b""
        assert ask(node, token) == 200


def test_a_client_that_stops_reading_loses_its_connection(devkit):
    devkit.put("large", "x" * 60_000)
    request = (
        f"GET {CONFIG_MAPS}/large HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {devkit.access[2]}\r\n\r\n"
    )
    with closing(devkit.connection()) as connection:
        connection.connect()
        began = time.monotonic()
        connection.sock.sendall(request.encode() * 400)
        assert devkit.http("GET", "/api")[0] == 200
        reset = select.poll()
        reset.register(connection.sock, select.POLLHUP)
        assert reset.poll(PATIENCE_S * 1000)
        assert time.monotonic() - began >= LIMITS.stream_write_stall_ms / 1000 - 1


def test_handshakes_use_the_cpu_time_of_another_thread(devkit):
    pid = devkit.processes["control"].facts["pid"]

    def ticks():
        stats = {
            int(file.parent.name): file.read_text().split()
            for file in Path(f"/proc/{pid}/task").glob("*/stat")
        }
        return int(stats.pop(pid)[13]), sum(int(fields[13]) for fields in stats.values())

    loop, others = ticks()
    while sum(ticks()) < loop + others + 40:
        with closing(devkit.connection()) as connection:
            connection.connect()
            assert connection.sock.cipher()[0] == "ECDHE-ECDSA-AES128-GCM-SHA256"
    assert ticks()[1] - others > ticks()[0] - loop


def test_without_a_clock_pods_run_and_the_first_worker_sets_it(blank):
    clocks = make_clocks(blank.folder, "control")
    clocks.unset()
    with clocks.used():
        blank.boot()
    assert "Date" not in blank.http("GET", "/version")[1]
    assert not blank.put("early", "")["metadata"].get("creationTimestamp")
    invitation = join_secret(join_token(blank), int(time.time()) + 3600)
    for status, answer in (blank.join("a", invite=True), join(blank, "a", invitation)):
        assert status == 503 and "clock is not set" in answer["message"]
    blank.world.deploy("witness", WITNESS, "")
    blank.world.ready("witness")
    assert blank.world.seen("witness").requests == 1

    before = time.time()
    blank.plain_board("worker")
    assert (
        before - 2
        <= parsedate_to_datetime(blank.http("GET", "/version")[1]["Date"]).timestamp()
        <= time.time()
    )
    assert blank.put("late", "")["metadata"]["creationTimestamp"]
    assert join(blank, "a", invitation)[0] == 201
    blank.world.moved("witness", "worker")
    assert blank.world.seen("witness").requests == 2


def test_at_a_new_address_the_certificate_is_renewed_and_workers_are_called(devkit):
    with socket.create_server(("127.0.0.1", 0)) as kubelet:
        devkit.join("worker", plain=True)
        status = {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": kubelet.getsockname()[1]}},
        }
        devkit.world.json(
            "POST",
            "/api/v1/nodes",
            {"apiVersion": "v1", "kind": "Node", "metadata": {"name": "worker"}, "status": status},
        )
        _, port, token, context = devkit.access
        assert devkit.processes["control"].stop() == 0
        devkit.boot(host="127.0.0.7")
        devkit.access = "127.0.0.7", port, token, context
        assert (
            devkit.world.json("GET", "/api/v1/nodes/control")["status"]["addresses"][0]["address"]
            == "127.0.0.7"
        )

        def is_called():
            with kubelet.accept()[0] as call:
                return call.recv(4096).startswith(b"GET /healthz ")

        kubelet.settimeout(PATIENCE_S)
        devkit.until("the worker is called", is_called)


def test_a_computer_follows_the_control_plane_to_its_new_address(blank):
    k32node()
    with two_machines(blank.folder) as (desk, laptop):
        desk.types("kube32-sim up desk --control-plane devkit --network")
        laptop.types(re.search(r"kube32-sim join .*", desk.types("kube32-sim invite"))[0])
        worker = int(next(laptop.home.glob(".kube32/*/lock")).read_text())
        assert b"--token" not in Path(f"/proc/{worker}/cmdline").read_bytes(), "every user can read it"
        desk.types("kube32-sim stop")
        desk.moves_to("192.168.1.6")
        desk.types("kube32-sim start")
        log = next(laptop.home.glob(".kube32/*/*log*"))
        blank.until("the worker follows", lambda: "is now at https://192.168.1.6:6443" in log.read_text())
        assert "192.168.1.6" in desk.types("kubectl get node desk -o wide")
