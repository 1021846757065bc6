"""What a node lets others do to guests that come to it: only the source, and never against its own journal."""

import asyncio
import errno
import ssl
import tempfile
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
from tests.conftest import own_port

from kairon.kinds import certificates, files
from kairon.peer.adapter import AdapterFault
from kairon.peer.client import Peer, PeerRefused
from kairon.peer.journal import Journal, Session
from kairon.peer.server import PeerServer
from kairon.peer.tls import Identity

pytestmark = pytest.mark.tier("medium")


class Adapter:
    """A target's adapter, and what was asked of it."""

    def __init__(self) -> None:
        self.calls: list[str] = []
        self.status = "paused"
        self.committed = False

    async def prepare(self, session: dict[str, Any]) -> dict[str, Any]:
        self.calls.append("prepare")
        return {"transferSupported": True, "endpoint": "tcp:1", "backend": "qemu", "dataPlaneEncrypted": True}

    async def arrival(self, session: str, wait_ms: int = 0) -> dict[str, Any]:
        if self.status == "gone":
            raise AdapterFault(404, "gone")
        return {"status": self.status, "committed": self.committed, "sourceNode": "a", "runtimeID": "1"}

    async def commit(self, session: str) -> None:
        self.calls.append("commit")
        self.committed, self.status = True, "running"

    async def abort(self, session: str, force: bool = False) -> None:
        self.calls.append("abort")
        self.status = "gone"


class Target:
    """Node b, and peers with certificates of several nodes."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.adapter = folder, Adapter()
        self.port = own_port()
        self._authority = certificates.authority()
        self.peers: list[Peer] = []
        self.server = PeerServer("b", folder / "journal", self.adapter)  # type: ignore[arg-type]

    def identity(self, name: str, authority: certificates.Pair | None = None) -> Identity:
        """A node's certificate."""
        authority = authority or self._authority
        folder = self.folder / name
        certificates.write(certificates.node(name, ["127.0.0.1"], authority), authority[0], folder)
        return Identity(folder / "ca.crt", folder / "tls.crt", folder / "tls.key")

    def peer(self, name: str, target: str = "b", authority: certificates.Pair | None = None) -> Peer:
        """Node `name` as it asks this one."""
        self.peers.append(Peer(target, "127.0.0.1", self.port, self.identity(name, authority).client()))
        return self.peers[-1]

    async def serve(self, identity: Identity) -> asyncio.Task[None]:
        """Listens."""
        task = asyncio.create_task(self.server.run("127.0.0.1", self.port, identity))
        while not task.done():
            try:
                (await asyncio.open_connection("127.0.0.1", self.port))[1].close()
                break
            except OSError:
                await asyncio.sleep(0.01)
        return task


@pytest.fixture
async def target() -> AsyncIterator[Target]:
    """Node b, which serves."""
    with tempfile.TemporaryDirectory(prefix="kairon-") as folder:
        found = Target(Path(folder))
        task = await found.serve(found.identity("b"))
        try:
            yield found
        finally:
            for peer in found.peers:
                await peer.close()
            task.cancel()
            await asyncio.wait([task])


def session(**more: Any) -> Session:
    """A migration from a to b."""
    facts = {"id": "kmm-1", "namespace": "default", "machine": "web", "sourceNode": "a", "targetNode": "b"}
    return Session(**{**facts, **more})


async def test_a_password_is_never_journaled_and_one_from_an_earlier_release_is_removed(target):
    async def down(offered):
        assert offered["hardware"] == {"password": "s3cret"}
        raise ConnectionError("kairon-runtime is not responding")

    def stored():
        return "".join(path.read_text() for path in (target.folder / "journal").glob("*.json"))

    target.adapter.prepare = down
    with pytest.raises(ConnectionError):
        await target.server.prepare(session(hardware={"password": "s3cret"}))
    assert "kmm-1" in stored() and "s3cret" not in stored()
    target.server.journal.put(session(hardware={"password": "s3cret"}, phase="Aborted"))
    assert PeerServer("b", target.folder / "journal", target.adapter).journal.get("kmm-1").phase == "Aborted"
    assert "s3cret" not in stored()


