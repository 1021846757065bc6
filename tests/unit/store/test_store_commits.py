"""Writers in threads and in an event loop share commits: each is told what became of its own write."""

import asyncio
import threading
from collections.abc import Callable
from typing import Any

import pytest
from tests.unit.store.conftest import NEVER_S, World

from kube32.store import JournalFailed, Store
from kube32.store.flash import FlashError

CONFIG = "/registry/configmaps/default/"
FAILED = "accepts no more writes: the disk is gone"


def config(name: str) -> dict[str, Any]:
    return {"kind": "ConfigMap", "metadata": {"name": name}}


def break_flash(world: World) -> None:
    """No sync succeeds any more."""

    def sync() -> None:
        raise FlashError("the disk is gone")

    world.flash.sync = sync  # type: ignore[method-assign]


def in_another_thread(work: Callable[[], object]) -> None:
    """Runs `work` from its beginning to its end, which may be JournalFailed."""

    def run() -> None:
        try:
            work()
        except JournalFailed:
            ended.append("failed")
        else:
            ended.append("ok")

    ended: list[str] = []
    thread = threading.Thread(target=run)
    thread.start()
    thread.join()
    assert ended


WRITES: dict[str, Callable[[Store], object]] = {
    "put": lambda store: store.put(CONFIG + "mine", config("mine")),
    "update": lambda store: store.update(CONFIG + "there", lambda obj: obj | {"n": 1}),
    "delete": lambda store: store.delete(CONFIG + "there"),
}


@pytest.mark.parametrize("write", WRITES.values(), ids=WRITES)
def test_a_thread_whose_write_another_threads_commit_took_along_into_failure_is_told_so(
    world: World, monkeypatch: pytest.MonkeyPatch, write: Callable[[Store], object]
) -> None:
    """The other commit fails after this write was made and before it began to wait for its own."""
    store = world.store
    there = store.put(CONFIG + "there", config("there"))
    break_flash(world)
    settle, others = store._settle, [lambda: store.put(CONFIG + "other", config("other"))]

    def after_the_other(*args: Any) -> None:
        if others:
            in_another_thread(others.pop())
        settle(*args)

    monkeypatch.setattr(store, "_settle", after_the_other)
    with pytest.raises(JournalFailed, match=FAILED):
        write(store)
    assert store.scan(CONFIG)[0] == [there]


async def test_a_loops_write_that_a_threads_failed_commit_has_withdrawn_does_not_settle(world: World) -> None:
    break_flash(world)
    world.store.put(CONFIG + "mine", config("mine"))
    in_another_thread(lambda: world.store.put(CONFIG + "other", config("other")))
    assert world.store.get(CONFIG + "mine") is None
    with pytest.raises(JournalFailed, match=FAILED):
        await world.store.settle()
    await world.store.settle()  # nothing was written since


async def test_a_loops_write_that_failed_while_its_writer_did_something_else_does_not_settle(
    world: World,
) -> None:
    break_flash(world)
    # Created first, so that it waits before the commit begins: a task that wrote nothing is not told afterwards.
    other = asyncio.create_task(world.store.settle())
    world.store.put(CONFIG + "mine", config("mine"))
    with pytest.raises(JournalFailed, match=FAILED):
        await other
    with pytest.raises(JournalFailed, match=FAILED):
        await world.store.settle()


async def test_who_wrote_nothing_is_not_told_of_a_failure_that_is_over(world: World) -> None:
    """Requests that store nothing, such as those that go on to pods, are still answered."""
    break_flash(world)
    in_another_thread(lambda: world.store.put(CONFIG + "other", config("other")))
    await world.store.settle()


@pytest.mark.parametrize("fails", [False, True], ids=["and succeeds", "and fails"])
async def test_a_loops_writer_is_answered_when_a_threads_commit_overtakes_its_own(
    world: World, fails: bool
) -> None:
    """The thread's commit takes the write along after its writer began to wait, and before the loop's commit."""
    store = world.store
    if fails:
        break_flash(world)
    asyncio.get_running_loop().call_soon(
        in_another_thread, lambda: store.put(CONFIG + "other", config("other"))
    )
    mine = store.put(CONFIG + "mine", config("mine"))
    async with asyncio.timeout(NEVER_S):
        if fails:
            with pytest.raises(JournalFailed, match=FAILED):
                await store.settle()
        else:
            await store.settle()
            assert store.settled.get(CONFIG + "mine") is mine
