"""Adapts a project's Python pods to the memory that its nodes have."""

from collections.abc import Iterator
from dataclasses import dataclass

from kube32.boards.capacity.needs import of_python
from kube32.boards.capacity.resources import (
    FLASH,
    MEMORY,
    MODULE_BYTES,
    PROGRAM_BYTES,
    PYTHON_CODE,
    REQUESTS,
    Need,
    Offers,
)
from kube32.console.findings import Finding, Place
from kube32.model.footprint import memory_limit
from kube32.model.objects import Obj, name_of, spec_of
from kube32.model.programs import stored_bytes
from kube32.operations.objects import short_title
from kube32.project import memory
from kube32.project.python import devices, programs
from kube32.project.wanted import Wanted
from kube32.python import runtime
from kube32.python.heap import limits
from kube32.python.program import Program

# They are few, so that a small edit seldom changes a limit, which would restart the pod.
_CEILINGS = tuple(kib << 10 for kib in (256, 192, 128, 64, 60, 48, 0))


@dataclass(frozen=True, slots=True)
class PythonPod:
    """A Device or workload that runs `program`. With `is_default`, the user has not chosen its memory."""

    obj: Obj
    program: Program
    is_default: bool

    @property
    def is_device(self) -> bool:
        """Whether the program is a driver."""
        return bool(self.obj["kind"] == "Device")

    @property
    def limit(self) -> int:
        """Its memory limit in bytes."""
        return programs.limit_of(self.obj)

    @property
    def title(self) -> str:
        """As in device/lamp."""
        return short_title(self.obj)

    @property
    def code_needs(self) -> list[Need]:
        """What it needs of a board beside that which its manifest requests."""
        found = [*of_python(len(runtime.runtime().data), *self.program.needs.pwm)]
        if self.program.is_large:
            stored = stored_bytes(programs.program_of(self.obj))
            found += [Need(FLASH, stored), Need(PROGRAM_BYTES, stored)]
            # With a limit of its own, the program may load only some of its modules.
            found.append(Need(PYTHON_CODE, self.program.code_bytes if self.is_default else 0))
        return found

    @property
    def lowest(self) -> int:
        """The lowest limit that the planner may choose."""
        if not self.is_default:
            return self.limit
        return min(self.limit, limits.for_code(self.program, is_device=self.is_device))

    def within(self, ceiling: int) -> int:
        """Its limit if defaults are lowered to `ceiling`, but not below what the program needs."""
        return min(self.limit, max(self.lowest, ceiling))

    def resize(self, size: int) -> None:
        """Sets the limit, and gives a driver the library that fits it."""
        programs.memory_holder(self.obj)["memory"] = memory.quantity(size)
        if self.is_device:
            self.obj["spec"]["python"] = devices.form_for(self.obj, self.program).packed()


def pods_of(wanted: Wanted) -> list[PythonPod]:
    """The program's limit is known only after `settle_memory`."""
    found = [PythonPod(e.device, e.program, e.has_default_memory) for e in wanted.entries if e.program]
    if wanted.program and (script := wanted.program.script):
        found.append(PythonPod(wanted.program.main, script.program, script.has_default_memory))
    return found


def code_offers(pods: list[PythonPod], offers: Offers) -> Offers:
    """What a board with these offers holds of the large programs among the pods."""
    large = [pod.program for pod in pods if pod.program.is_large]
    if not (large and offers.keys() >= {MEMORY, REQUESTS, MODULE_BYTES}):
        return {}
    code_bytes = min(limits.most_code_bytes(program, offers[REQUESTS]) for program in large)
    return {PYTHON_CODE: code_bytes, PROGRAM_BYTES: offers[MODULE_BYTES]}


def lowered(pods: list[PythonPod], lacking: int) -> list[tuple[PythonPod, int]]:
    """The lower limits that free this many bytes. There are none if none are lacking, or the programs need them."""
    if not 0 < lacking <= sum(pod.limit - pod.lowest for pod in pods):
        return []
    for ceiling in _CEILINGS:
        sizes = [pod.within(ceiling) for pod in pods]
        if sum(pod.limit for pod in pods) - sum(sizes) >= lacking:
            break
    return [(pod, size) for pod, size in zip(pods, sizes, strict=True) if size < pod.limit]


def problems(pods: list[PythonPod]) -> Iterator[Finding]:
    """Names the drivers whose default limit, or lowered one, may be too small for their readings."""
    for pod in pods:
        if not (pod.is_device and pod.is_default):
            continue
        needed = limits.for_readings(pod.program)
        if pod.limit < needed:
            yield Place().warning(
                f"device/{name_of(pod.obj)} gets {memory.quantity(pod.limit)} of memory, but its readings need "
                f"about {memory.quantity(needed)}; set the Device's memory, or declare fewer readings"
            )


def code_for_reload(wanted: Wanted, name: str, code: str, running: Obj) -> str | None:
    """The program `code` of the object `name`, in the form for a running pod. None if the pod needs more memory."""
    # The program comes last, so it wins over a Device of the same name.
    by_name = {name_of(pod.obj): pod for pod in pods_of(wanted)}
    pod = by_name.get(name)
    if pod is None or not pod.is_device:
        return code
    limit = memory_limit(spec_of(running)["containers"][0]) or 0
    minimum = programs.minimum_for(pod.program, is_device=True)
    if pod.is_default and limit < minimum.recommended:
        return None
    return devices.form_for({"spec": {"memory": limit}}, pod.program).packed()
