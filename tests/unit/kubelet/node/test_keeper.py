"""The state of pods outlives a stop of their node, once; whatever is wrong with it, the pod runs again."""

import errno
import io
import os
import stat
import threading
from pathlib import Path
from typing import Any

import pytest
from tests.patience import PATIENCE_S
from tests.unit.kubelet import tools
from tests.unit.kubelet.conftest import Bench, Node
from tests.wat import SERVES

from kube32.contract import LIMITS, Limits

TRAPS = f"""
(module {SERVES}
  (func (export "k32_restored") unreachable)
  (func (export "k32_handle") (param i32 i32) (call $status (i32.const 200))))
"""


LARGE = '(module (memory 16) (func (export "k32_tick") (param i32)))'


class SmallDisk:
    """What pods keep below a folder has so much room. The file of `large` fills it before others are written, and is
    given up after they were refused.
    """

    def __init__(self, folder: Path, size: int, large: str) -> None:
        self.large = large
        self.filled, self.refused = threading.Event(), threading.Event()
        self._folder, self._size = folder, size

    @property
    def room(self) -> int:
        """Bytes that are free."""
        return self._size - sum(file.stat().st_size for file in self._folder.glob("one/pods/*/kept/*"))


class File(io.FileIO):
    """A file on a SmallDisk."""

    def __init__(self, disk: SmallDisk, path: Path) -> None:
        super().__init__(path, "wb")
        self._disk, self._is_large = disk, disk.large in str(path)

    def write(self, data: Any) -> int:
        """As on a disk that may be full."""
        if not self._is_large:
            assert self._disk.filled.wait(PATIENCE_S)
        room = self._disk.room
        if len(data) <= room:
            return super().write(data)
        if self._is_large:
            super().write(data[:room])
            self._disk.filled.set()
            assert self._disk.refused.wait(PATIENCE_S)
        self._disk.refused.set()
        raise OSError(errno.ENOSPC, "No space left on device")


@pytest.fixture
def limits() -> Limits:
    """A kubelet that does not wait long for a control plane that will not answer."""
    return LIMITS.replace(rescue_wait_ms=2000)


async def save(node: Node) -> tuple[int, list[str]]:
    """What a process does with its nodes before it stops them."""
    await node.kubelet.keeper.freeze()
    return await node.kubelet.keeper.save()


def lost(bench: Bench) -> list[str]:
    return [event["message"] for event in bench.cluster.events("StateLost")]


