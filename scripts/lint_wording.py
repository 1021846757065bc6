"""Checks the texts that users read for phrases that have a standard term. Comments and docstrings are not checked."""

import ast
import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
# Pattern -> what to write instead.
GLOSSARY = {
    r"anew|afresh": "again, or without state",
    r"(goes|go|went|going) on(?= (from|with|where|as|at|when|there)\b|[.,;:])": "resumes, or continues",
    r"mend(s|ed)?": "fix",
    r"luggage": "files, logs and configuration",
    r"on trial": "pending verification",
    r"(given|gives?) (it |them )?up": "rolled back, or abandoned",
    r"(no|has|had|have|make|makes|asks for) room|room (for|left)": "capacity, free memory, disk space or buffer",
    r"(is|are) wanted": "expected, or required",
    r"(runs|exists) already|is there already": "is already running, or already exists",
    r"is not there": "does not exist",
    r"cannot be had": "is unavailable",
    r"stands? (still|behind|in front of)": "downtime, after, or before",
    r"in one piece": "contiguous",
    r"chip's own (RAM|USB)": "internal SRAM, or USB Serial/JTAG",
    r"processor time": "CPU time",
    r"the public Kube32": "upstream Kube32",
}
PYTHON = ("host/**/*.py", "kube32_build/**/*.py", "examples/*.py", "scripts/running.py")
CPP = tuple(f"firmware/{folder}/**/*.[ch]pp" for folder in ("src", "include", "node", "platform"))
# Comments at the start of a line are for maintainers.
DATA = (
    *(
        f"host/kube32/contract/{name}.yaml"
        for name in ("messages", "messages/*", "schemas/*", "abi", "metrics")
    ),
    "host/kairon/kinds/**/*.yaml",
)
# Users read these files whole.
WHOLE = ("boards/*.yaml", "host/kube32/sdk/templates/**/*.j2", "kube32_build/templates/project/*.j2")


def python_strings(source: str) -> Iterator[tuple[int, str]]:
    """The string literals of a module, without docstrings, with their line numbers."""
    nodes = list(ast.walk(ast.parse(source)))
    docstrings = {id(node.value) for node in nodes if isinstance(node, ast.Expr)}
    for node in nodes:
        if isinstance(node, ast.Constant) and isinstance(node.value, str) and id(node) not in docstrings:
            yield node.lineno, node.value


def texts(only: set[Path]) -> Iterator[tuple[Path, int, str]]:
    """Every text that users may read, with its file and line. If `only` has files, the others are skipped."""
    for pattern in (*PYTHON, *CPP, *DATA, *WHOLE):
        for path in sorted(ROOT.glob(pattern)):
            if only and path not in only:
                continue
            source = path.read_text(encoding="utf-8")
            if pattern in PYTHON:
                yield from ((path, number, text) for number, text in python_strings(source))
                continue
            for number, line in enumerate(source.splitlines(), 1):
                if pattern in CPP:
                    yield (
                        path,
                        number,
                        " ".join(re.findall(r'"((?:[^"\\]|\\.)*)"', line.partition(" // ")[0])),
                    )
                elif pattern in WHOLE or not line.lstrip().startswith("#"):
                    yield path, number, line


_ANY = re.compile(
    "|".join(rf"\b(?P<g{index}>{pattern})\b" for index, pattern in enumerate(GLOSSARY)), re.IGNORECASE
)


def advice(text: str) -> str:
    """What to change in a text, or "" if nothing."""
    found = _ANY.search(text) if " " in text else None
    if found is None or found.lastgroup is None:
        return ""
    return f'instead of "{found[0]}", write: {list(GLOSSARY.values())[int(found.lastgroup[1:])]}'


def main() -> int:
    """Prints each finding as FILE:LINE, and fails if there is one. The arguments restrict the files."""
    only = {Path(name).resolve() for name in sys.argv[1:]}
    found = [
        f"{path.relative_to(ROOT)}:{line}: {said}"
        for path, line, text in texts(only)
        if (said := advice(text))
    ]
    for line in found:
        print(line)
    return int(bool(found))


if __name__ == "__main__":
    sys.exit(main())
