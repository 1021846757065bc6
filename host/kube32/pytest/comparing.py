"""Compares the pin histories of a case's runs on the simulator and the firmware, which may be in two processes."""

import uuid
from pathlib import Path

import orjson
import pytest
from filelock import FileLock

from kube32.testing.history.comparison import first_difference
from kube32.testing.history.pins import Change, Pin, PinHistory
from kube32.testing.history.spool import Spool
from kube32.testing.run import SIDES

_THIS_PROCESS = uuid.uuid4().hex


def differences(config: pytest.Config, folder: Path, side: str, history: PinHistory) -> list[str] | None:
    """The run that ends first leaves its history in the case's folder, and gets None."""
    run_id = getattr(config, "workerinput", {}).get("testrunuid", _THIS_PROCESS)
    file = folder / "uncompared.json"
    folder.mkdir(parents=True, exist_ok=True)
    with FileLock(folder / ".lock"):
        left = orjson.loads(file.read_bytes()) if file.exists() else {}
        if left.get("run") != run_id or left["side"] == side:
            rows = [[*pin, [change[:2] for change in changes]] for pin, changes in history.changes.items()]
            file.write_bytes(orjson.dumps({"run": run_id, "side": side, "end": history.end_ms, "pins": rows}))
            return None
        file.unlink()
    other = history.emptied()
    other.end_ms = left["end"]
    for board, number, changes in left["pins"]:
        spool = other.changes[Pin(board, number)] = Spool()
        for at_ms, duty in changes:
            spool.append(Change(at_ms, duty))
    return first_difference(history, other) if side == SIDES[0] else first_difference(other, history)
