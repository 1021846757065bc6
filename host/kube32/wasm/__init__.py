"""Wasm pods: modules, the engine, the pod ABI, capture and restore. An Instance is for one thread at a time."""

from importlib import import_module
from importlib.util import find_spec
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from kube32.formats.wasm_module import ModuleRefused
    from kube32.wasm.channels import ChannelHub, ChannelTable
    from kube32.wasm.engine import Engine, LoadedModule
    from kube32.wasm.files import FileTable
    from kube32.wasm.heap import Heap, NoMemory
    from kube32.wasm.host import (
        Call,
        HostServices,
        HttpCall,
        NotStarted,
        Place,
        PodClock,
        PodExit,
        Takes,
        Trap,
    )
    from kube32.wasm.instance import Instance
    from kube32.wasm.mounts import Mount
    from kube32.wasm.speed import interp_mops

__all__ = [
    "Call",
    "ChannelHub",
    "ChannelTable",
    "Engine",
    "FileTable",
    "Heap",
    "HostServices",
    "HttpCall",
    "Instance",
    "LoadedModule",
    "ModuleRefused",
    "Mount",
    "NoMemory",
    "NotStarted",
    "Place",
    "PodClock",
    "PodExit",
    "Takes",
    "Trap",
    "interp_mops",
]
_HOMES = {
    "kube32.formats.wasm_module": ("ModuleRefused",),
    "kube32.wasm.channels": ("ChannelHub", "ChannelTable"),
    "kube32.wasm.engine": ("Engine", "LoadedModule"),
    "kube32.wasm.files": ("FileTable", "Mount"),
    "kube32.wasm.heap": ("Heap", "NoMemory"),
    "kube32.wasm.host": (
        *("Call", "HostServices", "HttpCall", "NotStarted", "Place"),
        *("PodClock", "PodExit", "Takes", "Trap"),
    ),
    "kube32.wasm.instance": ("Instance",),
    "kube32.wasm.speed": ("interp_mops",),
}


def __getattr__(name: str) -> object:
    """Loads the engine on first use, so that a command which only inspects a module starts without wasmtime."""
    for home, names in _HOMES.items():
        if name in names:
            globals()[name] = getattr(import_module(home), name)
            return globals()[name]
    if name.isidentifier() and not name.startswith("__") and find_spec(f"{__name__}.{name}"):
        return import_module(f"{__name__}.{name}")
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
