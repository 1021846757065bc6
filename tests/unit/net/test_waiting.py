"""Requests that wait for a pod: one asks for all, and nobody waits for ever or is forgotten."""

import asyncio
from collections.abc import Callable

import pytest

from kube32.contract import LIMITS
from kube32.net.waiting import RoomFull, Try, WaitingRoom

QUICK = LIMITS.replace(proxy_hold_ms=60_000, proxy_hold_retry_ms=1)


class Pod:
    """Refuses until it is `open`, and then too while it has `room` others."""

    def __init__(self, room: int = 1000) -> None:
        self.open = False
        self.room = room
        self.asked = 0
        self.inside = 0

    async def __call__(self, held: bool) -> Try[str]:
        self.asked += 1
        if not self.open or self.inside >= self.room:
            await asyncio.sleep(0)
            return Try(soon=True)
        self.inside += 1
        await asyncio.sleep(0.001)
        self.inside -= 1
        return Try("yes")


async def until(condition: Callable[[], bool]) -> None:
    while not condition():  # noqa: ASYNC110
        await asyncio.sleep(0)


async def waiting(room: WaitingRoom, pod: Pod, count: int) -> list[asyncio.Task[Try[str]]]:
    """Requests that wait for a pod."""
    tasks = [asyncio.create_task(room.ask("web", 1, pod, QUICK))]
    await until(lambda: room.waiting == 1)
    tasks += [asyncio.create_task(room.ask("web", 1, pod, QUICK)) for _ in range(count - 1)]
    await until(lambda: room.waiting == count)
    return tasks


async def test_one_asks_for_all_and_all_are_answered() -> None:
    room, pod = WaitingRoom(), Pod()
    tasks = await waiting(room, pod, 200)
    await until(lambda: pod.asked >= 5)
    assert pod.asked < 20
    pod.open = True
    assert {found.answer for found in await asyncio.gather(*tasks)} == {"yes"}
    assert (room.waiting, room.total) == (0, 200) and pod.asked < 220


async def test_a_pod_that_runs_again_is_not_flooded() -> None:
    room, pod = WaitingRoom(), Pod(room=4)
    tasks = await waiting(room, pod, 200)
    pod.open = True
    # Who comes now meets the others' rush, and waits for it.
    late = asyncio.create_task(room.ask("web", 1, pod, QUICK))
    assert {found.answer for found in await asyncio.gather(*tasks, late)} == {"yes"}
    assert pod.asked < 3 * 200


async def test_when_the_one_who_asks_goes_away_another_one_asks() -> None:
    room, pod = WaitingRoom(), Pod()
    tasks = await waiting(room, pod, 5)
    for task in tasks[:4]:
        await until(lambda seen=pod.asked: pod.asked > seen)  # type: ignore[misc]
        task.cancel()
    pod.open = True
    assert (await tasks[4]).answer == "yes"


async def test_a_slow_answer_holds_up_nobody() -> None:
    room, pod, slow = WaitingRoom(), Pod(), asyncio.Event()

    async def answers_late(held: bool) -> Try[str]:
        if not pod.open:
            return Try(soon=True)
        await slow.wait()
        return Try("late")

    late = asyncio.create_task(room.ask("web", 1, answers_late, QUICK))
    await until(lambda: room.waiting == 1)
    others = [asyncio.create_task(room.ask("web", 1, pod, QUICK)) for _ in range(20)]
    pod.open = True
    assert {found.answer for found in await asyncio.gather(*others)} == {"yes"}
    slow.set()
    assert (await late).answer == "late"


async def test_the_wait_ends_for_each_and_at_once_when_there_is_no_hope() -> None:
    room, pod = WaitingRoom(), Pod()
    short = QUICK.replace(proxy_hold_ms=20)
    found = await asyncio.gather(*(room.ask("web", 1, pod, short) for _ in range(5)))
    assert found == [Try(soon=True)] * 5
    waits: Try[str] = Try(soon=True)
    tries = iter([waits])

    async def gone(held: bool) -> Try[str]:
        return next(tries, Try())

    assert await asyncio.gather(*(room.ask("web", 1, gone, QUICK) for _ in range(5))) == [Try()] * 5
    assert room.waiting == 0


async def test_only_so_many_wait_for_the_same_pods() -> None:
    room, pod = WaitingRoom(), Pod()
    few = QUICK.replace(proxy_held_requests=2, proxy_held_bytes=10)
    tasks = [asyncio.create_task(room.ask("web", 5, pod, few)) for _ in range(2)]
    await until(lambda: room.waiting == 2)
    with pytest.raises(RoomFull):
        await room.ask("web", 0, pod, few)
    with pytest.raises(RoomFull):
        await room.ask("api", 11, pod, few)
    pod.open = True
    assert [found.answer for found in await asyncio.gather(*tasks)] == ["yes", "yes"]


@pytest.mark.parametrize(
    ("bound", "size"), [({"proxy_held_requests_in_all": 6}, 0), ({"proxy_held_bytes_in_all": 60}, 10)]
)
async def test_only_so_many_wait_whatever_pods_they_want(bound: dict[str, int], size: int) -> None:
    """Many Services whose pods move at once do not take the server's memory and connections."""
    room, pod = WaitingRoom(), Pod()
    few = QUICK.replace(proxy_held_requests=2, **bound)
    tasks = [asyncio.create_task(room.ask(f"web-{n // 2}", size, pod, few)) for n in range(6)]
    await until(lambda: room.waiting == 6)
    with pytest.raises(RoomFull) as full:
        await room.ask("api", size, pod, few)
    assert full.value.in_all
    tasks[0].cancel()
    await until(lambda: room.waiting == 5)
    late = asyncio.create_task(room.ask("api", size, pod, few))
    await until(lambda: room.waiting == 6)
    pod.open = True
    assert {found.answer for found in await asyncio.gather(*tasks[1:], late)} == {"yes"}
    assert room.waiting == 0
