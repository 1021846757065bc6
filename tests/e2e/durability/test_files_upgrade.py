"""The files that a program stored with a release keep their names through an update, a new runtime and a rollback.

releases/COMMIT-files.tar.xz has a folder for each control plane, from `files` in record_projects.py (0.6.0 to 0.9.0).
The nodes of 0.6.0 stored no folders, so its archive lacks the second batch of `fill`. Never regenerate them.
"""

from contextlib import closing

import pytest

from tests.conftest import SimCluster, own_port
from tests.e2e.durability.projects import fill, options_of, run
from tests.e2e.durability.stored import put_runtime_back, unpack
from tests.support.releases import latest

pytestmark = [pytest.mark.tier("nightly"), pytest.mark.both_control_planes, pytest.mark.timeout(3600)]


def check_old_runtime(cluster, stored):
    *results, found = run(cluster, ("rename", "top", "logs/c"), ("rename", "logs/c", "top"), ("tree",))
    assert (results, found) == ([None, None], stored)


def check_new_runtime(cluster, stored):
    """Returns the tree after some renames."""
    cluster.cli("deploy", str(cluster.folder / "files"))
    assert run(cluster, ("tree",)) == [stored]
    *results, changed = run(cluster, ("rename", "logs/a", "new/a"), ("rename", "new", "newer"), ("tree",))
    assert results == [None, None] and changed["newer"] == {"a": stored["top"]}
    return changed


@pytest.fixture
def cluster(tmp_path, control_plane_kind):
    with closing(SimCluster(tmp_path, control_plane_kind=control_plane_kind)) as found:
        yield found


@pytest.mark.parametrize("commit", ["1ae0a7d3", "cd77f52a", "fd5d9d42", "147d37c5"])
def test_files_and_folders_survive_an_update(cluster, commit):
    stored = unpack(f"{commit}-files", cluster.folder, cluster.control_plane_kind)["tree"]
    put_runtime_back(commit, cluster.folder)
    cluster.control_plane("control", *options_of(cluster), "--no-ingress", keeps=True)
    check_old_runtime(cluster, stored)
    check_new_runtime(cluster, stored)


def test_files_and_folders_survive_an_update_and_a_rollback(cluster):
    is_board = cluster.control_plane_kind == "firmware"
    old = latest(with_firmware=is_board)
    options = [*options_of(cluster), "--listen", f"127.0.0.1:{own_port()}", "--no-ingress"]

    def start_release():
        program = old.k32node if is_board else old.sim
        cluster.start("control", *options, *["--control-plane"] * is_board, keeps=True, program=program)

    start_release()
    stored = fill(cluster, old)
    assert cluster.processes["control"].stop() == 0
    cluster.start("control", *options, keeps=True)
    check_old_runtime(cluster, stored)
    changed = check_new_runtime(cluster, stored)

    assert cluster.processes["control"].stop() == 0
    start_release()
    assert run(cluster, ("tree",)) == [changed]
    undone = run(cluster, ("rename", "newer/a", "logs/a"), ("rmdir", "newer"), ("tree",))
    assert undone == [None, None, stored]
