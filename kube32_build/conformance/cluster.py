"""The temporary cluster of a run: the board on its USB link, and one simulated node."""

import asyncio
import time
from collections.abc import Callable
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any, TypeVar

from kube32.boards.catalog import Board
from kube32.boards.components import CONTROL_PLANE
from kube32.conformance.reference import INGRESS
from kube32.conformance.runner import uninterrupted
from kube32.conformance.side import connected
from kube32.conformance.simulator import NodeProcess
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.model.objects import annotation
from kube32.system.tether import tether_to
from kube32_build.conformance.ownership import NODE_NAME
from kube32_build.device import kubeconfig, provisioning
from kube32_build.device.errors import Exit
from kube32_build.device.ports import Port
from kube32_build.link import control
from kube32_build.setup.cluster import CurrentCluster

PEER_NAME = "simulator"
T = TypeVar("T")


def is_control_plane(board: Board) -> bool:
    """A board is tested as the control plane if it can be one."""
    return CONTROL_PLANE in board.components and board.psram_bytes > 0


async def blocking(work: Callable[..., T], *arguments: Any) -> T:
    """Runs a step on a thread. An interruption waits for it, so that the cleanup finds the port free."""
    task = asyncio.ensure_future(asyncio.to_thread(work, *arguments))
    await uninterrupted(task)
    return task.result()


async def start(board: Board, port: Port, folder: Path, wait_s: float, stack: AsyncExitStack) -> Path:
    """Returns the cluster's kubeconfig. The simulated node ends with `stack`. Raises UserError, CannotRun."""
    peer = NodeProcess(PEER_NAME, folder)
    stack.push_async_callback(peer.stop)
    if is_control_plane(board):
        config = folder / "kubeconfig"
        await provision(
            port, provisioning.Settings(name=NODE_NAME, control_plane=True, usb=True), wait_s, stack
        )
        await blocking(kubeconfig.install, port, config)
        url, token = await blocking(_invitation, config, PEER_NAME)
        await peer.start("--worker", "--ephemeral", *INGRESS, "--join", url, token=token)
    else:
        facts = await peer.start("--ephemeral", *INGRESS, "--listen", "127.0.0.1:0")
        config = Path(facts["kubeconfig"])
        url, token = await blocking(_invitation, config, NODE_NAME)
        await provision(
            port, provisioning.Settings(name=NODE_NAME, url=url, token=token, usb=True), wait_s, stack
        )
    return config


async def check_build(config: Path, digest: str, wait_s: float, nodes: set[str]) -> None:
    """Waits until the nodes take pods. Raises UserError unless the board runs the image with this SHA-256."""
    deadline = time.monotonic() + wait_s
    async with connected("tested", config) as side:
        while waiting := sorted(nodes - {node.name for node in side.schedulable}):
            if time.monotonic() > deadline:
                raise UserError(f"node {waiting[0]} is not Ready after {wait_s:g} s (--wait)", Exit.NOT_SEEN)
            await asyncio.sleep(0.5)
            await side.survey()
    node = next(node for node in side.nodes if node.name == NODE_NAME)
    if annotation(node.obj, NAMES.ann_firmware_sha256) != digest:
        raise UserError(
            f"node {NODE_NAME} runs another build than the one that was flashed (SHA-256 {digest}): {node.software}",
            Exit.NOT_SEEN,
        )


def _invitation(config: Path, name: str) -> tuple[str, str]:
    return CurrentCluster(config, "", "", usb=True).credentials(name, plain=False)


async def provision(
    port: Port, settings: provisioning.Settings, wait_s: float, stack: AsyncExitStack
) -> None:
    """Restarts the board with these settings. Until `stack` ends, its link dies with this process."""
    status = await blocking(provisioning.provision, port, settings, wait_s)
    for link in control.process_ids():  # the run's own KUBE32_HOME has no other
        stack.callback(tether_to(link))
    if not provisioning.succeeded(settings, status):
        raise UserError(
            f"node {NODE_NAME} has not started. The board reports: {status['state']}", Exit.NOT_SEEN
        )
