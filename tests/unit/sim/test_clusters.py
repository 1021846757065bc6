"""Which cluster a command means that names none, and what is said of one that runs already."""

import socket
from contextlib import ExitStack
from pathlib import Path

import pytest

from kube32.console.errors import UserError
from kube32.sim import background, lifecycle, startup
from kube32.sim.clusters import ClusterFolder, Record, changing, find_cluster
from kube32.sim.process import DataDirLock, used_data_dir


@pytest.fixture(autouse=True)
def clusters(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """desk and lab were made by `up`, try by kube32-sim alone; none runs."""
    monkeypatch.setenv("HOME", str(tmp_path))
    for name in ("desk", "lab", "try"):
        folder = ClusterFolder(name)
        folder.path.mkdir(parents=True)
        (folder.path / "lock").touch()
        if name != "try":
            folder.write(Record(1))


def test_the_only_cluster_that_a_command_can_mean_needs_no_name() -> None:
    with pytest.raises(UserError, match="specify a cluster: desk, lab, try"):
        find_cluster("", lambda one: one.runs)
    with DataDirLock(ClusterFolder("desk").path):
        assert find_cluster("", lambda one: one.runs).name == "desk"
        assert find_cluster("", lambda one: one.can_start).name == "lab"
        assert find_cluster("try", lambda one: one.runs).name == "try"
        with pytest.raises(UserError, match="specify a cluster"):
            find_cluster("")


def test_a_cluster_that_runs_already_is_not_advised_to_begin_elsewhere() -> None:
    path = ClusterFolder("desk").path
    with (
        DataDirLock(path),
        pytest.raises(UserError, match=r"desk is already running .*: kube32-sim stop desk$"),
        DataDirLock(path),
    ):
        pass


def test_an_address_that_another_program_takes_at_the_last_moment_is_replaced(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    tried: list[str] = []
    with ExitStack() as others:

        def start(cluster: ClusterFolder, record: Record, _: object) -> None:
            tried.append(record.ingress)
            if len(tried) == 1:
                host, _, port = record.ingress.rpartition(":")
                others.enter_context(socket.create_server((host, int(port))))
                raise UserError(f"--ingress {record.ingress}: address already in use")

        monkeypatch.setattr(background, "start", start)
        startup.start_cluster(
            ClusterFolder("desk"), Record(1, "127.0.0.1:16443", ingress="127.0.0.1:18080"), Path("config")
        )
    assert len(tried) == 2 and tried[0] != tried[1]


def test_a_folder_in_which_nothing_came_to_run_is_not_left_behind() -> None:
    new, known = ClusterFolder("new"), ClusterFolder("try")
    for cluster in (new, known):
        with pytest.raises(UserError, match="in use"), used_data_dir(cluster.path):
            (cluster.path / "pki").mkdir()
            raise UserError("127.0.0.1:6443 is in use")
    assert not new.path.exists() and (known.path / "pki").exists()
    with pytest.raises(UserError), used_data_dir(new.path):
        (new.path / "kubeconfig").touch()
        raise UserError("later")
    assert new.exists


def test_a_worker_is_not_called_a_cluster(capsys: pytest.CaptureFixture[str]) -> None:
    (ClusterFolder("lab").path / "node").mkdir()
    (ClusterFolder("lab").path / "node" / "credentials.json").touch()
    for name in ("lab", "desk"):
        with pytest.raises(SystemExit):
            lifecycle.stop([name])
    assert capsys.readouterr().out == "Worker lab was not running.\nCluster desk was not running.\n"


def test_a_home_that_cannot_be_written_is_not_called_an_option(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "file").touch()
    monkeypatch.setenv("HOME", str(tmp_path / "file"))
    expected = r"^/.*file/.kube32: .* stored here: make it writable, or set KUBE32_HOME$"
    with pytest.raises(UserError, match=expected), changing():
        pass