async def test_a_node_can_be_asked_while_its_certificates_are_replaced(
    target: Target, monkeypatch: pytest.MonkeyPatch
) -> None:
    identity, renew, missed = target.identity("b"), Identity.renew, asyncio.Event()

    def noted(own: Identity, context: ssl.SSLContext) -> None:
        try:
            renew(own, context)
        except OSError:
            missed.set()
            raise

    monkeypatch.setattr(Identity, "renew", noted)
    monkeypatch.setattr("kairon.peer.server._RENEW_S", 0.01)
    target.port = own_port()
    server = await target.serve(identity)
    peer = target.peer("a")
    key = identity.key.read_bytes()
    identity.key.unlink()
    await asyncio.wait([server, asyncio.create_task(missed.wait())], return_when=asyncio.FIRST_COMPLETED)
    identity.key.write_bytes(key)
    assert (await peer.prepare(session()))["transferSupported"]
    server.cancel()
    await asyncio.wait([server])


async def test_a_guest_is_expected_once_and_committed_once(target: Target) -> None:
    a = target.peer("a")
    first, second = await a.prepare(session()), await a.prepare(session())
    assert first == second and first["phase"] == "Prepared" and first["endpoint"] == "tcp:1"
    await a.commit("kmm-1")
    await a.commit("kmm-1")
    assert target.adapter.calls == ["prepare", "commit"]
    with pytest.raises(
        PeerRefused, match="cannot abort migration kmm-1: its guest is already running on node b"
    ):
        await a.abort("kmm-1")
    assert await a.abort("kmm-1", force=True) is True


async def test_a_commit_needs_a_guest_that_has_come(target: Target) -> None:
    a = target.peer("a")
    await a.prepare(session())
    target.adapter.status = "receiving"
    with pytest.raises(
        PeerRefused, match="the target has not loaded the guest: its runtime status is receiving"
    ):
        await a.commit("kmm-1")
    assert await a.abort("kmm-1") is False
    with pytest.raises(PeerRefused, match="migration kmm-1: it is Aborted on the target"):
        await a.commit("kmm-1")


async def test_a_request_that_comes_after_its_own_end_is_refused(target: Target) -> None:
    a = target.peer("a")
    await a.abort("kmm-1")
    with pytest.raises(PeerRefused, match="already used by another migration"):
        await a.prepare(session())
    assert "prepare" not in target.adapter.calls


async def test_only_the_source_decides_about_its_guest(target: Target) -> None:
    await target.peer("a").prepare(session())
    with pytest.raises(PeerRefused, match="node c is not the source of migration kmm-1") as refused:
        await target.peer("c").abort("kmm-1")
    assert refused.value.status == 403
    with pytest.raises(PeerRefused, match="the request for node d reached node b"):
        await target.peer("a").prepare(session(id="kmm-2", targetNode="d"))


async def test_strangers_and_other_nodes_do_not_even_connect(target: Target) -> None:
    with pytest.raises(ConnectionError):
        await target.peer("a", authority=certificates.authority()).prepare(session())
    with pytest.raises(ConnectionError):
        await target.peer("a", target="c").prepare(session())


async def test_a_lost_journal_is_made_anew_from_what_runs(target: Target) -> None:
    target.adapter.committed, target.adapter.status = True, "running"
    await target.peer("a").commit("kmm-9")
    assert target.adapter.calls == []
    assert Journal(target.folder / "journal", Session).get("kmm-9").phase == "Committed"  # type: ignore[union-attr]


def test_a_torn_entry_is_left_alone_and_the_others_are_read(tmp_path: Path) -> None:
    journal = Journal(tmp_path, Session)
    journal.put(session())
    (tmp_path / "torn.json").write_text('{"id": "to')
    assert [entry.id for entry in Journal(tmp_path, Session).all()] == ["kmm-1"]
    assert (tmp_path / "kmm-1.json").stat().st_mode & 0o777 == 0o600


def test_a_full_disk_does_not_hold_up_a_migration_under_way(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    journal = Journal(tmp_path, Session)
    fields = {"namespace": "default", "machine": "web", "sourceNode": "a", "targetNode": "b"}
    session = Session(id="kmm-1", **fields)
    journal.put(session)
    reserve, write = tmp_path / ".reserve", files.write
    full = reserve.stat().st_size

    def write_if_there_is_room(path: Path, data: bytes) -> None:
        if reserve.stat().st_size == full:
            raise OSError(errno.ENOSPC, "No space left on device")
        write(path, data)

    monkeypatch.setattr(files, "write", write_if_there_is_room)
    with pytest.raises(OSError, match="No space left"):
        journal.put(Session(id="kmm-2", **fields))
    journal.put(session.model_copy(update={"phase": "Committing"}))
    assert Journal(tmp_path, Session).get("kmm-1").phase == "Committing"  # type: ignore[union-attr]
