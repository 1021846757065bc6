"""The UI shows the memory that pods hold, as their node reports it."""

import asyncio
from contextlib import aclosing

import orjson
from tests.patience import PATIENCE_S
from tests.unit.client.scripted import Answer

from kube32.client.api import ApiClient
from kube32.client.transport import Transport
from kube32.ui.feed import Feed
from kube32.ui.usage import follow_usage

ANSWERS = {
    "old": (404, {}),
    "odd": (200, {"pods": []}),
    "board": (200, {"pods": {"default/app": 65536 + 8216}, "podOverheadBytes": 8216, "freeBytes": 1000}),
    "forbidden": (403, {}),
}


class Nodes(Transport):
    async def send(self, method, path, **_):
        status, body = ANSWERS[path.split("/")[4]]
        return Answer(status, [orjson.dumps(body)])

    async def close(self):
        """Nothing to close."""


async def test_a_pod_without_a_limit_counts_and_a_refusal_ends_the_polling():
    feed = Feed()
    for name in ANSWERS:
        feed.put("node", name, {"name": name, "ready": True})
    async with aclosing(feed.lines(1)) as page, asyncio.timeout(PATIENCE_S):
        await anext(page)
        await follow_usage(ApiClient(Nodes()), feed)
    assert feed.all("usage") == [{"memory": 65536 + 8216, "capacity": 65536 + 8216 + 1000}]
