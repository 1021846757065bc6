"""The pod ABI of the contract in each language, and the files of a new project: templates beside this file."""

from functools import cache
from typing import Any

from jinja2 import Environment, PackageLoader, StrictUndefined

from kube32.contract import ABI, NAMES, AbiFunction
from kube32.contract.devices import REPORTS
from kube32.contract.hardware import HARDWARE_LIMITS, LATIN1_FONT, MODIFIER_BITS

C_HEADER = "k32_app_abi.h"
C_HELPERS = "kube32.h"
# The files with the ABI for other languages: what these call the types of C.
_TYPES = {
    "kube32.rs": {
        "int32_t": "i32",
        "uint32_t": "u32",
        "int64_t": "i64",
        "float": "f32",
        "void": "()",
        "const char *": "*const u8",
        "char *": "*mut u8",
        "const void *": "*const u8",
        "void *": "*mut u8",
        "uint32_t *": "*mut u32",
        "int32_t *": "*mut i32",
        "float *": "*mut f32",
        "const float *": "*const f32",
    },
    "kube32.zig": {
        "int32_t": "i32",
        "uint32_t": "u32",
        "int64_t": "i64",
        "float": "f32",
        "void": "void",
        "const char *": "[*]const u8",
        "char *": "[*]u8",
        "const void *": "[*]const u8",
        "void *": "[*]u8",
        "uint32_t *": "*u32",
        "int32_t *": "*i32",
        "float *": "[*]f32",
        "const float *": "[*]const f32",
    },
    "kube32.ts": {
        "int32_t": "i32",
        "uint32_t": "u32",
        "int64_t": "i64",
        "float": "f32",
        "void": "void",
        "const char *": "usize",
        "char *": "usize",
        "const void *": "usize",
        "void *": "usize",
        "uint32_t *": "usize",
        "int32_t *": "usize",
        "float *": "usize",
        "const float *": "usize",
    },
}
_RESULTS = {"i32": "int32_t", "i64": "int64_t"}
_KEYWORDS = ("in", "type")
# This import verifies the server only with a flag, and stored modules rely on that. The bindings therefore declare it
# under another name, and define a function that verifies unless it gets K32_NET_UNVERIFIED.
_LOCAL_NAMES = {"k32_net_tls": "k32_net_tls_import"}
_NET_UNVERIFIED = 2


def environment(package: str = "kube32.sdk") -> Environment:
    """Jinja as this project uses it: undefined names are errors, no HTML escapes, the last newline stays."""
    return Environment(
        loader=PackageLoader(package),
        undefined=StrictUndefined,
        autoescape=False,
        keep_trailing_newline=True,
        trim_blocks=True,
        lstrip_blocks=True,
    )


@cache
def bindings(file: str) -> str:
    """The text of k32_app_abi.h, kube32.h, kube32.rs, kube32.zig or kube32.ts."""
    declare = _prototype if file in (C_HEADER, C_HELPERS) else _declaration
    functions = [declare(function, _TYPES.get(file, {})) for function in ABI.functions.values()]
    return (
        environment()
        .get_template(f"bindings/{file}.j2")
        .render(
            abi=ABI,
            functions=functions,
            hardware=HARDWARE_LIMITS,
            keys=[
                name.removeprefix("K32_KEY_").lower() for name in ABI.constants if name.startswith("K32_KEY_")
            ],
            modifiers=[name.lower() for name in MODIFIER_BITS],
            font=_font_columns(),
            net_unverified=_NET_UNVERIFIED,
            report_bytes=REPORTS["sdk_bytes"],
            device_header=f"{NAMES.header_device}: 1",
        )
    )


def _font_columns() -> list[int]:
    """Five bytes for each glyph, in the order of their codes: its columns from the left, with bit 0 at the top."""
    return [
        sum((row >> 4 - x & 1) << y for y, row in enumerate(rows))
        for _, rows in sorted(LATIN1_FONT.items())
        for x in range(5)
    ]


def _result(function: AbiFunction) -> str:
    """The type of the result in C."""
    _, results = function.signature
    return f"{'u' if function.unsigned else ''}{_RESULTS[results[0]]}" if results else "void"


def _prototype(function: AbiFunction, _: dict[str, str]) -> dict[str, str]:
    """The declaration in C."""
    params = ", ".join(f"{kind}{name}" for name, kind in function.params) or "void"
    said = _said(function)
    return {**said, "prototype": f"{_result(function)} {said['local_name']}({params})"}


def _declaration(function: AbiFunction, types: dict[str, str]) -> dict[str, str]:
    """The parts of the declaration in a language that writes `name: type`."""
    params = [
        (f"{name}_" if name in _KEYWORDS else name, types[kind.strip()]) for name, kind in function.params
    ]
    written = ", ".join(f"{name}: {kind}" for name, kind in params)
    return {**_said(function), "params": written, "result": types[_result(function)]}


def _said(function: AbiFunction) -> dict[str, str]:
    doc = function.doc + " Upstream Kube32 does not have this function." * function.extension
    if cause := ABI.unavailable(function.name):
        doc = f"UNAVAILABLE: {cause}. In upstream Kube32: {doc}"
    return {"name": function.name, "local_name": _LOCAL_NAMES.get(function.name, function.name), "doc": doc}


def project_file(path: str, **facts: Any) -> str:
    """The text of a file of a new project; `path` is its template's, below templates/projects."""
    return environment().get_template(f"projects/{path}").render(**facts)
