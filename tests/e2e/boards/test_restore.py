"""kube32-build restore through the emulated ROM loader, and kube32-sim up --restore. k32node is the firmware."""

from contextlib import closing

import pytest
from click.testing import CliRunner
from kube32_build.device.console import opened
from kube32_build.device.ports import Port
from kube32_build.main import app

from kube32.backup import archive, flash_files, images
from kube32.backup.model import Volume
from kube32.contract import NAMES, text
from tests import warm
from tests.conftest import BIN, node_program, own_port
from tests.e2e.support.credentials import PODS, Issuer
from tests.e2e.support.usb_board import UsbBoard
from tests.e2e.support.world import WITNESS
from tests.patience import PATIENCE_S
from tests.unit.backup.samples import add
from tests.unit.build.device import images as firmware

PARTITIONS = {"journal.img": slice(0x6A0000, 0x7A0000), "modules.img": slice(0x4A0000, 0x6A0000)}


class Devkit(UsbBoard):
    """Its k32node runs on the chip's partitions."""

    def __init__(self, folder, api_port):
        super().__init__(node_program(), folder, psram_mb=2)
        self._command_line += ["--listen", f"127.0.0.1:{api_port}", "--node-ip", "127.0.0.1", "--no-ingress"]
        self._store = folder / "kube32/store"
        self._store.mkdir(parents=True)
        built = firmware.write(folder / "firmware", app_bytes=6000)
        for line in (built / "flash_args").read_text().splitlines()[1:]:
            offset, data = int(line.split()[0], 16), (built / line.split()[1]).read_bytes()
            self.flash[offset : offset + len(data)] = data
        self.start()

    def start(self, *, download=False):
        self.power_off()
        for name, place in PARTITIONS.items():
            (self._store / name).write_bytes(self.flash[place])
        super().start(download=download)

    def power_off(self):
        ran = self._node is not None
        super().power_off()
        for name, place in PARTITIONS.items() if ran else ():
            self.flash[place] = (self._store / name).read_bytes()

    def close(self):
        self.power_off()
        for wire in self.wires:
            wire.cut()


def run(cluster, program, *words, code=0):
    environment = {**cluster.environment, "KUBECONFIG": str(cluster.folder / "config")}
    done = warm.run([str(BIN / program), *map(str, words)], environment, cluster.folder, None, 5 * PATIENCE_S)
    assert code is None or done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def requests(api):
    api.cluster.until("the pod answers", lambda: api.cluster.http("GET", f"{PODS}/witness/proxy/")[0] == 200)
    return api.seen("witness").requests


@pytest.fixture
def lost(own_cluster, monkeypatch):
    """A control plane board that has died after a backup. Its worker knows it only by its mDNS name."""
    monkeypatch.setenv("KUBE32_MDNS", f"127.0.0.1:{own_port()}")
    own_cluster.control_plane_kind = "firmware"
    api = Issuer(own_cluster, "--mdns", "control.local")
    *_, url, _, token = own_cluster.cli("node", "add", "tiny").split()
    assert url.startswith("http://control.local:")
    api.worker = ("tiny", "--join", url, "--token", token)
    own_cluster.board(*api.worker, keeps=True)
    api.deploy("witness", WITNESS.rstrip()[:-1] + f'(data (i32.const 20000) "{"x" * 9000}"))', "tiny")
    api.ready("witness")
    assert requests(api) == 2
    api.file = own_cluster.folder / "cluster.backup"
    own_cluster.cli("backup", "create", str(api.file))
    own_cluster.processes["control"].popen.kill()
    own_cluster.processes["control"].popen.wait()
    return api


