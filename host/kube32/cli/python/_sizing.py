"""Adapts a project's Python pods to its cluster: the runtime that the nodes can run, and the memory that they have."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace

from kube32.cli import memory
from kube32.cli.projects._objects import short_title
from kube32.cli.projects._wanted import Wanted
from kube32.cli.python import devices, installing
from kube32.contract import NAMES
from kube32.formats._capacity.needs import of_python
from kube32.formats._capacity.resources import (
    FLASH,
    MEMORY,
    MODULE_BYTES,
    PROGRAM_BYTES,
    PYTHON_CODE,
    REQUESTS,
    Need,
    Offers,
)
from kube32.formats._programs import is_constants_runtime, stored_bytes
from kube32.formats.footprint import memory_limit
from kube32.formats.objects import Obj, name_of, spec_of
from kube32.python import _limits, runtime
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
        return installing._limit_of(self.obj)

    @property
    def title(self) -> str:
        """As in device/lamp."""
        return short_title(self.obj)

    @property
    def code_needs(self) -> list[Need]:
        """What it needs of a board beside that which its manifest requests."""
        found = [*of_python(len(runtime.runtime().data), *self.program.needs.pwm)]
        if self.program.is_large:
            stored = stored_bytes(installing.program_of(self.obj))
            found += [Need(FLASH, stored), Need(PROGRAM_BYTES, stored)]
            # With a limit of its own, the program may load only some of its modules.
            found.append(Need(PYTHON_CODE, self.program.code_bytes if self.is_default else 0))
        return found

    @property
    def can_be_lowered(self) -> bool:
        """Whether the planner may choose a lower limit."""
        return self.is_default and is_constants_runtime(installing._image_holder(self.obj)["image"])

    @property
    def lowest(self) -> int:
        """The lowest limit that the planner may choose. It may not hold the buffers of the library."""
        if not self.can_be_lowered:
            return self.limit
        return min(self.limit, _limits.for_code(self.program, is_device=self.is_device))

    def within(self, ceiling: int) -> int:
        """Its limit if defaults are lowered to `ceiling`, but not below what the program needs."""
        if not self.can_be_lowered:
            return self.limit
        return min(self.limit, max(_limits.least(self.program, is_device=self.is_device), ceiling))

    def resize(self, size: int) -> None:
        """Sets the limit, and gives a driver the library that fits it."""
        installing._memory_holder(self.obj)["memory"] = memory.quantity(size)
        if self.is_device:
            self.obj["spec"]["python"] = devices._form_for(self.obj, self.program).packed()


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
    code_bytes = min(_limits.most_code_bytes(program, offers[REQUESTS]) for program in large)
    return {PYTHON_CODE: code_bytes, PROGRAM_BYTES: offers[MODULE_BYTES]}


def lowered(pods: list[PythonPod], lacking: int) -> list[tuple[PythonPod, int]]:
    """The lower limits that free this many bytes. There are none if none are lacking, or the programs need them."""
    if not 0 < lacking <= sum(pod.limit - pod.lowest for pod in pods):
        return []
    for ceiling in _CEILINGS:
        sizes = [pod.within(ceiling) for pod in pods]
        missing = lacking - sum(pod.limit for pod in pods) + sum(sizes)
        if missing <= 0:
            break
    # What is still missing comes from the space for the library's buffers, and `problems` reports that.
    for index, pod in enumerate(pods):
        if missing > 0:
            size = max(pod.lowest, _limits.usable_bytes((sizes[index] - missing) // 1024 * 1024))
            missing -= sizes[index] - size
            sizes[index] = size
    return [(pod, size) for pod, size in zip(pods, sizes, strict=True) if size < pod.limit]


def problems(pods: list[PythonPod], on_old_nodes: Collection[str] = ()) -> Iterator[str]:
    """Names the pods whose default limit, or lowered one, may be too small for their calls or their readings.

    `on_old_nodes` are the titles of those that run on a node of 0.6.0.
    """
    for pod in pods:
        is_old = pod.title in on_old_nodes
        least = _limits.least(pod.program, is_device=pod.is_device, on_old_node=is_old)
        if pod.can_be_lowered and pod.limit < least:
            yield (
                f"{pod.title} gets {memory.quantity(pod.limit)} of memory, but needs about {memory.quantity(least)} "
                f"for {pod.program.largest_call(on_old_node=is_old).name}, which may raise MemoryError; "
                f"{'update the node, ' * is_old}remove a Device, or set a lower memory for one"
            )
        if not (pod.is_device and pod.is_default):
            continue
        is_flat = not is_constants_runtime(spec_of(pod.obj)["image"])
        needed = _limits.for_readings(pod.program, is_flat=is_flat)
        if pod.limit < needed:
            yield (
                f"device/{name_of(pod.obj)} gets {memory.quantity(pod.limit)} of memory, but its readings need "
                f"about {memory.quantity(needed)}; set the Device's memory, or declare fewer readings"
            )


def _for_flat_runtime(program: Program, limit: int) -> Program:
    """The basic form of a driver if the others exceed the limit. 0 stands for the least default."""
    if not program.basic:
        return program
    limit = max(_limits.usable_bytes(limit), _limits.flat_default(program.basic, is_device=True))
    return program.basic if limit < _limits.flat_default(program, is_device=True) else program


def has_basic_library(pod: PythonPod) -> bool:
    """Whether the pod's runtime and limit allow only the basic form of its driver."""
    is_flat = not is_constants_runtime(installing._image_holder(pod.obj)["image"])
    return is_flat and _for_flat_runtime(pod.program, pod.limit) is not pod.program


def use_flat_runtime(pod: PythonPod) -> None:
    """The pod also gets that runtime's default memory. Raises CliError if its own limit is too small for it."""
    pod = replace(pod, program=_for_flat_runtime(pod.program, 0 if pod.is_default else pod.limit))
    minimum = installing._minimum_for(pod.program, is_device=pod.is_device, is_flat=True)
    installing._image_holder(pod.obj)["image"] = NAMES.image_prefix + runtime.flat_runtime().name
    memory.check_limit(name_of(pod.obj), None if pod.is_default else pod.limit or None, minimum)
    if pod.is_device:
        if not pod.is_default:
            devices._fit_released_limit(pod.obj, pod.program.compact or pod.program)
        pod.resize(minimum.recommended if pod.is_default else pod.limit)


def code_for_reload(wanted: Wanted, name: str, code: str, running: Obj) -> str | None:
    """The program `code` of the object `name`, in the form for a running pod. None if the pod needs more memory."""
    # The program comes last, so it wins over a Device of the same name.
    by_name = {name_of(pod.obj): pod for pod in pods_of(wanted)}
    pod = by_name.get(name)
    if pod is None or not pod.is_device:
        return code
    container = spec_of(running)["containers"][0]
    limit, is_flat = memory_limit(container) or 0, not is_constants_runtime(container["image"])
    if is_flat:
        pod = replace(pod, program=_for_flat_runtime(pod.program, limit))
    minimum = installing._minimum_for(pod.program, is_device=True, is_flat=is_flat)
    if pod.is_default and limit < minimum.recommended:
        return None
    return devices._form_for({"spec": {"image": container["image"], "memory": limit}}, pod.program).packed()
