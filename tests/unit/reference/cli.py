"""Generates cli.md and kairon-cli.md in docs/reference from the click commands and k32node's usage text."""

import ast
import inspect
import re
from collections import Counter
from collections.abc import Iterator
from pkgutil import resolve_name

import click
from tests.unit.reference.markdown import ROOT, prose, table

from kube32.console.shared_help import board_help

KUBE32_PROGRAMS = {
    "kube32-sim": "kube32.sim.command:app",
    "kube32-cli": "kube32.cli.command:app",
    "kube32-build": "kube32_build.main:app",
}
KAIRON_PROGRAMS = {
    "kaironctl": "kairon.ctl.main:main",
    "kairon-controller": "kairon.controller.main:main",
    "kairon-node": "kairon.node.main:main",
    "kairon-runtime": "kairon.runtime.main:main",
    "kairon-storage": "kairon.storage.main:main",
    "kairon-ui": "kairon.ui.main:main",
}
PROGRAMS = KUBE32_PROGRAMS | KAIRON_PROGRAMS
CONVENTIONS = (
    "Every command accepts `--help`. Common options are described under their program. "
    "A command without a usage line has no arguments of its own."
)
HEADER = ("Parameter", "Description")
COMMON_FROM = 3
"""An option that this many subcommands share is described once, under its program."""
LINKED_FROM = 12
"""Other repeated options get a link to their first command, if they have this many words together."""
BOARD = board_help("")
"""Ends the help of every option that takes a board. The page says it once."""
Row = tuple[str, str]


def _walk(command: click.Command, name: str, parent: click.Context | None = None) -> Iterator[click.Context]:
    context = click.Context(command, parent, name, **command.context_settings)
    yield context
    if isinstance(command, click.Group):
        for child_name in command.list_commands(context):
            child = command.get_command(context, child_name)
            if child and not child.hidden:
                yield from _walk(child, child_name, context)


def commands() -> Iterator[click.Context]:
    """Every visible command and subcommand."""
    for name, target in PROGRAMS.items():
        yield from _walk(resolve_name(target), name)


def _k32node_usage() -> str:
    """Read from the source, so that the page can be checked without a compiler."""
    source = (ROOT / "firmware/platform/posix/node/command_line.cpp").read_text(encoding="utf-8")
    (literals,) = re.findall(r'usage =(.*?");\n', source, re.DOTALL)
    return str(ast.literal_eval(f"({literals})"))


def _rows(context: click.Context) -> list[Row]:
    records = filter(None, (parameter.get_help_record(context) for parameter in context.command.params))
    # Some defaults are absolute paths in this checkout.
    return [(name, prose(text.replace(f"{ROOT}/", "").replace(BOARD, ""))) for name, text in records if text]


def _table(header: Row, rows: list[Row]) -> str:
    return table(header, ((f"`{name}`", text) for name, text in rows))


def _common_options(subcommands: list[click.Context]) -> list[Row]:
    """Of several descriptions of one option, only the most frequent is common."""
    common: dict[str, Row] = {}
    for row, count in Counter(row for context in subcommands for row in _rows(context)).most_common():
        if count >= COMMON_FROM and row[0].startswith("-"):
            common.setdefault(row[0].split()[0], row)
    return sorted(common.values())


def _flags(rows: list[Row]) -> str:
    return ", ".join(f"`{name.split(', ')[-1].split()[0]}`" for name, _ in rows)


def _parameters(rows: list[Row], path: str, described: dict[Row, str]) -> Iterator[str]:
    """A table, and links for what earlier commands describe. `described` maps each row to the first command."""
    by_command: dict[str, list[Row]] = {}
    for row in rows:
        by_command.setdefault(described.setdefault(row, path), []).append(row)
    linked = {
        other: same
        for other, same in by_command.items()
        if other != path and (same == rows or sum(len(text.split()) for _, text in same) >= LINKED_FROM)
    }
    if own := [row for row in rows if described[row] not in linked]:
        yield _table(HEADER, own)
    for other, same in linked.items():
        yield f"As for [`{other}`](#{other.lower().replace(' ', '-')}): {_flags(same)}."


def _program(contexts: list[click.Context], described: dict[Row, str]) -> Iterator[str]:
    common = _common_options(contexts[1:])
    for context in contexts:
        rows = _rows(context)
        shared = [row for row in rows if row in common and context.parent]
        has_options = any(name.startswith("-") for name, _ in rows)
        yield f"{'###' if context.parent else '##'} {context.command_path}"
        pieces = context.command.collect_usage_pieces(context)
        if pieces[1:] not in ([], ["COMMAND [ARGS]..."]):
            yield f"    {context.command_path} {' '.join(pieces[0 if has_options else 1 :])}"
        yield from map(prose, inspect.cleandoc(context.command.help or "").split("\n\n"))
        yield from _parameters([row for row in rows if row not in shared], context.command_path, described)
        if shared:
            yield f"Common options: {_flags(shared)}."
        if common and not context.parent:
            yield _table(("Common option", "Description"), common)


def _contents(*names: str) -> str:
    return " · ".join(f"[{name}](#{name})" for name in names)


def _sections(programs: dict[str, str]) -> Iterator[str]:
    """The sections of one page. A repeated option links only to a command on the same page."""
    described: dict[Row, str] = {}
    for name, target in programs.items():
        yield from _program(list(_walk(resolve_name(target), name)), described)


def kairon_blocks() -> Iterator[str]:
    yield "# Kairon's commands"
    yield _contents(*KAIRON_PROGRAMS)
    yield (
        "These programs run and manage [virtual machines](../guide/virtual-machines.md). "
        f"`kubectl kairon` is an alias of `kaironctl`. {CONVENTIONS} "
        "The command-line reference lists the [environment variables](cli.md#environment-variables)."
    )
    yield from _sections(KAIRON_PROGRAMS)


def blocks() -> Iterator[str]:
    yield "# Command-line reference"
    yield _contents(*KUBE32_PROGRAMS, "k32node")
    yield (
        f"{CONVENTIONS}{BOARD} The [environment variables](#environment-variables) are at the end. "
        "[Kairon's commands](kairon-cli.md), for virtual machines, have their own page."
    )
    yield from _sections(KUBE32_PROGRAMS)
    yield "## k32node"
    yield f"```\n{_k32node_usage()}```"
