"""What a live migration does while its guest is paused."""

import errno
import json
import os
import tempfile
from pathlib import Path

import pytest
from tests.conftest import own_port
from tests.unit.controllers.peers import eventually
from tests.unit.kairon.live import LiveWorld

from kairon.peer import server
from kairon.peer.adapter import Adapter
from kairon.peer.client import Peer
from kairon.peer.journal import Journal, Session
from kairon.runtime.fake import FakeGuest

pytestmark = pytest.mark.tier("medium")


SESSION = Session(id="kmm-1", namespace="n", machine="m", sourceNode="a", targetNode="b", phase="Prepared")
COMMITTING = {"phase": "Committing", "mayHaveRun": True}


@pytest.fixture
def steps(monkeypatch):
    """The syncs and requests of this process, in order."""
    found = []

    def record(owner, name):
        real = getattr(owner, name)

        def recorded(*arguments, **options):
            found.append(f"{owner.__name__}.{name}")
            return real(*arguments, **options)

        monkeypatch.setattr(owner, name, recorded)

    for owner, names in {os: "fsync fdatasync", Peer: "diagnosis commit", Adapter: "arrival commit"}.items():
        for name in names.split():
            record(owner, name)
    return found


async def test_the_commit_takes_two_requests_and_two_flushes(world, clock, steps, monkeypatch):
    clock.network_s = 0.02
    monkeypatch.setattr(server, "_FRESH_S", 60)
    become = FakeGuest.become

    def recorded(guest, status):
        steps.append(status)
        become(guest, status)

    with tempfile.TemporaryDirectory(prefix="kairon-") as folder:
        live = await LiveWorld.make(world, Path(folder), own_port())
        try:
            steps.clear()
            monkeypatch.setattr(FakeGuest, "become", recorded)
            live.a.fake.faults.ask("transfer stalls", 1)
            await world.migrate("web", "move", strategy="live")
            await eventually(lambda: "Adapter.arrival" in steps)
            live.a.fake.faults.ask("transfer stalls", 0)
            await world.reach("move", "Succeeded")
        finally:
            await live.close()
    paused = steps[steps.index("paused") : steps.index("running")]
    costs = [step for step in paused if step != "paused"]
    assert costs == ["os.fdatasync", "Peer.commit", "os.fdatasync", "Adapter.commit"]


def test_a_new_phase_changes_only_the_first_sector(tmp_path):
    journal, path = Journal(tmp_path, Session), tmp_path / "kmm-1.json"
    journal.put(SESSION)
    before, inode = path.read_bytes(), path.stat().st_ino
    journal.put(SESSION.model_copy(update=COMMITTING))
    assert (path.stat().st_ino, len(path.read_bytes())) == (inode, len(before))
    assert path.read_bytes()[128:] == before[128:]
    assert json.loads(path.read_bytes()) == journal.get("kmm-1").model_dump()
    assert Journal(tmp_path, Session).get("kmm-1").mayHaveRun


@pytest.mark.parametrize("cause", ["older file", "other field", "deleted", "failed flush"])
def test_otherwise_the_file_is_replaced(tmp_path, monkeypatch, cause):
    def fail(descriptor):
        raise OSError(errno.ENOSPC, "No space left on device")

    path = tmp_path / "kmm-1.json"
    path.write_text(SESSION.model_dump_json(indent=2))
    journal = Journal(tmp_path, Session)
    if cause != "older file":
        journal.put(SESSION)
    changed = SESSION.model_copy(update=COMMITTING | ({"machine": "x"} if cause == "other field" else {}))
    with path.open() as former:
        if cause == "deleted":
            path.unlink()
        if cause == "failed flush":
            monkeypatch.setattr(os, "fdatasync", fail)
        journal.put(changed)
        assert not os.path.samestat(os.fstat(former.fileno()), path.stat())
    assert Journal(tmp_path, Session).all() == journal.all()
    assert journal.get("kmm-1").phase == "Committing"
