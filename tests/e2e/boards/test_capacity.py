"""A board's limits never cost a pod its state. Each test runs on the firmware and on kube32-sim."""

import json
from collections.abc import Iterator
from dataclasses import dataclass

import pytest

from kube32.contract import limits_for
from kube32.formats.k32s import decode, encode
from kube32.formats.k32s.own_sections import pack
from kube32.model.footprint import ceilings
from kube32.model.objects import is_true, node_of
from kube32.sim.boards import room
from tests.conftest import SimCluster
from tests.e2e.support.hoarder import PODS, count, create, take
from tests.e2e.support.world import World
from tests.patience import PATIENCE


@dataclass
class Board:
    """The only worker. It keeps running from test to test while its options stay the same."""

    cluster: SimCluster
    name: str
    options: tuple[str, ...] = ()

    def start(self, board: str = "cardputer", memory: str = "") -> None:
        has = room(board)
        options = ("--profile", has.profile, "--memory", memory or str(has.memory_bytes))
        if options == self.options:
            return
        self.stop()
        self.options = options
        if self.name == "firmware":
            self.cluster.board(self.name, *options, keeps=True)
        else:
            access = str(self.cluster.folder / "control" / "worker.kubeconfig")
            self.cluster.start(self.name, "--worker", "--kubeconfig", access, *options, keeps=True)

    def stop(self) -> None:
        if self.options:
            assert self.cluster.processes[self.name].stop() == 0
        self.options = ()

    def capacity(self) -> dict:
        return World(self.cluster).json("GET", f"/api/v1/nodes/{self.name}/proxy/capacity")


@pytest.fixture(scope="module", params=["firmware", "simulator"])
def board(request, tmp_path_factory) -> Iterator[Board]:
    cluster = SimCluster(tmp_path_factory.mktemp("capacity"))
    try:
        cluster.control_plane()
        yield Board(cluster, request.param)
    finally:
        cluster.close()


@pytest.fixture
def world(board: Board) -> Iterator[World]:
    found = World(board.cluster)
    yield found
    found.json("DELETE", PODS)
    board.cluster.until(
        "no pods", lambda: not found.json("GET", PODS)["items"] and not board.capacity()["pods"]
    )
    for node in ("control", board.name):
        cordon(found, node, None)


def cordon(world: World, node: str, value: bool | None = True) -> None:
    world.json("PATCH", f"/api/v1/nodes/{node}", {"spec": {"unschedulable": value}})


def drain(world: World, node: str) -> None:
    world.cluster.kubectl("drain", node, "--force", "--delete-emptydir-data", PATIENCE)


def refusal(world: World, pod: str, node: str) -> str:
    """What the dry run says against the node. The move must say the same, without freezing the pod."""
    checked = world.checkpoint(pod, action="Check")["status"]
    (reason,) = next(row["reasons"] for row in checked["nodes"] if row["name"] == node)
    moved = world.move(pod, node)
    assert moved["message"] == f"node {node} cannot accept the pod: {reason}" and "sizeBytes" not in moved
    return reason


def until_out_of_memory(world: World, pod: str) -> None:
    world.cluster.until("OutOfmemory", lambda: "OutOfmemory" in json.dumps(world.pod(pod)["status"]))


@pytest.mark.parametrize(
    ("what", "most", "reason"),
    [
        ("pages", 1, "131072 bytes of memory, but the node allows 65536 without limits.memory"),
        ("a", 65536, "65537 bytes in one emptyDir, but the node allows 65536"),
        ("channels", 8, "9 open channels, but the node allows 8"),
    ],
    ids=["memory", "files", "channels"],
)
def test_a_pod_at_a_limit_moves_and_one_beyond_it_is_refused(board, world, what, most, reason) -> None:
    board.start()
    create(world, "pod", "control")
    assert (count(world, "pod"), take(world, "pod", what, most)) == (1, most)
    world.moved("pod", board.name)
    assert take(world, "pod", what, most + 1) == most
    world.moved("pod", "control")
    assert take(world, "pod", what, most + 1) == most + 1
    assert refusal(world, "pod", board.name) == f"the pod has {reason}"
    assert count(world, "pod") == 2


def test_a_pod_does_not_move_away_from_its_assets(board, world) -> None:
    board.start()
    place = "/api/v1/nodes/{}/proxy/storage/images/site/index.html"
    assert world.cluster.http("PUT", place.format("control"), b"hello")[0] == 201
    create(world, "site", "control", image="site")
    world.ready("site")
    assert (
        refusal(world, "site", board.name)
        == "the node lacks the assets of image site (upload them with kube32-cli push --node)"
    )
    status, _, body = world.cluster.http("PUT", place.format(board.name), b"hello")
    if board.name == "firmware":
        message = "node firmware has no storage; a board needs a microSD card"
        assert (status, json.loads(body)["message"]) == (503, message)
    else:
        world.moved("site", board.name)


def test_a_cardputer_has_134_kib_for_memories_and_their_overhead(board, world) -> None:
    board.start()
    assert board.capacity()["limits"] == ceilings(limits_for("board"))
    assert world.json("GET", f"/api/v1/nodes/{board.name}")["status"]["allocatable"]["memory"] == "128Ki"
    rest = 134 * 1024 - 65536 - 32768 - 3 * 5888
    for name, memory, node in (
        ("first", 65536, board.name),
        ("second", 32768, board.name),
        ("over", rest + 1, "control"),
        ("exact", rest, "control"),
    ):
        create(world, name, node, memory=str(memory))
        world.ready(name)
    assert (
        refusal(world, "over", board.name)
        == "the pod needs 27144 bytes of memory, but the node has 27136 free"
    )
    world.moved("exact", board.name)
    assert board.capacity()["freeBytes"] == 0