async def test_a_saved_pod_goes_on_with_the_events_that_came_while_it_was_frozen(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("echo")
    assert (await node.ask("echo")).body == b"100"
    await node.kubelet.keeper.freeze()
    assert node.kubelet.registry.deliver("default", "news", b"x", "echo") == 1
    assert await node.kubelet.keeper.save() == (1, [])
    await bench.stop("one")

    node = await bench.node()
    assert (await node.ask("echo")).body == b"211"
    await bench.until_ready("echo")
    assert tools.status(bench.cluster.pod("echo"))["restartCount"] == 0
    await tools.until(lambda: bench.cluster.events("Restored"))
    await bench.stop("one")

    # Nobody has saved it this time, and what was saved before is used up.
    node = await bench.node()
    await tools.until(lambda: tools.status(bench.cluster.pod("echo"))["restartCount"] == 1)
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"100"
    await tools.until(lambda: lost(bench))
    assert lost(bench) == [
        "Container main restarted without state: node one stopped without saving its state"
    ]


async def test_a_state_that_cannot_be_read_at_first_is_not_given_up(
    bench: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As when many pods go on at once, and the process may not open so many files."""
    bench.limits = bench.limits.replace(pod_image_retry_ms=20)
    node = await bench.node()
    await bench.running("echo")
    assert (await node.ask("echo")).body == b"100"
    await save(node)
    await bench.stop("one")
    real, refused = Path.open, []

    def scarce(path: Path, *args: Any, **options: Any) -> Any:
        if path.suffix == ".k32s" and len(refused) < 3:
            refused.append(path)
            raise OSError(errno.EMFILE, "Too many open files")
        return real(path, *args, **options)

    monkeypatch.setattr(Path, "open", scarce)
    node = await bench.node()
    await tools.until(lambda: len(refused) == 3)
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"201"
    assert not lost(bench)


async def test_a_pod_that_does_not_fit_on_the_disk_takes_no_room_from_others(
    bench: Bench, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    node = await bench.node()
    large = await bench.running("large", LARGE)
    await bench.running("echo")
    disk = SmallDisk(tmp_path, 300_000, large["metadata"]["uid"])
    monkeypatch.setattr(
        "kube32.system.disk._create",
        lambda path: File(disk, path) if path.parent.name == "kept" else path.open("wb"),
    )
    saved, reasons = await save(node)
    assert (saved, reasons) == (
        1,
        [
            "cannot save pod default/large, container main, so it will restart without state: No space left on device"
        ],
    )


async def test_a_state_that_is_used_is_gone_for_good_before_the_pod_answers(
    bench: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After a power cut the pod would else go back to it, and repeat what its clients have seen."""
    node = await bench.node()
    await bench.running("echo")
    assert (await node.ask("echo")).body == b"100"
    await save(node)
    await bench.stop("one")
    real, on_disk, refused = os.fsync, {}, []

    def fsync(file: int) -> None:
        real(file)
        if stat.S_ISDIR(os.fstat(file).st_mode):
            on_disk[Path(f"/proc/self/fd/{file}").readlink().name] = os.listdir(file)

    remove = Path.unlink

    def scarce(path: Path, missing_ok: bool = False) -> None:
        if path.suffix == ".k32s" and len(refused) < 2:
            refused.append(path)
            raise PermissionError(errno.EACCES, "Permission denied")
        remove(path, missing_ok)

    monkeypatch.setattr(os, "fsync", fsync)
    monkeypatch.setattr(Path, "unlink", scarce)
    bench.limits = bench.limits.replace(pod_image_retry_ms=20)
    node = await bench.node()
    await tools.until(lambda: len(refused) == 2)
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"201"
    assert on_disk["kept"] == [] and not lost(bench)


async def test_a_damaged_state_is_told_and_the_pod_starts_afresh(bench: Bench, tmp_path: Path) -> None:
    node = await bench.node()
    await bench.running("echo")
    await save(node)
    await bench.stop("one")
    (kept,) = tmp_path.glob("one/pods/*/kept/main.k32s")
    kept.write_bytes(kept.read_bytes()[:-40])
    node = await bench.node()
    await tools.until(lambda: tools.status(bench.cluster.pod("echo"))["restartCount"] == 1)
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"100"
    await tools.until(lambda: lost(bench))
    assert "truncated" in lost(bench)[0] or "ends" in lost(bench)[0]


async def test_a_pod_that_traps_when_it_is_restored_starts_afresh(bench: Bench) -> None:
    node = await bench.node()
    await bench.running("moody", TRAPS)
    assert await save(node) == (1, [])
    await bench.stop("one")
    node = await bench.node()
    await tools.until(lambda: tools.status(bench.cluster.pod("moody"))["restartCount"] == 1)
    await bench.until_ready("moody")
    assert (await node.ask("moody")).status == 200
    assert "k32_restored" in lost(bench)[0]


async def test_a_pod_that_arrives_while_its_node_is_stopped_keeps_its_state(bench: Bench) -> None:
    one, two = await bench.node(), await bench.node("two")
    await bench.running("echo")
    assert (await one.ask("echo")).body == b"100"
    assert await save(two) == (0, [])
    bench.cluster.data["Checkpoint", "move-1"] = (await one.checkpoint("echo", "?leave=frozen")).body
    bench.cluster.replace_pod("echo", "two", **{"kube32.io/restore-from": "move-1"})

    def arrived() -> bool:
        worker = two.kubelet.registry.worker("default", "echo")
        return worker is not None and any(container.thread is not None for container in worker.containers)

    await tools.until(arrived)
    await tools.pause(0.2)
    await bench.stop("two")
    two = await bench.node("two")
    await tools.until(lambda: two.kubelet.registry.worker("default", "echo").containers[0].served)
    assert (await two.ask("echo")).body == b"201"


async def test_a_pod_whose_start_nobody_answers_any_more_is_saved_too(bench: Bench) -> None:
    """The control plane has noted the start, and then it was gone: nobody else keeps the state now."""
    bench.limits = bench.limits.replace(pod_freeze_timeout_ms=200)
    one, two = await bench.node(), await bench.node("two")
    await bench.running("echo")
    assert (await one.ask("echo")).body == b"100"
    bench.cluster.data["Checkpoint", "move-1"] = (await one.checkpoint("echo", "?leave=frozen")).body
    await tools.until(lambda: tools.condition(bench.cluster.pod("echo"), "Ready")["status"] == "False")
    left = bench.cluster.script("PATCH", "pods/echo/status", *["lost"] * 1000)
    bench.cluster.replace_pod("echo", "two", **{"kube32.io/restore-from": "move-1"})
    await tools.until(lambda: tools.status(bench.cluster.pod("echo")).get("containerID"))
    assert await save(two) == (1, [])
    await bench.stop("two")
    left.clear()
    bench.cluster.data.clear()
    two = await bench.node("two")
    await bench.until_ready("echo")
    assert (await two.ask("echo")).body == b"202"


async def test_a_lost_run_with_a_checkpoint_interval_waits_for_its_checkpoint(bench: Bench) -> None:
    """The control plane answers by a replacement. Without an answer the pod starts afresh, and says so."""
    node = await bench.node()
    await bench.running("echo", annotations={"kube32.io/checkpoint-interval": "10s"})
    assert (await node.ask("echo")).body == b"100"
    await bench.stop("one")
    node = await bench.node()
    await tools.until(
        lambda: (
            tools.status(bench.cluster.pod("echo"))["state"].get("waiting", {}).get("reason") == "Restoring"
        )
    )
    assert lost(bench) == []
    await tools.until(lambda: tools.status(bench.cluster.pod("echo"))["restartCount"] == 1)
    await bench.until_ready("echo")
    assert (await node.ask("echo")).body == b"100"
    assert len(lost(bench)) == 1
