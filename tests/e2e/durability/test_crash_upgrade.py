"""The crash record of a board with 0.6.0 survives its update, and gives one Event."""

import pytest

from tests.e2e.support.console import command
from tests.e2e.support.devkit import k32node
from tests.support.releases import release

pytestmark = [pytest.mark.tier("nightly"), pytest.mark.timeout(3600)]
# Only a chip writes a record. This is its format in 0.6.0, so never update it.
CRASH = "LoadProhibited; build ab01020304050607; backtrace 0x42000002 0x42000001"


@pytest.mark.parametrize("was_reported", [True, False])
def test_a_crash_record_survives_an_update(own_cluster, was_reported):
    old, new = release("1ae0a7d3").k32node, k32node()
    own_cluster.control_plane()
    arguments = ["--worker", "--kubeconfig", str(own_cluster.kubeconfig.with_name("worker.kubeconfig"))]
    arguments += ["--console", str(own_cluster.folder / "console")]
    settings = own_cluster.folder / "card/settings"

    def crash():
        settings.mkdir(parents=True, exist_ok=True)
        (settings / "crash").write_text(CRASH)
        (settings / "crash_is_new").write_text("true")

    def boot_and_check(program):
        board = own_cluster.start("card", *arguments, program=program, keeps=True)
        own_cluster.until("the crash is reported", lambda: not (settings / "crash_is_new").exists())
        assert any("lastCrash" in line and CRASH in line for line in command(own_cluster, "K32_CMD:STATUS"))
        board.stop()
        events = own_cluster.get("events", "--field-selector=reason=FirmwareCrashed")["items"]
        assert [(CRASH in event["message"], event.get("count", 1)) for event in events] == [(True, 1)]

    if was_reported:
        crash()
        boot_and_check(old)
    else:
        own_cluster.start("card", *arguments, program=old, keeps=True).stop()
        crash()
    boot_and_check(new)
