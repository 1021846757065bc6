"""Runs clang-tidy, ESLint and ShellCheck on the files that were added after those checks' baseline.

`make deps` installs the linters. A missing one is reported and skipped, or is an error with --strict.
"""

import argparse
import hashlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from kube32_build.generate import firmware

from kube32.boards import catalog
from kube32.contract import paths

BASELINE = "9676abcf"
BUILD = paths.build_dir() / "lint"
ESLINT = paths.build_dir() / "toolchain" / "eslint" / "node_modules"
IDF = Path("firmware/platform/esp32s3/idf")
INCLUDES = ("firmware", "firmware/include", IDF, BUILD / "generated", BUILD / "idf")


class Unavailable(Exception):
    """A check cannot run on this machine."""


def new_files() -> list[Path]:
    """Files that the baseline does not have, including uncommitted ones. Renamed files are not new."""
    added = ["diff", "--name-only", "-z", "--diff-filter=A", "--find-renames", BASELINE]
    names: list[str] = []
    for arguments in (added, ["ls-files", "-z", "--others", "--exclude-standard"]):
        done = subprocess.run([tool("git"), *arguments], capture_output=True, text=True, check=False)
        if done.returncode:
            raise Unavailable(f"this is not a git checkout that contains {BASELINE}")
        names += done.stdout.split("\0")
    return [path for path in map(Path, names) if path.is_file()]


def tool(name: str) -> str:
    """The path of a program."""
    if found := shutil.which(name):
        return found
    raise Unavailable(f"{name} is not installed; run make deps")


def passes(*command: str | Path, **environment: str) -> bool:
    """Runs a linter, and prints its output if it fails."""
    done = subprocess.run(command, capture_output=True, text=True, env=os.environ | environment, check=False)
    if done.returncode:
        print(done.stdout + done.stderr, end="", flush=True)
    return not done.returncode


def write_headers() -> None:
    """Renders the contract's headers, and replaces those of ESP-IDF with our declarations of them."""
    firmware.write(catalog.board("native"), BUILD / "generated")
    for declarations in IDF.glob("*.h"):
        for name in re.findall(r"^// --- (\S+\.h)$", declarations.read_text(encoding="utf-8"), re.MULTILINE):
            (BUILD / "idf" / name).parent.mkdir(parents=True, exist_ok=True)
            (BUILD / "idf" / name).write_text("#include <idf.h>\n", encoding="utf-8")


def clang_tidy(files: list[Path]) -> bool:
    """Checks C++ files. One that has passed is skipped until it or the configuration changes."""
    program, settings = tool("clang-tidy"), Path(".clang-tidy").read_bytes()
    write_headers()
    flags = [
        "-xc++",
        "-std=gnu++20",
        "-w",
        '-DKUBE32_EXAMPLES="examples"',
        *(f"-I{path}" for path in INCLUDES),
    ]

    # Hashed before the check, so that a file which is edited meanwhile is checked again.
    stamps = {
        path: BUILD / hashlib.sha256(settings + path.read_bytes()).hexdigest()
        for path in files
        if path.suffix in (".cpp", ".hpp")
    }

    def check(batch: list[Path]) -> bool:
        passed = batch
        if len(batch) == 1 or not passes_together(program, batch, flags):
            # Files of one batch may clash, so only a file's own result counts as a failure.
            passed = [path for path in batch if passes(program, "--quiet", path, "--", *flags)]
        for path in passed:
            stamps[path].touch()
        return passed == batch

    unchecked = [path for path, stamp in stamps.items() if not stamp.exists()]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return all(list(pool.map(check, batches(unchecked))))


def batches(files: list[Path]) -> list[list[Path]]:
    """Groups files by their first three folders, such as firmware/src/api."""
    groups: dict[tuple[str, ...], list[Path]] = {}
    for path in files:
        groups.setdefault(path.parent.parts[:3], []).append(path)
    return sorted(groups.values(), key=len, reverse=True)


def passes_together(program: str, batch: list[Path], flags: list[str]) -> bool:
    """Runs clang-tidy on one source that includes the files, because most of its time goes to shared headers."""
    names = "|".join(re.escape(path.name) for path in batch)
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", suffix=".cpp", dir=BUILD) as source:
        source.writelines(f'#include "{path.resolve()}" // NOLINT\n' for path in batch)
        source.flush()
        options = ["--quiet", "--config-file=.clang-tidy", f"--header-filter=/({names})$"]
        command = [program, *options, source.name, "--", *flags]
        return subprocess.run(command, capture_output=True, check=False).returncode == 0


def eslint(files: list[Path]) -> bool:
    """Checks JavaScript files."""
    program = tool(str(ESLINT / ".bin" / "eslint"))
    scripts = [path for path in files if path.suffix in (".js", ".mjs", ".cjs")]
    return not scripts or passes(program, "-c", "scripts/eslint.config.cjs", *scripts, NODE_PATH=str(ESLINT))


def shellcheck(files: list[Path]) -> bool:
    """Checks shell scripts, which are recognized by their suffix or their first line."""
    program = tool("shellcheck")
    shebangs = (b"#!/bin/sh", b"#!/bin/bash", b"#!/usr/bin/env bash")
    scripts = [path for path in files if path.suffix == ".sh" or path.read_bytes().startswith(shebangs)]
    return not scripts or passes(program, *scripts)


def main() -> int:
    """The command line."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="*", type=Path, help="check these instead of the new files")
    parser.add_argument("--strict", action="store_true", help="fail if a linter cannot run")
    arguments = parser.parse_args()
    failed = False
    for linter in (shellcheck, eslint, clang_tidy):
        try:
            failed |= not linter(arguments.files or new_files())
        except Unavailable as cause:
            print(f"{linter.__name__.replace('_', '-')} was skipped: {cause}", file=sys.stderr)
            failed |= arguments.strict
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
