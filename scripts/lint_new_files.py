"""Runs clang-tidy, ESLint and ShellCheck on the files that were added after those checks' baseline.

`make deps` installs the linters. A missing one is reported and skipped, or is an error with --strict.
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from functools import cache
from pathlib import Path

from kube32_build.generate import firmware
from lint_headers import Headers

from kube32.boards import catalog
from kube32.contract import paths, shared_cache

BASELINE = "9676abcf"
BUILD = paths.build_dir() / "lint"
ESLINT = paths.build_dir() / "toolchain" / "eslint" / "node_modules"
IDF = Path("firmware/platform/esp32s3/idf")
INCLUDES = ("firmware", "firmware/include", IDF, BUILD / "generated", BUILD / "idf")
TIDY_FLAGS = ("-xc++", "-std=gnu++20", "-w", *(f"-I{path}" for path in INCLUDES))
TIDY_OPTIONS = ("--quiet", "--config-file=.clang-tidy")


class Unavailable(Exception):
    """A check cannot run on this machine."""


@cache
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
    """Checks C++ files. A file that has passed in any clone is skipped until its key changes."""
    program = tool("clang-tidy")
    sources = [path for path in files if path.suffix in (".cpp", ".hpp")]
    if not sources:
        return True
    write_headers()
    folders = search_path(program)
    keys = cache_keys(program, folders, sources)

    def check(batch: list[Path]) -> bool:
        unchecked = [path for path in batch if shared_cache.load(keys[path]) is None]
        findings = findings_in(program, unchecked, batch)
        print(*findings.values(), sep="", end="", flush=True)
        passed = [path for path in unchecked if path not in findings]
        for path, key in cache_keys(program, folders, passed).items():
            if key == keys[path]:  # no input was edited during the check
                shared_cache.store(key, b"passed")
        return not findings

    with ThreadPoolExecutor(os.cpu_count()) as pool:
        results = list(pool.map(check, batches(sources)))
    shared_cache.trim()
    return all(results)


def search_path(program: str) -> list[str]:
    """The folders in which clang-tidy looks for headers, including the system's."""
    command = [program, *TIDY_OPTIONS, os.devnull, "--", *TIDY_FLAGS, "-v"]
    report = subprocess.run(command, capture_output=True, text=True, check=False).stderr
    listed = re.search(r"<\.\.\.> search starts here:\n(.*?)End of search list", report, re.DOTALL)
    if listed is None:
        sys.exit(f"clang-tidy did not list its header folders:\n{report}")
    return [line.strip() for line in listed[1].splitlines()]


def cache_keys(program: str, folders: list[str], files: list[Path]) -> dict[Path, str]:
    """A file's key covers the program, its configuration, this script with its flags, the file and its headers."""
    installed = Path(program).stat()
    settings = "".join(Path(name).read_text(encoding="utf-8") for name in (".clang-tidy", __file__))
    common = f"{installed.st_size} {installed.st_mtime_ns} {settings}"
    headers = Headers(folders)
    return {path: f"{common} {path} {headers.digest(path)}" for path in files}


def findings_in(program: str, files: list[Path], batch: list[Path]) -> dict[Path, str]:
    """clang-tidy's output for each failing file. `files` are the members of `batch` that have no cached result."""
    if len(files) > 1 and passes_together(program, files):
        return {}
    # Files of one batch may clash, so only a file's own result counts as a failure.
    findings = {}
    for path in files:
        command = [program, *TIDY_OPTIONS, str(path), "--", *TIDY_FLAGS]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode:
            findings[path] = done.stdout + done.stderr
    # A file may compile only after others of its batch. It passes with an empty cache, so it must pass now.
    has_compile_error = any("clang-diagnostic-error" in text for text in findings.values())
    if has_compile_error and files != batch and passes_together(program, batch):
        return {}
    return findings


def batches(files: list[Path]) -> list[list[Path]]:
    """Groups files by their first three folders, such as firmware/src/api."""
    groups: dict[tuple[str, ...], list[Path]] = {}
    for path in files:
        groups.setdefault(path.parent.parts[:3], []).append(path)
    return sorted(groups.values(), key=len, reverse=True)


def passes_together(program: str, batch: list[Path]) -> bool:
    """Runs clang-tidy on one source that includes the files, because most of its time goes to shared headers."""
    names = "|".join(re.escape(path.name) for path in batch)
    with tempfile.NamedTemporaryFile("w", encoding="utf-8", suffix=".cpp", dir=BUILD) as source:
        source.writelines(f'#include "{path.resolve()}" // NOLINT\n' for path in batch)
        source.flush()
        command = [program, *TIDY_OPTIONS, f"--header-filter=/({names})$", source.name, "--", *TIDY_FLAGS]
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
    parser.add_argument(
        "--among", nargs="*", type=Path, help="check only those new files that are in this list"
    )
    arguments = parser.parse_args()
    failed = False
    for linter in (shellcheck, eslint, clang_tidy):
        try:
            files = arguments.files or new_files()
            failed |= not linter([path for path in files if not arguments.among or path in arguments.among])
        except Unavailable as cause:
            print(f"{linter.__name__.replace('_', '-')} was skipped: {cause}", file=sys.stderr)
            failed |= arguments.strict
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
