"""python -m kube32.sim.server: the fork server for temporary clusters and nodes (docs/internals/testing.md)."""

import os
from collections.abc import Sequence
from functools import cache
from importlib import import_module

from kube32.system import virtual_time

_SIMULATOR_MODULES = (
    "cryptography.hazmat.backends.openssl",
    "encodings.idna",
    "kube32.boards.capacity.needs",
    "kube32.boards.capacity.offers",
    "kube32.sim.control_plane",
    "kube32.sim.hardware",
    "kube32.sim.worker",
    "kube32.system.virtual_time.node",
)
_DEPLOYED_KINDS = ("ConfigMap", "Deployment", "Device", "Event", "Node", "Pod", "Service")


def _preload(command: Sequence[str]) -> None:
    """A run that has only `k32node` does not pay for the simulator's modules."""
    import_module("kube32.sim.command")
    from kube32.boards import catalog
    from kube32.sim import boards

    module, *arguments = command
    if module != "kube32.sim":
        return
    if _starts_simulator(arguments):
        _load_simulator()
    for name in set(catalog.names()).intersection(arguments):
        catalog.board(name)
    if os.environ.get(boards.PROGRAM_VARIABLE) and not {"--board", "--control-plane"}.isdisjoint(arguments):
        boards.named_image()


def _starts_simulator(arguments: Sequence[str]) -> bool:
    if arguments[0] in ("start", "stop"):  # an earlier request has created the cluster
        return False
    return "--control-plane" not in arguments or "--nodes" in arguments


@cache
def _load_simulator() -> None:
    """It also fills the caches that every control plane would build from the contract."""
    from importlib.metadata import version

    from kube32.api.apply.nodes import of_kind

    for name in _SIMULATOR_MODULES:
        import_module(name)
    for kind in _DEPLOYED_KINDS:
        of_kind(kind)
    version("wasmtime")  # the first call imports a parser


def _main() -> None:
    virtual_time.prepare()
    from kube32.system.forks.server import serve

    serve(_preload)


if __name__ == "__main__":
    _main()
