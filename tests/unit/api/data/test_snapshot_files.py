"""Snapshots on disk: they outlive the control plane, go with their Checkpoint, and are checked when they are read."""

import asyncio
import errno
import os
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any, Self

import pytest

from kube32.api.cluster import Cluster
from kube32.api.data.snapshot_files import SnapshotFiles
from kube32.api.identity.credentials import Credentials
from kube32.api.server import ApiServer
from kube32.client.api import ApiClient, ApiError
from kube32.contract import LIMITS, Limits, resource_of
from kube32.formats.k32s import Snapshot, encode
from kube32.sim.inprocess import InProcessTransport
from kube32.store import Store

pytestmark = pytest.mark.tier("medium")


CKPT = resource_of("Checkpoint")


def snapshot(image: int = 1, size: int = 65536) -> bytes:
    return encode(Snapshot(bytes([image]) * 32, size, 1, 7, 0, b"m" * size, [], [], [], []))


class Life:
    """One life of a control plane. The store is the same object in the next: as if its journal had been read."""

    def __init__(self, folder: Path, store: Store, limits: Limits = LIMITS) -> None:
        credentials = Credentials.create(folder, limits, advertise=[])
        self.cluster = Cluster.open(store, credentials, folder, limits, snapshot_dir=folder / "snapshots")
        self.server = ApiServer(self.cluster)
        self.client = ApiClient(
            InProcessTransport(self.server, credentials.admin_token, asyncio.get_running_loop())
        )

    async def __aenter__(self) -> Self:
        await self.server.start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.server.close()

    async def save(self, name: str, data: bytes, action: str = "Save", pieces: int = 1) -> None:
        """A Checkpoint with data, which come in so many pieces."""
        if self.cluster.store.get(CKPT.object_key("default", name)) is None:
            meta = {"name": name, "namespace": "default"}
            body = {"apiVersion": CKPT.api_version, "kind": "Checkpoint", "metadata": meta}
            await self.client.create("Checkpoint", {**body, "spec": {"podName": "echo", "action": action}})

        async def sent() -> AsyncIterator[bytes]:
            for number in range(pieces):
                yield data[len(data) * number // pieces : len(data) * (number + 1) // pieces]

        await self._data("PUT", name, body=sent(), headers={"Content-Length": str(len(data))})

    async def load(self, name: str) -> bytes:
        """Its data."""
        return await self._data("GET", name)

    async def _data(self, method: str, name: str, **options: Any) -> bytes:
        path = CKPT.object_path("default", name, "data")
        response = await self.client.raw(method, path, **options)
        async with response:
            await self.client.check(response)
            return await response.read()

    def status(self, name: str) -> dict[str, Any]:
        """The Checkpoint's status."""
        entry = self.cluster.store.get(CKPT.object_key("default", name))
        assert entry is not None
        return dict(entry.obj["status"])


def files(folder: Path) -> list[Path]:
    return sorted((folder / "snapshots").rglob("*.*"))


async def test_snapshots_outlive_the_control_plane_and_go_with_their_checkpoint(tmp_path: Path) -> None:
    store = Store(LIMITS)
    async with Life(tmp_path, store) as first:
        await first.save("one", snapshot(1))
        await first.save("two", snapshot(2))
    assert {path.stat().st_mode & 0o777 for path in files(tmp_path)} == {0o600}
    async with Life(tmp_path, store) as second:
        assert await second.load("one") == snapshot(1)
        assert "dataGone" not in second.status("one")
        await second.client.delete("Checkpoint", "one", "default")
        assert len(files(tmp_path)) == 1
    async with Life(tmp_path, store) as third:
        assert await third.load("two") == snapshot(2)


async def test_a_status_that_a_power_cut_took_is_made_again_from_the_file(tmp_path: Path) -> None:
    store = Store(LIMITS)
    async with Life(tmp_path, store) as first:
        await first.save("one", snapshot())
        wanted = first.status("one")
    store.update(CKPT.object_key("default", "one"), lambda c: {**c, "status": {"phase": "Pending"}})
    async with Life(tmp_path, store) as second:
        assert second.status("one") == wanted


async def test_new_data_take_the_place_of_the_old(tmp_path: Path) -> None:
    store = Store(LIMITS)
    async with Life(tmp_path, store) as life:
        for image in (1, 2, 2):
            await life.save("one", snapshot(image))
            assert await life.load("one") == snapshot(image)
            assert len(files(tmp_path)) == 1
        with pytest.raises(ApiError, match="trailer"):
            await life.save("one", snapshot(3)[:-1] + b"x")
    async with Life(tmp_path, store) as life:
        assert await life.load("one") == snapshot(2)


@pytest.mark.parametrize(
    "damage",
    [lambda data: data[:-1], lambda data: b"x" + data[1:], lambda data: b""],
    ids=["cut", "bits", "empty"],
)
async def test_a_damaged_file_is_told_and_never_given_out(tmp_path: Path, damage: Any) -> None:
    async with Life(tmp_path, Store(LIMITS)) as life:
        await life.save("one", snapshot())
        (file,) = files(tmp_path)
        file.write_bytes(damage(file.read_bytes()))
        with pytest.raises(ApiError) as refused:
            await life.load("one")
        assert refused.value.code == 404
        assert life.status("one")["dataGone"] == "the snapshot file is damaged"
        assert not file.exists()


async def test_a_file_that_cannot_be_read_now_is_kept_for_later(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As when the control plane has too many connections."""
    number = errno.EMFILE

    def fail(*_: object, **__: object) -> None:
        raise OSError(number, os.strerror(number))

    store = Store(LIMITS)
    async with Life(tmp_path, store) as life:
        await life.save("one", snapshot())
        with monkeypatch.context() as patch:
            patch.setattr(Path, "read_bytes", fail)
            with pytest.raises(ApiError, match=os.strerror(number)) as refused:
                await life.load("one")
        assert refused.value.code == 503 and refused.value.retry_after_s
        assert await life.load("one") == snapshot()
    with monkeypatch.context() as patch:
        patch.setattr("kube32.api.data.snapshot_pool.read_facts", fail)
        async with Life(tmp_path, store):
            assert len(files(tmp_path)) == 1
    async with Life(tmp_path, store) as life:
        assert await life.load("one") == snapshot()


async def test_a_full_disk_is_said_and_nothing_is_left(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with Life(tmp_path, Store(LIMITS)) as life:
        await life.save("one", snapshot(1))

        def full(*_: object) -> None:
            raise OSError(errno.ENOSPC, "No space left on device")

        with monkeypatch.context() as patch:
            patch.setattr("os.fsync", full)
            with pytest.raises(ApiError, match="could not be written to disk: No space left") as refused:
                await life.save("one", snapshot(2))
        assert refused.value.code == 507
        assert await life.load("one") == snapshot(1) and len(files(tmp_path)) == 1


async def test_a_pod_moves_though_the_disk_is_full(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its source has a copy. If the move failed, a drain would delete the pod with its state."""

    def full(*_: object) -> None:
        raise OSError(errno.ENOSPC, "No space left on device")

    async with Life(tmp_path, Store(LIMITS)) as life:
        with monkeypatch.context() as patch:
            patch.setattr("os.fsync", full)
            await life.save("one", snapshot(), "Move")
        assert await life.load("one") == snapshot() and not files(tmp_path)
        await life.save("one", snapshot())
        assert await life.load("one") == snapshot() and len(files(tmp_path)) == 1


async def test_the_oldest_go_when_the_directory_has_its_size(tmp_path: Path) -> None:
    async with Life(tmp_path, Store(LIMITS), LIMITS.replace(snapshot_pool_bytes=150_000)) as life:
        for name in ("one", "two", "three"):
            await life.save(name, snapshot())
        assert len(files(tmp_path)) == 2 and life.status("one")["dataGone"]


async def test_a_snapshot_that_breaks_off_has_not_taken_the_place_of_another(tmp_path: Path) -> None:
    """A pod's latest checkpoint is needed just when its node dies while it sends the next one."""
    size = len(snapshot())
    async with Life(tmp_path, Store(LIMITS), LIMITS.replace(snapshot_pool_bytes=size + 1000)) as life:
        await life.save("older", snapshot(1))
        with pytest.raises(ApiError):
            await life.save("newer", snapshot(2)[:-1] + b"?", pieces=2)
        assert await life.load("older") == snapshot(1) and "dataGone" not in life.status("older")
        await life.save("newer", snapshot(2))
        assert await life.load("newer") == snapshot(2) and "dataGone" in life.status("older")
        assert len(files(tmp_path)) == 1


async def test_clusters_that_share_a_directory_leave_each_others_files(tmp_path: Path) -> None:
    mine, other = SnapshotFiles(tmp_path, "mine"), SnapshotFiles(tmp_path, "other")
    for found in (mine, other):
        found.open()
    (tmp_path / "other" / "uid.k32s").write_bytes(b"x")
    assert list(mine.found()) == [] and len(list(other.found())) == 1
