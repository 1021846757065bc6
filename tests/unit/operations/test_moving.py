"""What `kube32-cli move` says of a move that somebody cancels too late."""

import asyncio
import os
import signal
import sys
from pathlib import Path

import pytest
from tests.unit.controllers.peers import Cell

from kube32.client.cluster import Cluster
from kube32.model.objects import Obj
from kube32.operations.migration import moving


def press_ctrl_c(checkpoint: Obj) -> None:
    """When the move begins."""
    if checkpoint.get("status", {}).get("phase", "Pending") == "Pending":
        signal.raise_signal(signal.SIGINT)


async def test_who_cancels_a_move_that_is_done_is_told_so(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    cell = await Cell.make(tmp_path)
    await cell.add_node("a")
    await cell.add_pod()
    ours, theirs = os.openpty()
    with os.fdopen(ours, "wb", buffering=0) as keyboard, os.fdopen(theirs) as terminal:
        monkeypatch.setattr(sys, "stdin", terminal)
        keyboard.write(b"y\n")
        cluster = Cluster(cell.client, "default", "", "", "")
        moved = asyncio.create_task(moving.move(cluster, "echo", {}, press_ctrl_c))
        await cell.until(lambda: any(c["spec"].get("cancel") for c in cell.checkpoints.items.values()))
        ((_, name),) = cell.checkpoints.items
        done = {"status": {"phase": "Completed"}}
        await cell.client.patch("Checkpoint", name, done, "default", subresource="status")
        await moved
    assert capsys.readouterr().err.endswith("[y/N] It was too late to cancel.\n")
    await cell.close()
