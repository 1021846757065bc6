"""Chooses the pods whose lines a test's node counts, and the code that runs for them."""

import os
from dataclasses import replace
from pathlib import Path

from kube32.formats.wasm_module import ModuleInfo, parse_module
from kube32.model.objects import Obj
from kube32.model.workloads import workload_of
from kube32.wasm import Instance, LoadedModule
from kube32.wasm.costs.counters import python_thread
from kube32.wasm.coverage import exchange
from kube32.wasm.coverage.instance import CoveredInstance
from kube32.wasm.coverage.probes import Probes
from kube32.wasm.minimum import minimum_memory
from kube32.wasm.places import function_names


class Covering:
    """The nodes of a test with coverage have this in place of `Counting`."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._plan, self._build = exchange.read_plan(folder)
        self._instrumented: LoadedModule | None = None

    def module(self, module: LoadedModule) -> LoadedModule:
        """Returns the module with probes, or the module itself if it runs none of the project's code."""
        if module.digest == self._plan.digest:
            self._instrumented = self._instrumented or self._instrumented_for(module)
            return self._instrumented
        if self._plan.python and python_thread(module.info) is not None:
            return module.with_counters(Probes(self._folder, self._plan.slots))
        return module

    def attach(self, instance: Instance, pod: Obj) -> None:
        """Tells an instance of the Python runtime the slots of its program. Another project's program has none."""
        if not isinstance(instance, CoveredInstance) or python_thread(instance.module.info) is None:
            return
        files = self._plan.python.get(workload_of(pod).path.partition("/")[2], {})
        instance.count_python({(name, line): slot for name, pairs in files.items() for line, slot in pairs})

    def _instrumented_for(self, deployed: LoadedModule) -> LoadedModule:
        """The build takes the digest and the size of the deployed module, so the node's limits apply to that."""
        engine, build = deployed.engine, self._build
        info = parse_module(build, engine.limits.replace(module_bytes=len(build)))
        names = function_names(build, info)
        placeholder = next((index for index, name in names.items() if name == exchange.PROBE), -1)
        extra_bytes = _extra_bytes(build, info, deployed)
        probes = Probes(self._folder, self._plan.slots, placeholder, info.digest, extra_bytes)
        return LoadedModule(
            engine, build, replace(info, digest=deployed.digest, size=deployed.info.size), probes
        )


def covering() -> Covering | None:
    """Returns None unless a test measures coverage."""
    folder = os.environ.get(exchange.VARIABLE)
    return Covering(Path(folder)) if folder else None


def _extra_bytes(build: bytes, info: ModuleInfo, deployed: LoadedModule) -> int:
    """A probe can keep data alive that the optimizer would otherwise remove."""
    needed, granted = minimum_memory(build, info), minimum_memory(deployed.wasm, deployed.info)
    return max(0, needed.required - granted.required)
