"""Background tasks and the pauses between tries."""

import asyncio
import gc
import logging
import warnings

import pytest

from kube32.client.tasks import Backoff, Tasks

pytestmark = pytest.mark.tier("medium")


async def fail(what: str) -> None:
    raise RuntimeError(what)


async def test_a_task_that_fails_is_heard_of(caplog: pytest.LogCaptureFixture) -> None:
    tasks = Tasks()
    await asyncio.wait([tasks.spawn(fail, "no such luck", name="the errand")])
    await tasks.close()
    (record,) = caplog.records
    assert record.levelno == logging.ERROR and record.exc_info is not None
    assert "the errand" in record.getMessage() and "no such luck" in record.getMessage()


async def test_a_task_without_a_name_has_its_functions() -> None:
    tasks = Tasks()
    assert tasks.spawn(asyncio.sleep, 60).get_name() == "sleep"
    await tasks.close()


async def test_a_task_that_is_cancelled_before_it_began_leaves_no_warning(
    caplog: pytest.LogCaptureFixture,
) -> None:
    with warnings.catch_warnings(record=True) as told:
        warnings.simplefilter("always")
        tasks = Tasks()
        task = tasks.spawn(fail, "never")
        await tasks.close()
        gc.collect()
    assert task.cancelled() and not caplog.records and not told


async def test_close_waits_for_what_tasks_do_at_their_end_and_for_what_they_began() -> None:
    tasks, ended = Tasks(), []

    async def last_words(name: str) -> None:
        try:
            await asyncio.Event().wait()
        finally:
            if name == "first":
                tasks.spawn(last_words, "heir")
            await asyncio.sleep(0)
            ended.append(name)

    for name in ("first", "second"):
        tasks.spawn(last_words, name)
    await asyncio.sleep(0)
    await tasks.close()
    assert ended == ["second", "first", "heir"]


def test_pauses_double_up_to_the_longest_and_each_is_shortened_by_half_at_most() -> None:
    backoff = Backoff(1, 5)
    for longest in (1, 2, 4, 5, 5):
        assert longest / 2 <= backoff.pause_s() <= longest
    backoff.reset()
    assert backoff.pause_s() <= 1


def test_two_that_failed_together_do_not_return_together() -> None:
    assert Backoff(1, 5).pause_s() != Backoff(1, 5).pause_s()


def test_a_server_is_not_asked_again_before_the_time_that_it_named() -> None:
    assert 30.5 <= Backoff(1, 5).pause_s(least_s=30) <= 31
