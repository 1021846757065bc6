"""Chooses the pods whose calls a test's node counts, and the engine that it estimates for."""

from dataclasses import dataclass, replace

from kube32.contract import NAMES
from kube32.hardware.board import Board
from kube32.kubelet.inputs.covering import Covering, covering
from kube32.model.objects import Obj, labels_of
from kube32.model.workloads import workload_of
from kube32.wasm import Instance, LoadedModule
from kube32.wasm.costs import records
from kube32.wasm.costs.counters import Counters
from kube32.wasm.costs.instance import CountedInstance
from kube32.wasm.coverage.instance import CoveredInstance

_BUILT_IN_COMPONENTS = (NAMES.component_page, NAMES.component_rules)


@dataclass(frozen=True, slots=True)
class Counting:
    """Only the nodes of `kube32-cli test` have one."""

    settings: records.Settings

    def module(self, module: LoadedModule) -> LoadedModule:
        """The module with the counters of this test."""
        return module.with_counters(Counters(self.settings.is_native, self.settings.is_profile))

    def attach(self, instance: Instance, pod: Obj) -> None:
        """Has the instance record its calls under the name of the pod's workload, which outlasts a migration."""
        assert isinstance(instance, CountedInstance)
        workload = workload_of(pod).path.rpartition("/")[2]
        instance.record_as(workload, self.settings, is_driver=NAMES.label_driver in labels_of(pod))


def counting_for(hardware: Board | None) -> Counting | Covering | None:
    """None outside a test. A test that measures coverage counts no costs, because its probes would distort them."""
    if lines := covering():
        return lines
    settings = records.settings()
    if settings and hardware and hardware.real_limits:
        board = hardware.real_limits.board
        settings = replace(settings, board=board.id, is_native=board.runs_native_code)
    return Counting(settings) if settings else None


def instance_class(module: LoadedModule) -> type[Instance]:
    """Returns the class that records what the module counts."""
    if module.counters is None:
        return Instance
    return CountedInstance if isinstance(module.counters, Counters) else CoveredInstance


def is_built_in(pod: Obj, container: Obj) -> bool:
    """Whether it runs a built-in driver, rules or a project's page. These are not counted."""
    is_driver = str(container.get("image", "")).startswith(NAMES.image_driver)
    return is_driver or labels_of(pod).get(NAMES.label_component) in _BUILT_IN_COMPONENTS
