"""Starts the reference: a simulated cluster with the tested cluster's profiles, node names, capacities and storage."""

from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial
from pathlib import Path
from urllib.parse import urlsplit

from kube32.boards import catalog, flash_storage
from kube32.conformance.errors import CannotRun
from kube32.conformance.fault_cluster import FaultCluster
from kube32.conformance.side import Node, Side, connected
from kube32.conformance.simulator import NodeProcess
from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.formats.quantity import parse as parse_quantity
from kube32.model.objects import annotation, spec_of, status_of

INGRESS = ("--ingress", "127.0.0.1:0")


@asynccontextmanager
async def reference_for(tested: Side, folder: Path) -> AsyncIterator[Side]:
    """Yields the running reference. Raises CannotRun."""
    first, *workers = tested.nodes
    options = [*_node_options(first), "--plain", "127.0.0.1:0"]
    if tested.limits.profile != "laptop":
        options.append("--enable-flash")
    if tested.psram_bytes:
        options += ["--cluster-limits", str(tested.psram_bytes)]
    if tested.inject or tested._reset:
        async with _with_faults(tested, folder, options) as side:
            yield side
        return
    async with AsyncExitStack() as stack:
        control_plane = NodeProcess(first.name, folder)
        stack.push_async_callback(control_plane.stop)
        facts = await control_plane.start("--listen", "127.0.0.1:0", *options)
        for node in workers:
            if node.capacity:
                worker = NodeProcess(node.name, folder)
                stack.push_async_callback(worker.stop)
                join = ("--worker", "--ephemeral", "--kubeconfig", facts["workerKubeconfig"])
                await worker.start(*join, *_node_options(node))

        async def power_cycle() -> None:
            await control_plane.stop()
            await control_plane.start("--listen", urlsplit(facts["url"]).netloc, *options)

        side = await stack.enter_async_context(connected("reference", Path(facts["kubeconfig"])))
        await _copy_unavailable_nodes(tested, side)
        side.power_cycle = power_cycle
        side.psram_bytes = tested.psram_bytes
        yield side


@asynccontextmanager
async def _with_faults(tested: Side, folder: Path, options: list[str]) -> AsyncIterator[Side]:
    first, *workers = tested.nodes
    async with AsyncExitStack() as stack:
        cluster = FaultCluster(stack, folder)
        facts = await cluster.start_control_plane(first.name, *options)
        for node in workers:
            if node.capacity:
                await cluster.start_worker(node.name, *_node_options(node))
        side = await stack.enter_async_context(connected("reference", Path(facts["kubeconfig"])))
        await _copy_unavailable_nodes(tested, side)
        side.inject = cluster.inject
        side._reset = partial(cluster.inject, "power-cut")
        side.power_cycle = partial(cluster.inject, "power-cut", first.name)
        side.psram_bytes = tested.psram_bytes
        yield side


def _node_options(node: Node) -> list[str]:
    limits, offered = node.limits, status_of(node.obj)["allocatable"]
    memory = int(parse_quantity(offered["memory"]))
    if not limits.node_memory_virtual:  # the Node's figure lacks one pod's overhead, and is rounded down
        memory = max(memory, node.capacity["freeBytes"] + sum(node.capacity["pods"].values()))
    options = ["--profile", limits.profile, "--memory", str(memory)]
    options += ["--cpu", offered["cpu"], "--pods", offered["pods"], *INGRESS]
    if board := node.built_in_board or _custom_board(node):
        options += ["--hardware", board]
    if annotation(node.obj, NAMES.ann_storage) == "false":
        options += ["--flash-storage", "0"]
    elif flash_bytes := flash_storage.capacity_of(node.obj):
        options += ["--flash-storage", str(flash_bytes)]
    for name, amount in offered.items():
        if name.startswith((NAMES.resource_hardware_prefix, NAMES.resource_esp32_prefix)) and amount != "0":
            options += ["--resource", f"{name}={amount}"]
    for name in (annotation(node.obj, NAMES.ann_capabilities) or "").split(","):
        if name in NAMES.grant_capabilities:
            options += ["--capability", name]
    return options


def _custom_board(node: Node) -> str:
    """The node's board among those of KUBE32_BOARDS. Prints a note if it is missing. Raises CannotRun."""
    if not node.hardware:
        return ""
    try:
        board = node.board_among(catalog.readable_layouts(catalog.user_folder()))
    except UserError as error:
        raise CannotRun(str(error)) from None
    if not board:
        print(
            f"Note: the reference's node {node.name} has no pins, because no board file matches its board "
            f"{node.hardware['board']!r}. Set {catalog.VARIABLE} to the folder with that file."
        )
    return board


async def _copy_unavailable_nodes(tested: Side, reference: Side) -> None:
    """Cordoned, tainted and offline nodes take no pods, but they appear in the scheduler's messages.

    The floor of a pod budget is copied too, because it affects placement.
    """
    for node in tested.nodes:
        spec = spec_of(node.obj)
        if not node.capacity:
            copy = {"metadata": {"name": node.name}, "spec": spec, "status": status_of(node.obj)}
            copy["status"] = {key: value for key, value in copy["status"].items() if key != "addresses"}
            await reference.client.create("Node", copy)
        elif not node.is_schedulable:
            await reference.client.patch("Node", node.name, {"spec": spec})
        if floor := annotation(node.obj, NAMES.ann_memory_floor):
            noted = {"annotations": {NAMES.ann_memory_floor: floor}}
            await reference.client.patch("Node", node.name, {"metadata": noted})
    await reference.survey()
