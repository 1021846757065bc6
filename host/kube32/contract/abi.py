"""The pod ABI from abi.yaml: host functions, exports, grants, errors, limits."""

from dataclasses import dataclass, field
from typing import Any, cast

from kube32.contract.data import load

_DATA = cast(dict[str, Any], load("abi.yaml"))
_WASI = cast(dict[str, Any], load("wasi.yaml"))
_TYPES = {"i": "i32", "I": "i64", "f": "f32"}
_C_TYPES = {
    "i": "int32_t ",
    "u": "uint32_t ",
    "f": "float ",
    "s": "const char *",
    "c": "char *",
    "b": "const void *",
    "o": "void *",
    "w": "uint32_t *",
    "I": "int32_t *",
    "F": "float *",
    "G": "const float *",
}
Signature = tuple[tuple[str, ...], tuple[str, ...]]


@dataclass(frozen=True, slots=True)
class AbiFunction:
    """A host function. `group` is what answers it, `grant` what the pod must have; `params` are names and C types.

    `unsigned` is said of the result, for C. `waits`: a call may take long, and the node does something else meanwhile.
    `extension`: the public Kube32 does not have it. `since`: the release that added it, or "" if every node
    in the version window has it.
    """

    name: str
    signature: Signature
    group: str
    grant: str
    params: tuple[tuple[str, str], ...]
    unsigned: bool
    waits: bool
    extension: bool
    doc: str
    since: str = ""


@dataclass(frozen=True, slots=True)
class AbiExport:
    """An export that the node calls. `kind` is life-cycle, request or entry-point. It may also lack its result."""

    name: str
    signature: Signature
    kind: str
    doc: str
    other_signature: Signature | None = None


@dataclass(frozen=True, slots=True)
class WasiFunction:
    """A WASI function. An unsupported one has the name of its `error`; `fd` is the index of its descriptor, if any."""

    name: str
    signature: Signature
    doc: str
    error: str
    fd: int | None


@dataclass(frozen=True, slots=True)
class Wasi:
    """WASI preview 1, from wasi.yaml."""

    module: str
    functions: dict[str, WasiFunction]
    errors: dict[str, int]
    constants: dict[str, int]


@dataclass(frozen=True, slots=True)
class Grant:
    """How a pod asks for something: by a resource, a capability or an annotation. `portable`: it can still migrate."""

    resources: tuple[str, ...]
    capabilities: tuple[str, ...]
    annotations: tuple[str, ...] = ()
    portable: bool = False
    absent: bool = False
    """No node has this hardware."""

    def asked(self, resources: set[str], capabilities: set[str]) -> bool:
        """Whether a container that has these asks for it. A resource that ends with "-" is a beginning."""
        return not capabilities.isdisjoint(self.capabilities) or any(
            found == name or (name.endswith("-") and found.startswith(name))
            for name in self.resources
            for found in resources
        )


@dataclass(frozen=True)
class Abi:
    """The whole ABI. `errors`, `file_flags`, `seek` and `constants` map C names to values.

    `asset_types` are Content-Types by a file's ending. `answers` are the status and body that a client gets in the
    pod's place, `retry_s` the seconds of their Retry-After, 0 for none; `failures` are the words for other statuses.
    """

    version: int
    module: str
    functions: dict[str, AbiFunction]
    exports: dict[str, AbiExport]
    grants: dict[str, Grant]
    errors: dict[str, int]
    error_texts: dict[str, str]
    limits: dict[str, int]
    answers: dict[str, tuple[int, bytes]]
    retry_s: dict[str, int]
    failures: dict[int, str]
    file_flags: dict[str, int]
    seek: dict[str, int]
    asset_types: dict[str, str]
    constants: dict[str, int]
    constructors: dict[str, str] = field(default_factory=lambda: dict(_DATA["constructors"]))
    library_prefixes: tuple[str, ...] = tuple(_DATA["library_prefixes"])
    wasi: Wasi = field(default_factory=lambda: ABI.wasi)

    def unavailable(self, name: str) -> str:
        """Why an import from `module` works on no node, or "" if it works."""
        function = self.functions.get(name)
        if function is None or function.group == "kernel":
            return "not implemented, so a call traps"
        if function.grant and self.grants[function.grant].absent:
            return "no node has this hardware, so a pod that requests it stays Pending"
        return ""

    @property
    def pod_exports(self) -> tuple[str, ...]:
        """Exports one of which a module needs to be a pod. A pod may do all its work in k32_init."""
        return tuple(e.name for e in self.exports.values() if e.kind != "life-cycle" or e.name == "k32_init")

    @property
    def entry_points(self) -> tuple[str, ...]:
        """Exports that make an entry-point pod."""
        return tuple(e.name for e in self.exports.values() if e.kind == "entry-point")


def _signature(written: str) -> Signature:
    """i(iI) as (("i32", "i64"), ("i32",))."""
    result, _, params = written.rstrip(")").partition("(")
    return tuple(_TYPES[p] for p in params), () if result == "v" else (_TYPES[result],)


def _params(written: str) -> tuple[tuple[str, str], ...]:
    """From "path:s path_len:u" the names with their C types."""
    pairs = (entry.split(":") for entry in written.split())
    return tuple((name, _C_TYPES[code]) for name, code in pairs)


ABI: Abi = Abi(
    version=_DATA["version"],
    module=_DATA["module"],
    functions={
        n: AbiFunction(
            n,
            _signature(f["type"]),
            f["group"],
            f.get("grant", ""),
            _params(f.get("params", "")),
            f.get("unsigned", False),
            f.get("waits", False),
            f.get("extension", False),
            f["doc"],
            f.get("since", ""),
        )
        for n, f in _DATA["functions"].items()
    },
    exports={
        n: AbiExport(
            n,
            _signature(e["type"]),
            e["kind"],
            e["doc"],
            _signature(e["other_type"]) if "other_type" in e else None,
        )
        for n, e in _DATA["exports"].items()
    },
    grants={
        n: Grant(
            tuple(g["resources"]),
            tuple(g["capabilities"]),
            tuple(g.get("annotations", ())),
            g.get("portable", False),
            g.get("absent", False),
        )
        for n, g in _DATA["grants"].items()
    },
    errors={n: e["value"] for n, e in _DATA["errors"].items()},
    error_texts={n: e["text"] for n, e in _DATA["errors"].items()},
    limits=dict(_DATA["limits"]),
    answers={n: (a["status"], a["body"].encode()) for n, a in _DATA["answers"].items()},
    retry_s={n: a.get("retry_s", 0) for n, a in _DATA["answers"].items()},
    failures=dict(_DATA["failures"]),
    file_flags=dict(_DATA["file_flags"]),
    seek=dict(_DATA["seek"]),
    asset_types=dict(_DATA["asset_types"]),
    constants=dict(_DATA["constants"]),
    wasi=Wasi(
        _WASI["module"],
        {
            n: WasiFunction(n, _signature(f["type"]), f.get("doc", ""), f.get("error", ""), f.get("fd"))
            for n, f in _WASI["functions"].items()
        },
        dict(_WASI["errors"]),
        dict(_WASI["constants"]),
    ),
)
