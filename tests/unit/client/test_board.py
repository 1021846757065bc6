"""Requests to a board that is briefly short of memory or unreachable."""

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


def refusal(body=NO_MEMORY, headers=NOT_DELIVERED, code=503):
    return Answer(code, [orjson.dumps(body)], headers)


def failed_handshake():
    """The API server cannot tell that the board aborted it for lack of memory."""
    return refusal({"message": "node tiny cannot be reached: tlsv1 alert internal error"}, code=502)


async def test_following_the_state_continues_after_a_shortage():
    first, second = (Answer(200, [orjson.dumps({"change": change})]) for change in (1, 2))
    transport = Scripted([first, refusal(), refusal(), second])
    with Clock():
        async with aclosing(RemoteBoard(ApiClient(transport), "tiny").states()) as states:
            assert [await anext(states), await anext(states)] == [{"change": 1}, {"change": 2}]
    assert [sent.query for sent in transport.sent[1:]] == [{"after": "1"}] * 3


@pytest.mark.parametrize("failure", [refusal, failed_handshake])
async def test_keys_that_were_not_delivered_are_sent_again(failure):
    transport = Scripted([failure(), Answer(200, [])])
    with Clock():
        await RemoteBoard(ApiClient(transport), "tiny").type(b"12")
    assert [sent.body for sent in transport.sent] == [12, 12]


@pytest.mark.parametrize(
    "answer",
    [refusal(headers={}), refusal({"message": 'nodes "tiny" not found'}, code=404)],
    ids=["perhaps delivered", "unknown node"],
)
async def test_other_refusals_are_not_retried(answer):
    transport = Scripted([answer])
    with pytest.raises(ApiError):
        await RemoteBoard(ApiClient(transport), "tiny").type(b"12")
    assert len(transport.sent) == 1


@pytest.mark.parametrize(
    ("failure", "message", "seconds"),
    [(refusal, "memory is in use", 30), (failed_handshake, "cannot be reached", 3)],
)
async def test_a_lasting_failure_is_reported(failure, message, seconds):
    board, loop = RemoteBoard(ApiClient(Scripted([], failure)), "tiny"), asyncio.get_running_loop()
    with Clock():
        start = loop.time()
        with pytest.raises(ApiError, match=message):
            await board.state()
        assert loop.time() - start == pytest.approx(seconds, abs=1.5)
