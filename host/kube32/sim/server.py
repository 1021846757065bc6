"""python -m kube32.sim.server: the fork server for temporary clusters and nodes (docs/internals/testing.md)."""

from collections.abc import Sequence
from functools import cache
from importlib import import_module

from kube32.system import virtual_time

_SIMULATOR_MODULES = (
    "encodings.idna",
    "kube32.boards.capacity.needs",
    "kube32.boards.capacity.offers",
    "kube32.sim.control_plane",
    "kube32.sim.hardware",
    "kube32.sim.worker",
    "kube32.system.virtual_time.node",
)


def _preload(command: Sequence[str]) -> None:
    """A run that has only `k32node` does not pay for the simulator's modules."""
    import_module("kube32.sim.command")
    module, *arguments = command
    if module == "kube32.sim" and _starts_simulator(arguments):
        _load_simulator()


def _starts_simulator(arguments: Sequence[str]) -> bool:
    if arguments[0] in ("start", "stop"):  # an earlier request has created the cluster
        return False
    return "--control-plane" not in arguments or "--nodes" in arguments


@cache
def _load_simulator() -> None:
    for name in _SIMULATOR_MODULES:
        import_module(name)


def _main() -> None:
    virtual_time.prepare()
    from kube32.client.quick_import import collect_seldom
    from kube32.system.forks.server import serve

    collect_seldom()
    serve(_preload)


if __name__ == "__main__":
    _main()
