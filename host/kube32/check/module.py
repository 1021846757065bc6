"""The verb check: whether a node takes a module, and what its pod needs."""

from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract import ABI, LIMITS, limits_for
from kube32.formats.wasm_module import ModuleInfo, ModuleRefused, parse_module
from kube32.model.objects import Obj
from kube32.project.modules import needs_of, read_module
from kube32.wasm import Engine
from kube32.wasm.minimum import minimum_memory
from kube32.wasm.plan import plan_memory
from kube32.wasm.traits import function_sizes, grows_memory, repeats_constructors

# A board translates one function at a time in RAM, and keeps a table of all of them there. An otherwise idle
# Cardputer takes this much with a margin: docs/reference/limits.md.
_BOARD_FUNCTION_BYTES = 48 * 1024
_BOARD_FUNCTIONS = 2000


def facts_of(path: Path) -> Obj:
    """What the module is. Raises UserError if no node would take it."""
    data, info = read_module(path)
    engine = Engine(LIMITS)
    try:
        engine.load(data)
    except ModuleRefused as refused:
        raise UserError(str(refused), 1, file=path) from None
    finally:
        engine.close()
    takes = [name for name in ("k32_handle", "k32_event") if name in info.exports]
    if takes and "k32_alloc" not in info.exports:
        raise UserError(
            f"exports {takes[0]} without k32_alloc, which the node calls to allocate input buffers",
            1,
            file=path,
        )
    needs = needs_of(info)
    functions = ABI.functions
    missing = [n for n in info.imported(ABI.module) if n not in functions or functions[n].group == "kernel"]
    wasi = info.imported(ABI.wasi.module)
    missing += [f"{ABI.wasi.module}.{n}" for n in wasi if n not in ABI.wasi.functions]
    known = [ABI.wasi.functions[n] for n in wasi if n in ABI.wasi.functions]
    minimum = minimum_memory(data, info)
    return {
        "sha256": info.digest,
        "sizeBytes": info.size,
        "kind": info.kind,
        "exports": list(info.abi_exports),
        "memoryPages": info.memory_minimum,
        "maximumPages": info.memory_maximum,
        "minimumMemoryBytes": minimum.recommended,
        "minimumMemoryBasis": minimum.basis,
        "resources": [grant.resources[0] for grant in needs.grants if grant.resources],
        "capabilities": [grant.capabilities[0] for grant in needs.grants if not grant.resources],
        "files": needs.files,
        "trapping": missing,
        "growsMemory": grows_memory(data, info),
        "constructor": info.constructor,
        "wasi": [function.name for function in known if not function.error],
        "wasiUnsupported": [function.name for function in known if function.error],
        "warnings": _warnings(data, info),
    }


def _unavailable(info: ModuleInfo) -> list[str]:
    """A warning for each import that works on no node."""
    wasi = ABI.wasi
    names = info.imported(ABI.module)
    names += [f"{wasi.module}.{name}" for name in info.imported(wasi.module) if name not in wasi.functions]
    return [f"{name}: {cause}" for name in names if (cause := ABI.unavailable(name))]


def _warnings(data: bytes, info: ModuleInfo) -> list[str]:
    """What will surprise the module's author, and how to avoid it."""
    found = _unavailable(info)
    if repeats_constructors(data, info):
        found.append(
            "constructors run before every call: link with --export=__wasm_call_ctors or -mexec-model=reactor"
        )
    if info.entry_point and "k32_handle" in info.exports:
        found.append(
            f"k32_handle is never called, because the module exports {info.entry_point}: build a reactor or cdylib"
        )
    if info.entry_point == "main" and info.type_of(info.exports["main"].index).params:
        found.append("main gets no arguments or stdout without a _start export: build for wasm32-wasip1")
    board = limits_for("board")
    try:
        plan_memory(parse_module(data, board), None, board)
    except ModuleRefused as refused:
        found.append(f"too large for a board without PSRAM: {refused.cause}")
    sizes = function_sizes(data, info)
    if (largest := max(sizes, default=0)) > _BOARD_FUNCTION_BYTES:
        found.append(
            f"a function has {largest} bytes of code: more than {_BOARD_FUNCTION_BYTES} bytes may not fit in the RAM "
            "of a board without PSRAM; reduce inlining or split the function"
        )
    if len(sizes) > _BOARD_FUNCTIONS:
        found.append(
            f"the module has {len(sizes)} functions: more than {_BOARD_FUNCTIONS} may not fit in the RAM "
            "of a board without PSRAM"
        )
    return found


def show(facts: Obj) -> None:
    """Prints the facts, one on a line."""
    most = facts["maximumPages"]
    pages = f"{64 * facts['memoryPages']} KiB" + (f", {64 * most} KiB at most" if most is not None else "")
    if facts["growsMemory"]:
        board_kib = limits_for("board").pod_memory_default_max_bytes // 1024
        pages += f"; it may grow, but a board without PSRAM allows only {board_kib} KiB by default"
    unsupported = ", ".join(facts["wasiUnsupported"])
    lines = {
        "kind": f"{facts['kind']} pod: {', '.join(facts['exports'])}",
        "size": f"{facts['sizeBytes']} bytes, SHA-256 {facts['sha256']}",
        "memory": pages,
        "min. memory": facts.get("minimumMemoryBytes")
        and f"{facts['minimumMemoryBytes'] // 1024} KiB ({facts['minimumMemoryBasis']})",
        "constructors": facts["constructor"]
        and f"{facts['constructor']} runs once at startup, but not after a restore",
        "WASI": ", ".join(facts["wasi"]),
        "WASI stubs": unsupported
        and f"{unsupported}: a call returns an error; Kube32 has no WASI files or sockets",
        "on exit": "a Deployment restarts it; to run it once, use kube32-cli push and kubectl create job"
        if "_start" in facts["exports"]
        else "",
        "requests": ", ".join(facts["resources"]),
        "capabilities": ", ".join(facts["capabilities"]),
        "volumes": "a persistentVolumeClaim, for its files" if facts["files"] else "",
    }
    for name, value in lines.items():
        if value:
            print(f"{name:13} {value}")
    for warning in facts["warnings"]:
        print(f"{'warning':13} {warning}")
