"""A crash that a board has stored becomes one Event."""

from tests.e2e.support.devkit import k32node

CRASH = "LoadProhibited; build ab01020304050607; backtrace 0x42000002 0x42000001"


def test_a_stored_crash_is_reported_by_one_boot_only(own_cluster):
    own_cluster.control_plane()
    arguments = ["--worker", "--kubeconfig", str(own_cluster.kubeconfig.with_name("worker.kubeconfig"))]
    settings = own_cluster.folder / "card/settings"
    settings.mkdir(parents=True)
    (settings / "crash").write_text(CRASH)
    (settings / "crash_is_new").write_text("true")
    for _ in range(2):
        board = own_cluster.start("card", *arguments, program=k32node(), keeps=True)
        own_cluster.until("the crash is reported", lambda: not (settings / "crash_is_new").exists())
        board.stop()
        listed = own_cluster.kubectl("get", "events", "--field-selector=reason=FirmwareCrashed")
        assert listed.count(CRASH) == 1 and "node/card" in listed
    assert (settings / "crash").read_text() == CRASH
