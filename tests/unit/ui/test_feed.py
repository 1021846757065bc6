"""The feed: pages hear of each change once, and a page that does not read is not kept for."""

import json
from unittest.mock import ANY

from kube32.ui.feed import Feed


async def test_a_page_hears_everything_first_and_then_each_change_once() -> None:
    feed = Feed()
    feed.put("pod", "a", {"node": "x"})
    lines = feed.lines(60)
    assert json.loads(await anext(lines)) == {
        "fresh": True,
        "now": ANY,
        "changes": [{"kind": "pod", "id": "a", "item": {"node": "x"}}],
    }
    feed.put("pod", "a", {"node": "x"})
    feed.put("pod", "b", None)
    feed.put("pod", "a", None)
    assert json.loads(await anext(lines))["changes"] == [{"kind": "pod", "id": "a", "item": None}]
    await lines.aclose()


async def test_a_page_that_does_not_read_is_cut_off() -> None:
    feed = Feed()
    lines = feed.lines(60)
    await anext(lines)
    for number in range(10_000):
        feed.put("pod", "a", {"number": number})
    assert len([line async for line in lines]) < 5_000
