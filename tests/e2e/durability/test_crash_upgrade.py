"""The crash record of a board with 0.6.0 survives its update, and gives one Event.

releases/1ae0a7d3-crash.tar.xz has the board's storage twice. In `reported`, that commit's firmware has created the
Event for CRASH. In `unreported`, the crash came after its last start. Never regenerate it.
"""

import pytest

from tests.e2e.durability.stored import unpack
from tests.e2e.support.console import command

# Only a chip writes a record. This is its format in 0.6.0, so never update it.
CRASH = "LoadProhibited; build ab01020304050607; backtrace 0x42000002 0x42000001"


@pytest.mark.parametrize(("state", "new_events"), [("reported", []), ("unreported", [(True, 1)])])
def test_a_crash_record_survives_an_update(own_cluster, state, new_events):
    unpack("1ae0a7d3-crash", own_cluster.folder, state)
    own_cluster.control_plane()
    board = own_cluster.board("card", "--console", str(own_cluster.folder / "console"), keeps=True)
    is_new = own_cluster.folder / "card/settings/crash_is_new"
    own_cluster.until("the crash is reported", lambda: not is_new.exists())
    assert any("lastCrash" in line and CRASH in line for line in command(own_cluster, "K32_CMD:STATUS"))
    board.stop()
    events = own_cluster.get("events", "--field-selector=reason=FirmwareCrashed")["items"]
    assert [(CRASH in event["message"], event.get("count", 1)) for event in events] == new_events
