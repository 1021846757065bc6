"""`move` explains the wait while a board loads the pod's module."""

import asyncio
from unittest.mock import AsyncMock

import pytest

from kube32.cli import move as move_verb


@pytest.mark.parametrize(
    ("architecture", "phase", "explains"),
    [("xtensa", "Pending", True), ("xtensa", "Moving", False), ("amd64", "Pending", False)],
)
async def test_only_the_wait_for_a_board_is_explained(monkeypatch, capsys, architecture, phase, explains):
    async def move(cluster, pod, target, on_phase):
        on_phase({"status": {"phase": phase}})
        for _ in range(10):
            await asyncio.sleep(0)

    monkeypatch.setattr("kube32.operations.migration.moving.move", move)
    monkeypatch.setattr(move_verb, "_EXPLAIN_AFTER_S", 0)
    cluster = AsyncMock()
    node = {"metadata": {"name": "card"}, "status": {"nodeInfo": {"architecture": architecture}}}
    cluster.client.list.return_value.items = [node]
    await move_verb._move(cluster, "app", {"nodeName": "card"}, quiet=False)
    assert ("loads the pod's module" in capsys.readouterr().err) == explains
