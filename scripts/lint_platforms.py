"""Type-checks the simulator and the tools for Windows and macOS.

A whole mypy run for each would triple the cost of `make lint`. Only the standard library differs between systems, so
this checks the files that use a name which its stubs define per platform, and does not follow their other imports.
"""

import ast
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from importlib.resources import files
from pathlib import Path

SYSTEM = Path("host/kube32/system")
SOURCES = (Path("host/kube32"), Path("kube32_build"))
# On Windows, the commands refuse before they use these files.
NOT_ON_WINDOWS = (
    "host/kube32/sim/console.py",
    "kube32_build/rigs/cloud_image.py",
    "kube32_build/packaging/container.py",
    "kube32_build/qemu/",
    "kube32_build/system_packages.py",
)
_OPTIONS = (
    *("--config-file=", "--no-site-packages", "--follow-imports=skip"),
    *("--ignore-missing-imports", "--check-untyped-defs", "--no-error-summary", f"--cache-dir={os.devnull}"),
)
_MISSING = re.compile(r"\[(attr-defined|name-defined|call-arg)\]$")
_USE = re.compile(r"\b(\w+)\.(\w+)|^ *from (\w+) import (.+)", re.MULTILINE)


def _defined(statements: list[ast.stmt], *, per_platform: bool) -> Iterator[str]:
    for node in statements:
        if isinstance(node, ast.If):
            differs = per_platform or "platform" in ast.dump(node.test)
            yield from _defined([*node.body, *node.orelse], per_platform=differs)
        elif per_platform:
            for part in (
                node,
                *getattr(node, "names", ()),
                *getattr(node, "targets", ()),
                getattr(node, "target", None),
            ):
                if name := getattr(part, "name", None) or getattr(part, "id", None):
                    yield name


def platform_names() -> set[str]:
    """The module-level names of the standard library that some system lacks or defines differently."""
    stubs = (stub.read_bytes() for stub in Path(str(files("mypy")), "typeshed", "stdlib").rglob("*.pyi"))
    trees = (ast.parse(stub) for stub in stubs if re.search(rb"(?m)^ *(el)?if .*sys\.platform", stub))
    return {"platform", *(name for tree in trees for name in _defined(tree.body, per_platform=False))}


def can_differ(file: Path, names: set[str]) -> bool:
    """Whether a file uses one of these names from the standard library."""
    source = file.read_text(encoding="utf-8")
    imported = set(re.findall(r"(?m)^ *(?:import|from) (\w+)", source)) & sys.stdlib_module_names
    return any(
        (owner or module) in imported and not names.isdisjoint(re.findall(r"\w+", attribute or members))
        for owner, attribute, module, members in _USE.findall(source)
    )


def errors(platform: str, chosen: list[Path]) -> list[str]:
    """All errors in kube32.system. Elsewhere only missing names count, because most types are unknown here."""
    command = [sys.executable, "-m", "mypy", *_OPTIONS, f"--platform={platform}", *map(str, chosen)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode > 1 or done.stderr:
        return [done.stdout + done.stderr]
    lines = [line for line in done.stdout.splitlines() if ": error: " in line]
    return [f"{platform}: {line}" for line in lines if line.startswith(str(SYSTEM)) or _MISSING.search(line)]


def main() -> int:
    """Prints the errors, and returns the exit code."""
    names = platform_names()
    sources = sorted(file for folder in SOURCES for file in folder.rglob("*.py"))
    chosen = [file for file in sources if file.parent == SYSTEM or can_differ(file, names)]
    found = errors("darwin", chosen)
    found += errors("win32", [file for file in chosen if not file.as_posix().startswith(NOT_ON_WINDOWS)])
    print("\n".join(found) or f"Success: {len(chosen)} files type-check for macOS and Windows")
    return bool(found)


if __name__ == "__main__":
    sys.exit(main())
