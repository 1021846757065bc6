"""Names, assets and the journal on the microSD card of the firmware, which is a folder here."""

import json
import signal
from contextlib import closing, contextmanager

import pytest
import wasmtime

from tests.conftest import SimCluster
from tests.contract.prober import RESULTS, Room, prober
from tests.e2e.support.devkit import Devkit
from tests.e2e.support.manifests import WEB
from tests.patience import PATIENCE, PATIENCE_S

NODES = ("control", "board")
READ, WRITE, CREATE = 0, 2, 0x40


@pytest.fixture(scope="module")
def desk(tmp_path_factory):
    """The simulator's node `control`, as the reference, and a Cardputer."""
    with closing(SimCluster(tmp_path_factory.mktemp("card"), control_plane_kind="simulator")) as cluster:
        cluster.control_plane("control", "--capability", "SD")
        cluster.board("board", "--hardware", "cardputer")
        yield cluster


@contextmanager
def running(desk, node, name, wasm, has_claim=True):
    """A pod with a claim at /data, from a module on the node's storage. Yields its proxy path."""
    (desk.folder / f"{name}.wasm").write_bytes(wasm)
    desk.cli("push", str(desk.folder / f"{name}.wasm"), "--node", node)
    container = {
        "name": "main",
        "image": f"wasm://sd/{name}",
        "volumeMounts": [{"name": "data", "mountPath": "/data"}],
        "securityContext": {"capabilities": {"add": ["SD"]}},
    }
    spec = {
        "nodeSelector": {"kubernetes.io/hostname": node},
        "containers": [container],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": f"{name}-{node}"}}],
    }
    if not has_claim:
        spec = {"nodeName": node, "containers": [{"name": "main", "image": container["image"]}]}
    metadata = {"name": name}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
    desk.kubectl("apply", "-f", "-", stdin=json.dumps(pod))
    try:
        desk.kubectl("wait", "--for=condition=Ready", f"pod/{name}", PATIENCE)
        yield f"/api/v1/namespaces/default/pods/{name}/proxy"
    finally:
        desk.kubectl("delete", "pod", name, PATIENCE)


def reporting(*calls):
    """A module that answers a request with the results of the calls, and the start of their buffers."""
    answer = [
        ("k32_resp_begin", 200, ""),
        ("k32_resp_write", RESULTS, 4 * len(calls)),
        ("k32_resp_write", 8192, 512),
    ]
    return prober([*calls, *answer], "k32_handle")


def results(desk, proxy):
    status, _, body = desk.http("GET", f"{proxy}/")
    assert status == 200, body
    return list(memoryview(body[:-512]).cast("i")), body[-512:]


def test_the_card_of_k32node_follows_the_name_rules_of_fat(desk):
    refused = ("log-12:30:00.csv", "what?.txt", "a*b", 'a"b', "a<b", "a|b", "...")
    wasm = reporting(
        *[("k32_fs_open", name, WRITE | CREATE) for name in refused],
        ("k32_fs_open", "Note.txt", WRITE | CREATE),
        ("k32_fs_write", 0, "first"),
        ("k32_fs_close", 0),
        ("k32_fs_open", "NOTE.TXT", WRITE | CREATE),
        ("k32_fs_size", 0),
        ("k32_fs_close", 0),
        ("k32_fs_open", "note.txt.", READ),
        ("k32_fs_list", "/data", Room(64)),
    )
    with running(desk, "board", "names", wasm) as proxy:
        found, buffers = results(desk, proxy)
    assert found == [-22] * len(refused) + [0, 5, 0, 0, 5, 0, 0, len("Note.txt\n")]
    assert b"Note.txt\n" in buffers


def test_an_asset_larger_than_the_heap_is_pushed_and_served(desk, tmp_path):
    content = bytes(range(251)) * 2400
    (tmp_path / "web").mkdir()
    (tmp_path / "web/large.png").write_bytes(content)
    desk.cli("push", str(tmp_path / "web"), "--node", "board")
    with running(desk, "board", "web", wasmtime.wat2wasm(WEB), has_claim=False) as proxy:
        status, headers, body = desk.http("GET", f"{proxy}/large.png")
        assert (status, headers["Content-Type"], body == content) == (200, "image/png", True)
        desk.cli("push", str(desk.folder / "web.wasm"))  # a migration needs the module in the cluster
        assert "lacks the assets of image web" in desk.cli("move", "web", "--to", "control", code=1)
        desk.cli("push", str(tmp_path / "web"), "--node", "control")
        desk.cli("push", str(desk.folder / "web.wasm"), "--node", "control")
        for node in NODES:
            desk.cli("move", "web", "--to", node)


def test_the_journal_moves_to_a_prepared_card_and_needs_it_from_then_on(tmp_path_factory):
    with closing(Devkit(tmp_path_factory.mktemp("journal"))) as devkit:
        card = devkit.folder / "control/card"
        with_card = ("--psram", "8Mi", "--hardware", "cardputer")
        card.mkdir(parents=True)
        for name in ("flash", "card"):
            assert not list(card.rglob("journal.img"))
            if name == "card":
                (card / "kube32/store").mkdir(parents=True)
            process = devkit.boot(*with_card)
            devkit.put(name, f"written to {name}")
            devkit.cli("push", "examples/counter/counter.wasm", "--name", name)
            process.stop(signal.SIGKILL)
        (journal,) = card.rglob("journal.img")
        assert journal.stat().st_size == 4 << 20 and b"written to card" in journal.read_bytes()

        pulled = card.rename(devkit.folder / "pulled")
        for slot in ("none", "empty", "blank card"):
            if slot == "blank card":
                card.mkdir()
            arguments = () if slot == "none" else with_card
            process = devkit.boot(*arguments, wait=False)
            assert process.popen.wait(PATIENCE_S) != 0 and "insert it and restart" in process.log

        card.rename(devkit.folder / "blank")
        pulled.rename(card)
        devkit.boot(*with_card)
        assert len(devkit.get("configmaps", "flash", "card")["items"]) == 2
        assert devkit.http("GET", "/apis/kube32.io/v1/modules/flash/data")[0] == 200
        assert devkit.http("DELETE", "/api/v1/nodes/control/proxy/storage/store/journal.img")[0] == 403
