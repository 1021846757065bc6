"""What kube32-cli says when the cluster does not answer."""

from pathlib import Path

import pytest
from kube32_build.device.ports import Port
from kube32_build.link.records import Record

from kube32.boards.linked import LOCK
from kube32.client.cluster import Cluster, Target, run_in_cluster
from kube32.client.kubeconfig import render_kubeconfig
from kube32.console.errors import UserError
from kube32.system import files


def complaint(tmp_path: Path, context: str) -> str:
    path = tmp_path / "config"
    path.write_text(render_kubeconfig("https://127.0.0.1:9", "", user="admin", token="x", context=context))

    async def ask(cluster: Cluster) -> int:
        await cluster.found("Pod", "hello")
        return 0

    with pytest.raises(UserError) as raised:
        run_in_cluster(Target(path, "", ""), ask)
    said = str(raised.value)
    assert said.count("https://127.0.0.1:9") == 1 and "is not responding: Connection refused" in said
    return said


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_HOME", str(tmp_path))
    (tmp_path / "desk").mkdir()


@pytest.mark.parametrize(
    ("context", "advice"),
    [("kube32-desk", "kube32-sim start desk"), ("work", ""), ("kube32-gone", "has no cluster gone")],
)
def test_a_stopped_cluster_of_this_computer_comes_with_the_command_that_starts_it(
    tmp_path: Path, context: str, advice: str
) -> None:
    said = complaint(tmp_path, context)
    assert advice in said
    assert ("kube32-sim start" in said) == ("kube32-sim start" in advice)


def test_a_linked_board_gets_the_remedy_for_its_link(tmp_path):
    record = Record(Port("/dev/ttyUSB7"), (8, 9, 10))
    record.save()
    stopped = complaint(tmp_path, "kube32-dk")
    assert "/dev/ttyUSB7" in stopped and stopped.endswith("run kube32-build link start")
    with (record.folder / LOCK).open("wb") as lock:
        files.lock(lock.fileno())
        unplugged = complaint(tmp_path, "kube32-dk")
    assert "plug in its board (/dev/ttyUSB7)" in unplugged
    assert "kube32-sim" not in stopped + unplugged
