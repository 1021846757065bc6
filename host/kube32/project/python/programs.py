"""Reads a Python program, and finds its code, image and memory limit in an object."""

import re
from dataclasses import replace
from pathlib import Path

from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR, Errors
from kube32.contract import NAMES
from kube32.formats.quantity import whole_quantity
from kube32.model.objects import (
    Obj,
    annotation,
    spec_of,
)
from kube32.project import manifests
from kube32.project.python import settings as python_settings
from kube32.python import program, runtime
from kube32.python.heap import limits
from kube32.python.packing import archive
from kube32.python.program import Program
from kube32.wasm.minimum import MinimumMemory

PROGRAM_CHARS = 512 << 10
"""For the project's own modules. A board's control plane stores two such versions, and a snapshot file holds one."""
MINIMUM = MinimumMemory(21 << 10, 64 << 10, "the Python runtime and a small heap", is_exact=False)
RUNTIME_PREFIXES = (NAMES.constants_runtime_prefix, "python-")  # stored workloads may have the second
_RUNTIME_IMAGE = re.compile(
    f"{NAMES.image_prefix}({'|'.join(RUNTIME_PREFIXES)})[0-9a-f]{{{runtime.DIGEST_CHARS}}}"
)


def read(file: Path, folder: Path | None = None, errors: Errors = FIRST_ERROR) -> Program:
    """As program.read, and checks the size. The project is in `folder`, or beside the file. Raises UserError."""
    settings = python_settings.read(folder or file.parent, errors)
    found = program.read(file, settings=settings, errors=errors)
    if (size := len(archive.program(found.modules))) > PROGRAM_CHARS:
        largest = max(found.modules, key=lambda name: len(found.modules[name]))
        raise UserError(
            f"the program takes {size} bytes with its modules, compiled and packed, and the limit is "
            f"{PROGRAM_CHARS}; its largest module is {largest}",
            1,
            file=file,
        )
    return found


def default_memory(found: Program, *, is_device: bool) -> str:
    """It covers the program and the library modules that it loads, with a margin."""
    return f"{limits.default(found, is_device=is_device) >> 10}Ki"


def minimum_for(found: Program, *, is_device: bool) -> MinimumMemory:
    """As MINIMUM, and recommends the smallest limit that holds this program."""
    return replace(MINIMUM, recommended=limits.for_code(found, is_device=is_device))


def image() -> str:
    """The image of the runtime."""
    return NAMES.image_prefix + runtime.runtime().name


def image_holder(obj: Obj) -> Obj:
    """A Device's spec, or the container that runs the runtime. It is {} if a workload has none."""
    if obj["kind"] == "Device":
        return spec_of(obj)
    containers = spec_of(manifests.pod_of(obj) or {}).get("containers", ())
    return next((each for each in containers if _RUNTIME_IMAGE.match(str(each.get("image")))), {})


def memory_holder(obj: Obj) -> Obj:
    """The mapping whose `memory` is the limit of a Device or workload."""
    holder = image_holder(obj)
    return holder if obj["kind"] == "Device" else holder.get("resources", {}).get("limits", {})


def limit_of(obj: Obj) -> int:
    """0 if it has no memory limit, or an invalid one, which the API server reports."""
    return whole_quantity(str(memory_holder(obj).get("memory", 0))) or 0


def program_of(obj: Obj) -> str:
    """The packed program of a Device, a pod or a workload, or "". A stored object may have only a reference."""
    if obj["kind"] == "Device":
        return str(spec_of(obj).get("python") or "")
    return annotation(manifests.pod_of(obj) or {}, NAMES.ann_python_code) or ""
