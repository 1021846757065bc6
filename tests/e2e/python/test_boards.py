"""Python in the counted heaps of a devkit and a Cardputer."""

import random
import signal
from contextlib import closing
from pathlib import Path

import pytest

from kube32.python import program, runtime
from kube32.python.heap.large import _SMALL_CHARS
from kube32.python.packing import archive
from tests.conftest import SimCluster
from tests.devices.drivers import SAVING_RELAY
from tests.e2e.python.cluster import TASKS, ask, older_runtime, pod_of, write
from tests.e2e.support import cardputer, tiny
from tests.e2e.support.devkit import Devkit, devkit_program
from tests.e2e.support.newcomer import Newcomer
from tests.e2e.support.parties import CONTROL, Parties

DEVICES = """
    devices:
      air: {driver: chip-temp, intervalMs: 1000}
      lamp: {driver: switch, pins: {pin: 1}}
      door: {driver: button, pins: {pin: 2}}
"""


def test_suspended_tasks_migrate_in_all_directions(tmp_path):
    sizes = {CONTROL: ("--plain", "127.0.0.1:0")}
    with closing(
        Parties(SimCluster(tmp_path), ("laptop",), firmware=devkit_program(), sizes=sizes)
    ) as parties:
        parties.start()
        cluster = parties.cluster
        tiny.start(cluster, "tiny")
        cluster.kubectl("cordon", "laptop", "tiny")
        cluster.cli("deploy", write(tmp_path / "tasks", {"main.py": TASKS}))
        cluster.kubectl("uncordon", "laptop", "tiny")
        before = ask(cluster, "tasks")
        for restores, node in enumerate(("laptop", "tiny", CONTROL, "tiny", "laptop", CONTROL), 1):
            cluster.until(
                "no memory pressure", lambda node=node: cardputer.has_no_pressure(parties.world, node)
            )
            parties.world.moved(pod_of(cluster, "tasks")["metadata"]["name"], node)
            assert pod_of(cluster, "tasks")["spec"]["nodeName"] == node
            last = ask(cluster, "tasks")
            assert (
                last["restores"] == restores
                and last["turns"] >= before["turns"]
                and last["rings"] >= before["rings"]
            )

            def has_progressed(last=last):
                now = ask(cluster, "tasks")
                return now["turns"] > last["turns"] and now["rings"] > last["rings"] and now

            before = cluster.until("both tasks run", has_progressed)


@pytest.mark.parametrize(
    ("reloads", "cuts"), [(2, 1), pytest.param(50, 20, marks=pytest.mark.tier("nightly"))]
)
def test_a_cardputer_runs_a_screen_app_beside_three_devices(tmp_path, reloads, cuts):
    folder = tmp_path / "panel"
    source = Path(__file__).with_name("panel_app.py").read_text()
    assert len(source.splitlines()) >= 100
    # A module that is never loaded makes the program almost a large one.
    padding = random.Random(1).randbytes(_SMALL_CHARS * 3 // 4 - 2000)
    main = f"def unused():\n    import padding\n{source}"
    write(folder, {"main.py": main, "padding.py": f"DATA = {padding!r}", "devices.yaml": DEVICES})
    assert 0.95 < len(archive.program(program.read(folder / "main.py").modules)) / _SMALL_CHARS < 1

    def works(version):
        for text in (f"Panel {version}.", "air: 40.0 C", "lamp: off", "door: open"):
            cluster.cli("board", "tiny", "wait", "text", text, "--timeout", "120")

    with closing(SimCluster(tmp_path, long_leases=True)) as cluster:
        cluster.control_plane()
        cardputer.provision(cluster, "tiny")
        board = cardputer.boot(cluster, "tiny", "--hardware", "cardputer", keeps=True)
        with Newcomer(cluster, folder).develops("--node", "tiny", "--memory", "64Ki") as dev:
            dev.until("Watching for changes")
            works(0)
            uid = pod_of(cluster, "panel")["metadata"]["uid"]
            for version in range(1, reloads + 1):
                dev.save(f"VERSION = {version - 1}\n", f"VERSION = {version}\n", "main.py")
                dev.until(f"version {version} runs")
            works(reloads)
            assert pod_of(cluster, "panel")["metadata"]["uid"] == uid
            cluster.cli("board", "tiny", "press", "Right", "Right")
            dev.until("saved 22")
        for _ in range(cuts):
            board.stop(signal.SIGKILL)
            board = cardputer.boot(cluster, "tiny", "--hardware", "cardputer", keeps=True)
            works(reloads)
            cluster.cli("board", "tiny", "wait", "text", "limit: 22 C")
            assert int(cardputer.facts(cluster, "tiny", "HEAP")["leastFreeBytes"]) >= 8 << 10


@pytest.mark.parametrize("limit", ["", "memory: 60Ki"])
def test_a_relay_and_a_program_share_a_cardputer(own_cluster, tmp_path, limit):
    files = {
        "main.py": "from kube32 import route, state\nroute('/')(lambda request: {'saved': state.load(7)})",
        "relay.py": SAVING_RELAY,
        "devices.yaml": f"devices: {{pump: {{driver: relay.py, pins: {{pin: 1}}, {limit}}}}}",
    }
    own_cluster.control_plane()
    cardputer.provision(own_cluster, "tiny")
    cardputer.boot(own_cluster, "tiny", "--hardware", "cardputer", keeps=True)
    own_cluster.cli("deploy", write(tmp_path / "well", files), "--node", "tiny", "--memory", "60Ki")
    for value, level in (("on", 1), ("off", 0)):
        own_cluster.cli("devices", "set", "pump", value)
        own_cluster.cli("board", "tiny", "wait", "pin", f"1={level}")
    assert ask(own_cluster, "well") == {"saved": 7}
    assert int(cardputer.facts(own_cluster, "tiny", "HEAP")["leastFreeBytes"]) >= 8 << 10


@pytest.mark.tier("nightly")
def test_full_flash_is_refused_and_the_pods_are_still_saved(tmp_path):
    with closing(Devkit(tmp_path)) as devkit:
        board = devkit.boot(program=devkit_program())
        # With two such modules, the runtime just exceeds the limit.
        padding = ((768 << 10) - 3 * len(runtime.runtime().data)) // 2 + 1000
        for name in ("one", "two"):
            (tmp_path / f"{name}.wasm").write_bytes(older_runtime(name.encode().ljust(padding)))
            devkit.cli("push", str(tmp_path / f"{name}.wasm"))
        folder = write(tmp_path / "tasks", {"main.py": TASKS})
        assert "flash has no space for the Python runtime" in devkit.cli("deploy", folder, code=1)
        assert not devkit.get("deployments")["items"]
        devkit.kubectl("delete", "module", "two")
        names = ("a", "b", "c")
        for name in names:
            devkit.cli("deploy", folder, "--name", name)
        board.stop()
        devkit.boot(program=devkit_program())
        assert [ask(devkit, name)["restores"] for name in names] == [1, 1, 1]
