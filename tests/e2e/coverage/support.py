"""Runs projects with --coverage. In their sources, a comment such as `// =3` gives the expected count of its line."""

import os
import re
import subprocess
from pathlib import Path

from tests.conftest import BIN
from tests.support.checking import write

_EXPECTED = re.compile(r"(?://|#) =(\d+)$")


def run(folder, files, *options, code=0, has_coverage=True, **variables):
    """Returns what the command has printed."""
    write(folder, files)
    environment = os.environ | {"KUBECONFIG": str(folder / "kubeconfig")} | variables
    command = [BIN / "kube32-cli", "test", *["--coverage", "out/lcov.info"] * has_coverage, *options]
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def expected_in(files):
    """Returns the counts that the comments give, by file and line. Files without any are left out."""
    counts = {}
    for name, text in files.items():
        for number, line in enumerate(text.splitlines(), 1):
            if found := _EXPECTED.search(line):
                counts.setdefault(name, {})[number] = int(found[1])
    return counts


def counted_in(folder):
    """Returns the counts of the tracefile, in the form of `expected_in`."""
    counts = {}
    for record in (folder / "out/lcov.info").read_text().split("end_of_record\n")[:-1]:
        name = Path(re.search(r"^SF:(.*)", record, re.MULTILINE)[1]).relative_to(folder.resolve()).as_posix()
        lines = re.findall(r"^DA:(\d+),(\d+)", record, re.MULTILINE)
        counts[name] = {int(line): int(count) for line, count in lines}
        assert f"\nLF:{len(lines)}\nLH:{sum(count != '0' for _, count in lines)}\n" in record
    return counts


def calls_in(folder):
    """Returns the number of calls of each function in the tracefile."""
    found = re.findall(r"^FNDA:(\d+),(.*)", (folder / "out/lcov.info").read_text(), re.MULTILINE)
    return {name: int(count) for count, name in found}
