"""Kube32's branches for macOS, run on Linux. This shows nothing about APFS, kqueue or serial drivers."""

import re
from pathlib import Path

from tests.portability import journey
from tests.portability.users import User


def test_a_cluster_keeps_and_migrates_files(tmp_path):
    import resource  # not at the top, because Windows collects this folder too

    user, syncs = User(tmp_path), tmp_path / "syncs"
    user.environment |= {"PYTHONPATH": str(Path(__file__).with_name("as_macos")), "FULL_SYNCS": str(syncs)}
    try:
        api, _ = journey.up(user, "desk", "--nodes", "2")
        folder = user.home / ".kube32/desk"
        assert api.get("/version")["platform"].startswith("darwin/")
        soft, hard = resource.prlimit(int((folder / "lock").read_text()), resource.RLIMIT_NOFILE)
        assert soft == min(10240, hard)
        journey.migrate_files(user, api, "desk", "desk-2")
        assert list(folder.glob("node/pods/*/volumes/%61ux/12%3a30.log"))
        for synced in (r"/journal\.img$", r"/pki/\.ca\.pem\.", r"/pki$", r"/kept/\.%63on\.k32s\."):
            assert re.search(synced, syncs.read_text(), re.MULTILINE), synced
        refusal = user.types("kube32-sim", "up", "other", "--board", "cardputer", code=2)
        assert "needs Linux" in refusal and refusal.count("\n") == 1
        assert "/dev/cu.usbmodem" in user.types("kube32-build", "monitor", "--help")
    finally:
        user.removes_clusters()
