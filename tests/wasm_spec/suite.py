"""Finds the suite and converts its scripts with wast2json."""

import json
import os
import shutil
import subprocess
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from kube32_build.compile.build import ROOT

CONVERTED = ROOT / "build" / "wasm-spec"


def place() -> Path | None:
    """The folder of the .wast files: KUBE32_WASM_TESTSUITE, which must exist; None if that is not set."""
    named = os.environ.get("KUBE32_WASM_TESTSUITE")
    if named and not any(Path(named).glob("*.wast")):
        raise FileNotFoundError(f"KUBE32_WASM_TESTSUITE: {named} has no .wast files")
    return Path(named) if named else None


def names() -> list[str]:
    """The scripts without their endings, except those for SIMD."""
    folder = place()
    return sorted(path.stem for path in folder.glob("*.wast") if "simd" not in path.stem) if folder else []


@cache
def converter() -> str | None:
    """The program wast2json, if it is installed."""
    return shutil.which("wast2json")


def commands(name: str) -> list[dict[str, Any]]:
    """A script's commands as wast2json has them; `filename` becomes a whole path."""
    folder, program = place(), converter()
    assert folder is not None and program is not None
    source, target = folder / f"{name}.wast", CONVERTED / f"{name}.json"
    if not target.exists() or target.stat().st_mtime < source.stat().st_mtime:
        CONVERTED.mkdir(parents=True, exist_ok=True)
        subprocess.run([program, "--disable-simd", source, "-o", target], check=True, capture_output=True)
    found: list[dict[str, Any]] = json.loads(target.read_text(encoding="utf-8"))["commands"]
    for command in found:
        if "filename" in command:
            command["filename"] = str(CONVERTED / command["filename"])
    return found


def skips() -> list[pytest.MarkDecorator]:
    """The marks of a test that needs the suite."""
    return [
        pytest.mark.skipif(
            not names(), reason="no WebAssembly spec suite: set KUBE32_WASM_TESTSUITE to its folder"
        ),
        pytest.mark.skipif(
            bool(names()) and converter() is None, reason="no wast2json: install Debian's wabt"
        ),
    ]
