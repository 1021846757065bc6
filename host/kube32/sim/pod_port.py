"""--pod-port: the pods of a process by plain HTTP on loopback."""

from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager

from kube32.console.errors import UserError
from kube32.contract import NAMES, Limits
from kube32.kubelet.endpoints.local_calls import LocalCalls
from kube32.proxy.pod_port import PodPort
from kube32.proxy.pods import Pods, RemotePods
from kube32.sim.listeners import LocalPods
from kube32.sim.node import SimNode
from kube32.sim.options import SimOptions


@asynccontextmanager
async def pod_port(
    nodes: Sequence[SimNode], options: SimOptions, limits: Limits
) -> AsyncIterator[dict[str, int]]:
    """Serves the port of --pod-port, if there is one; for the ready file. Raises UserError if it is taken."""
    if options.pod_port is None:
        yield {}
        return
    port = _make(options.pod_port, nodes, limits)
    try:
        await port.start()
    except OSError as error:
        raise UserError(f"--pod-port {options.pod_port}: {error.strerror or error}") from None
    print(
        f"kube32-sim: pods are served at http://{port.host}:{port.port}/; select one with the header "
        f"{NAMES.header_pod}: NAMESPACE/NAME",
        flush=True,
    )
    try:
        yield {"podPort": port.port}
    finally:
        await port.stop()


def _make(port: int, nodes: Sequence[SimNode], limits: Limits) -> PodPort:
    """For the pods of all these nodes, and for those behind Services on other ones."""
    ways = [node.way for node in nodes]
    registries = [kubelet.registry for kubelet, _ in ways]
    pods: list[Pods] = [LocalPods(LocalCalls(registry, limits), limits) for registry in registries]
    pods.append(RemotePods(ways[0][1], limits.kubelet_answer_ms / 1000))

    def served() -> list[tuple[str, str]]:
        return [w.key for registry in registries for w in registry.all() if w.takes_requests]

    return PodPort(port, pods, served, limits)
