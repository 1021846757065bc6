"""docs/reference/pod-abi.md is true: its commands make a pod, and its reference is the contract's.

KUBE32_WRITE_DOCS=1 writes the reference anew.
"""

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from kube32.contract import ABI, LIMITS, AbiFunction
from kube32.contract.data import load
from kube32.formats.wasm_module import ModuleRefused, parse_module

PAGE = Path(__file__).parents[4] / "docs" / "reference" / "pod-abi.md"
DOC = PAGE.read_text(encoding="utf-8")
REFERENCE = "## Reference\n"
GROUPS = {
    "http": "Responses",
    "node": "Logging, clocks and environment",
    "call": "Service calls",
    "sockets": "Sockets",
    "events": "Events and channels",
    "files": "Files",
    "blobs": "Blobs",
    "devices": "Devices",
    "device": "Peripherals",
}
CELL_WORDS = 40
"""A longer description has only its first sentence in the table, and the rest in a paragraph below."""


def blocks(language: str) -> list[str]:
    return re.findall(rf"```{language}\n(.*?)```", DOC, re.DOTALL)


def declared(function: AbiFunction) -> str:
    """The function as C declares it, without the types that its parameters' names tell."""
    _, results = function.signature
    result = {"i32": " → i32", "i64": " → i64"}.get(results[0] if results else "", "")
    return f"`{function.name}({', '.join(name for name, _ in function.params)})`{result}"


def is_absent(function: AbiFunction) -> bool:
    return bool(function.grant and ABI.grants[function.grant].absent)


def names(functions: list[AbiFunction]) -> str:
    return ", ".join(f"`{function.name}`" for function in functions)


def section(title: str, functions: list[AbiFunction]) -> Iterator[str]:
    yield f"\n### {title}\n\n| Function | Description |\n|---|---|\n"
    details = []
    for function in functions:
        text = function.doc
        if len(text.split()) > CELL_WORDS:
            first, _, rest = text.partition(". ")
            text = f"{first}. See below."
            details.append(f"\n**`{function.name}`:** {rest}\n")
        yield f"| {declared(function)} | {text}{' *Extension.*' if function.extension else ''} |\n"
    yield from details


def reference() -> Iterator[str]:
    """What the page says from REFERENCE on."""
    yield "\nGenerated from `contract/abi.yaml`. Parameters are `i32`. "
    yield "A call of an *extension* traps on upstream Kube32.\n"
    yield "\n| Export | Type | Called |\n|---|---|---|\n"
    for export in ABI.exports.values():
        params, results = export.signature
        kind = f"({', '.join(params)}) → {', '.join(results)}"
        yield f"| `{export.name}` | `{kind}` | {export.doc} |\n"
    functions = list(ABI.functions.values())
    for group, title in GROUPS.items():
        yield from section(title, [f for f in functions if f.group == group and not is_absent(f)])
    yield "\n### Unavailable functions\n\nUpstream's modules may import these. "
    yield "[`abi.yaml`](../../host/kube32/contract/abi.yaml) has their parameters.\n\n"
    yield f"- No node has the hardware for {names([f for f in functions if is_absent(f)])}.\n"
    kernels = names([f for f in functions if f.group == "kernel"])
    yield f"- The compute kernels are not implemented, so their calls trap: {kernels}.\n"
    yield "\n### WASI functions\n\n| Function | Description |\n|---|---|\n"
    for name, row in load("wasi.yaml")["functions"].items():
        if "doc" in row:
            yield f"| `{name}` | {row['doc']} |\n"
    yield "\n### Errors\n\n| Value | Name | Meaning |\n|---|---|---|\n"
    for name, value in ABI.errors.items():
        yield f"| {value} | `{name}` | {ABI.error_texts[name]} |\n"


def test_the_reference_is_the_contracts() -> None:
    written = "".join(reference())
    before, _, found = DOC.partition(REFERENCE)
    if os.environ.get("KUBE32_WRITE_DOCS"):
        PAGE.write_text(before + REFERENCE + written, encoding="utf-8")
        return
    assert found == written, f"{PAGE.name}: run with KUBE32_WRITE_DOCS=1"


def test_every_function_is_listed() -> None:
    assert {f.group for f in ABI.functions.values()} == {*GROUPS, "kernel"}
    written = "".join(reference())
    assert [name for name in ABI.functions if not re.search(f"`{name}[`(]", written)] == []


def test_the_first_pod_compiles_with_the_ziglang_commands(tmp_path: Path) -> None:
    (source,) = blocks("c")
    (tmp_path / "hello.c").write_text(source)
    (commands,) = [block for block in blocks("sh") if "ziglang" in block]
    path = f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}"
    subprocess.run(["sh", "-ec", commands], cwd=tmp_path, env={**os.environ, "PATH": path}, check=True)
    info = parse_module((tmp_path / "hello.wasm").read_bytes(), LIMITS)
    assert (info.kind, info.abi_exports) == ("request", ("k32_alloc", "k32_handle"))
    assert info.memory_maximum == 1


def test_the_refusal_that_it_quotes_is_the_real_one() -> None:
    imports = b"\1\x03wbg\x05alert\0\0"
    module = b"\0asm\1\0\0\0\1\x04\1\x60\0\0\2" + bytes([len(imports)]) + imports
    with pytest.raises(ModuleRefused) as refusal:
        parse_module(module, LIMITS)
    assert f"`{refusal.value}`" in DOC