def pressure_becomes(board: Board, world: World, wanted: bool) -> None:
    path = f"/api/v1/nodes/{board.name}"
    board.cluster.until(
        f"MemoryPressure={wanted}", lambda: is_true(world.json("GET", path), "MemoryPressure") == wanted
    )


def test_overhead_and_waiting_pods_count_for_memory_pressure(board, world) -> None:
    board.start(memory="78Ki")
    pressure_becomes(board, world, False)
    for name, memory in (("small", "12Ki"), ("large", "32Ki")):
        create(world, name, board.name, memory=memory)
        world.ready(name)
    assert board.capacity()["freeBytes"] == 23040
    pressure_becomes(board, world, True)
    world.delete("large")
    pressure_becomes(board, world, False)
    create(world, "waiting", board.name, memory="64Ki")
    until_out_of_memory(world, "waiting")
    pressure_becomes(board, world, True)


def test_a_drain_sends_a_board_what_fits_and_the_rest_waits_saved(board, world) -> None:
    board.start()
    pods = ("one", "two", "three")
    for pod in pods:
        create(world, pod, "control")
        assert count(world, pod) == 1
    drain(world, "control")
    assert sorted(node_of(world.pod(pod)) for pod in pods) == ["", "", board.name]
    cordon(world, "control", None)
    assert [count(world, pod) for pod in pods] == [2, 2, 2]


@pytest.mark.parametrize("kind", ["cardputer", "devkit"])
def test_all_that_a_pod_may_hold_survives_a_restart_and_a_drain(board, world, kind) -> None:
    board.start(kind)
    limits = limits_for(room(kind).profile)
    create(world, kind, board.name, config=limits.k32s_config_bytes + 2000)
    assert count(world, kind) == 1
    assert take(world, kind, "a", 1 << 20) == limits.pod_empty_dir_bytes
    assert take(world, kind, "b", 1 << 20) == limits.k32s_files_bytes - limits.pod_empty_dir_bytes - 20
    assert take(world, kind, "channels", 99) == limits.pod_channels
    assert take(world, kind, "pages", 99) == {"cardputer": 1, "devkit": 28}[kind]
    cordon(world, "control")
    board.stop()
    board.start(kind)
    # Until the node's first status write, the API shows the pod as Ready from before the stop.
    selector = f"reason%3DRestored,involvedObject.uid%3D{world.pod(kind)['metadata']['uid']}"
    events = f"/api/v1/namespaces/default/events?fieldSelector={selector}"
    board.cluster.until("the pod is restored", lambda: world.json("GET", events)["items"])
    cordon(world, "control", None)
    assert count(world, kind) == 2
    drain(world, board.name)
    assert (count(world, kind), node_of(world.pod(kind))) == (3, "control")


def test_pods_without_a_limit_grow_past_each_other(board, world) -> None:
    board.start("devkit")
    for pod in ("one", "two"):
        create(world, pod, board.name)
        assert count(world, pod) == 1
    for pages in range(2, 8):
        assert [take(world, pod, "pages", pages) for pod in ("one", "two")] == [pages, pages]
    assert [count(world, pod) for pod in ("one", "two")] == [2, 2]


def test_a_saved_pod_that_waits_for_memory_is_drained_with_its_state(board, world) -> None:
    board.start("devkit")
    create(world, "pod", board.name)
    assert (count(world, "pod"), take(world, "pod", "a", 20_000), take(world, "pod", "pages", 4)) == (
        1,
        20_000,
        4,
    )
    cordon(world, "control")
    board.start("devkit", memory="200Ki")
    until_out_of_memory(world, "pod")
    cordon(world, "control", None)
    assert world.checkpoint("pod", action="Check")["status"]["phase"] == "Completed"
    drain(world, board.name)
    assert (count(world, "pod"), node_of(world.pod("pod"))) == (2, "control")


@pytest.mark.parametrize(
    ("files", "cause"),
    [
        (pack("FILES", [(1, "a/f", b"data")])[:-1], "is not well formed"),
        (pack("FILES", [(1, "a/f", b"data")]) + b"\1\3", "is not well formed"),
        (
            pack("FILES", [(1, "a/f", b"data"), (1, "a/../f", b"")]),
            "which is not in one of the pod's volumes",
        ),
    ],
    ids=["cut-content", "cut-header", "path"],
)
def test_a_malformed_files_section_is_refused(board, world, files, cause) -> None:
    board.start()
    create(world, "pod", "control")
    spec = {**world.ready("pod")["spec"], "nodeName": board.name}
    name = world.checkpoint("pod")["metadata"]["name"]
    data = f"/apis/kube32.io/v1/namespaces/default/checkpoints/{name}/data"
    snapshot = decode(world.cluster.http("GET", data)[2], limits=limits_for("board"))
    snapshot.own["FILES"] = files
    assert world.cluster.http("PUT", data, encode(snapshot))[0] == 200
    world.json(
        "POST",
        PODS,
        {"metadata": {"name": name, "annotations": {"kube32.io/restore-from": name}}, "spec": spec},
    )
    assert count(world, name) == 1
    events = f"/api/v1/namespaces/default/events?fieldSelector=involvedObject.name={name},reason=MoveFailed"
    assert cause in world.cluster.until("the event", lambda: world.json("GET", events)["items"])[0]["message"]