def test_a_new_board_replaces_a_dead_one_also_after_a_power_cut(lost, monkeypatch):
    cluster = lost.cluster
    monkeypatch.chdir(cluster.folder)
    monkeypatch.setenv("KUBECONFIG", str(cluster.folder / "config"))
    with closing(Devkit(cluster.folder / "new", cluster.access[1])) as board:

        def restore(*options, file=lost.file, code=0):
            words = ("restore", str(file), "--port", board.port, "--wait", str(PATIENCE_S), *options)
            ended = CliRunner().invoke(app, words, catch_exceptions=False)
            assert ended.exit_code == code, ended.output
            return ended.output

        def state():
            with opened(Port(board.port)) as console:
                answer = console.ask("STATUS", 1)
            return answer.facts.get("state", "") if answer else ""

        cut = cluster.folder / "cut.backup"
        cut.write_bytes(lost.file.read_bytes()[:-1])
        assert "truncated" in restore(file=cut, code=2)
        assert "no such credential" in restore("--revoke", "node/nobody", code=2)
        assert board.blocks == 0 and not board.settings.joinpath("role").exists()

        assert "Switched kubectl to context kube32-control" in restore()
        assert requests(lost) == 4
        lost.moved("witness", "control")  # it reads the module from the restored partition
        lost.moved("witness", "tiny")
        assert "--replace restores over it" in restore(code=4)
        assert requests(lost) == 6

        # The power fails while the modules are written: the first part of the journal is there.
        whole, program = [], board._program
        board._program = lambda at, data: (program(at, data), whole.append(bytes(board.flash)))
        said = restore("--replace")
        assert (
            "replaced cluster's journal is in journal-f412fa010203.img" in said
            and "was migrated or replaced" in said
        )
        assert requests(lost) == 8
        board.power_off()
        partial = [flash for flash in whole if not images.has_cluster(flash[PARTITIONS["journal.img"]])]
        assert len(partial) == len(whole) - 1
        board.flash[:], board._program = partial[-1], program
        board.start()
        cluster.until("it refuses to serve", lambda: "ca.pem is damaged" in state())
        restore()
        assert requests(lost) == 10


def test_a_new_board_gets_the_files_in_its_storage_partition(lost, monkeypatch):
    cluster, volumes = lost.cluster, {"v": Volume({"settings.json": 2}, lambda _: b"{}")}
    monkeypatch.setenv("KUBECONFIG", str(cluster.folder / "config"))
    file = cluster.folder / "files.backup"
    with (
        archive.opened(str(lost.file)) as backup,
        file.open("wb") as output,
        archive.writing(output) as writer,
    ):
        bound = {"annotations": {NAMES.ann_selected_node: "control"}}
        add(backup, "PersistentVolumeClaim", "data", metadata=bound, spec={"volumeName": "v"})
        backup.volumes["control"] = volumes
        writer.finish(backup)
    with closing(Devkit(cluster.folder / "new", cluster.access[1])) as board:
        words = ("restore", str(file), "--port", board.port, "--wait", str(PATIENCE_S))
        ended = CliRunner().invoke(app, words, catch_exceptions=False)
        assert ended.exit_code == 0, ended.output
        assert board.flash[0x7A0000:0x800000] == flash_files.with_volumes(flash_files.BLANK, volumes)


@pytest.mark.parametrize("kind", [(), ("--control-plane", "devkit")], ids=["simulator", "firmware"])
def test_a_background_cluster_replaces_a_dead_board(lost, kind):
    cluster = lost.cluster
    cluster.processes["tiny"].stop()  # it forgets the address, and has to look the name up
    up = ("kube32-sim", "up", "--restore", lost.file, "--no-ingress", *kind)
    try:
        said = run(cluster, *up)
        assert f"Cluster control runs at https://127.0.0.1:{cluster.access[1]}" in said
        assert "these workers are not responding" in said
        cluster.board(*lost.worker, keeps=True)
        assert requests(lost) == 4
        run(cluster, "kube32-sim", "stop", "control")
        folder = cluster.folder / "home/.kube32/control"
        (folder / NAMES.restore_marker).touch()
        assert text.backup.incomplete(folder=folder) in run(cluster, "kube32-sim", "start", "control", code=2)
        if not kind:  # what follows is the same code for both
            run(cluster, *up)
            assert requests(lost) == 6
            assert "already running" in run(cluster, *up, "--replace", code=2)
    finally:
        run(cluster, "kube32-sim", "rm", "control", code=None)
