"""The files that a program stored with a release keep their names through an update, a new runtime and a rollback."""

import json
from contextlib import closing

import pytest

from tests.conftest import SimCluster, own_port
from tests.e2e.python.cluster import write
from tests.support.releases import release
from tests.unit.python import file_operations

pytestmark = [pytest.mark.tier("nightly"), pytest.mark.both_control_planes, pytest.mark.timeout(3600)]
PREVIOUS = "fd5d9d42"
PROXY = "/api/v1/namespaces/default/services/files/proxy/"


@pytest.mark.parametrize("commit", ["1ae0a7d3", "cd77f52a", PREVIOUS])
def test_files_and_folders_survive_an_update_and_a_rollback(tmp_path, control_plane_kind, commit):
    is_board = control_plane_kind == "firmware"
    old = release(commit, with_firmware=is_board)
    folder = write(tmp_path / "files", {"main.py": file_operations.SERVER, "devices.yaml": "storage: true"})
    options = ["--hardware", "devkit", "--listen", f"127.0.0.1:{own_port()}", "--no-ingress"]
    options += ["--enable-flash"] * is_board
    with closing(SimCluster(tmp_path, control_plane_kind=control_plane_kind)) as cluster:

        def start_release():
            program = old.k32node if is_board else old.sim
            cluster.start("control", *options, *["--control-plane"] * is_board, keeps=True, program=program)

        def run(*batch):
            def attempt():
                status, _, body = cluster.http("POST", PROXY, json.dumps(batch).encode())
                return status == 200 and json.loads(body)

            return cluster.until("the program responds", attempt)

        start_release()
        cluster.run(str(old.cli), "deploy", folder)
        saves = [("save", name, "w", 1, 900) for name in ("logs/a", "logs/old/b", "top")]
        *results, stored = run(*saves, ("mkdir", "empty"), ("tree",))
        assert results == [None] * 4 and set(stored) == {"logs", "top", "empty"}
        if commit != "1ae0a7d3":  # its nodes store folders, which outlive their files
            emptied = [("save", "empty/day/c", "w", 2, 7), ("remove", "empty/day/c")]
            *results, stored = run(*emptied, ("rename", "logs/old", "logs/older"), ("tree",))
            assert results == [None] * 3 and stored["empty"] == {"day": {}} and "b" in stored["logs"]["older"]

        assert cluster.processes["control"].stop() == 0
        cluster.start("control", *options, keeps=True)
        *results, found = run(("rename", "top", "logs/c"), ("rename", "logs/c", "top"), ("tree",))
        assert (results, found) == ([None, None], stored)
        cluster.cli("deploy", folder)
        assert run(("tree",)) == [stored]
        *results, changed = run(("rename", "logs/a", "new/a"), ("rename", "new", "newer"), ("tree",))
        assert results == [None, None] and changed["newer"] == {"a": stored["top"]}
        if commit != PREVIOUS:  # today's runtime needs a node in the version window
            return

        assert cluster.processes["control"].stop() == 0
        start_release()
        assert run(("tree",)) == [changed]
        assert run(("rename", "newer/a", "logs/a"), ("rmdir", "newer"), ("tree",)) == [None, None, stored]
