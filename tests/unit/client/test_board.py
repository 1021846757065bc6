"""Requests to a board that is briefly short of memory."""

import asyncio
from contextlib import aclosing

import orjson
import pytest
from tests.unit.client.scripted import Answer, Scripted
from tests.unit.controllers.clock import Clock

from kube32.client.api import ApiClient, ApiError
from kube32.client.board import RemoteBoard
from kube32.contract import NAMES, text

NOT_DELIVERED = {NAMES.header_not_delivered: "true", "Retry-After": "1"}
NO_MEMORY = {"message": text.statuses.no_memory_now(), "cause": text.causes.out_of_memory()}


def refusal(body=NO_MEMORY, headers=NOT_DELIVERED):
    return Answer(503, [orjson.dumps(body)], headers)


async def test_following_the_state_continues_after_a_shortage():
    first, second = (Answer(200, [orjson.dumps({"change": change})]) for change in (1, 2))
    transport = Scripted([first, refusal(), refusal(), second])
    with Clock():
        async with aclosing(RemoteBoard(ApiClient(transport), "tiny").states()) as states:
            assert [await anext(states), await anext(states)] == [{"change": 1}, {"change": 2}]
    assert [sent.query for sent in transport.sent[1:]] == [{"after": "1"}] * 3


async def test_keys_that_were_not_delivered_are_sent_again():
    transport = Scripted([refusal(), Answer(200, [])])
    with Clock():
        await RemoteBoard(ApiClient(transport), "tiny").type(b"12")
    assert [sent.body for sent in transport.sent] == [12, 12]


@pytest.mark.parametrize(
    "answer",
    [refusal(headers={}), refusal({"message": "node tiny did not respond"})],
    ids=["perhaps delivered", "another cause"],
)
async def test_other_refusals_are_not_retried(answer):
    transport = Scripted([answer])
    with pytest.raises(ApiError):
        await RemoteBoard(ApiClient(transport), "tiny").type(b"12")
    assert len(transport.sent) == 1


async def test_a_lasting_shortage_is_reported():
    board, loop = RemoteBoard(ApiClient(Scripted([], refusal)), "tiny"), asyncio.get_running_loop()
    with Clock():
        start = loop.time()
        with pytest.raises(ApiError, match="memory is in use"):
            await board.state()
        assert loop.time() - start == pytest.approx(30, abs=1.5)
