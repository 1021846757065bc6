"""Generates docs/reference/cli.md from the click commands and k32node's usage text."""

import ast
import inspect
import re
from collections.abc import Iterator
from pkgutil import resolve_name

import click
from tests.unit.reference.markdown import ROOT, prose, table

PROGRAMS = {
    "kube32-sim": "kube32.sim.command:app",
    "kube32-cli": "kube32.cli.command:app",
    "kube32-build": "kube32_build.main:app",
    "kaironctl": "kairon.ctl.main:main",
    "kairon-controller": "kairon.controller.main:main",
    "kairon-node": "kairon.node.main:main",
    "kairon-runtime": "kairon.runtime.main:main",
    "kairon-storage": "kairon.storage.main:main",
    "kairon-ui": "kairon.ui.main:main",
}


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


def blocks() -> Iterator[str]:
    yield "# Command-line reference"
    yield " · ".join(f"[{name}](#{name})" for name in (*PROGRAMS, "k32node"))
    yield "Every command accepts `--help`. `kubectl kairon` is an alias of `kaironctl`."
    for context in commands():
        command = context.command
        yield f"{'###' if context.parent else '##'} {context.command_path}"
        yield f"    {context.command_path} {' '.join(command.collect_usage_pieces(context))}"
        yield from map(prose, inspect.cleandoc(command.help or "").split("\n\n"))
        records = filter(None, (parameter.get_help_record(context) for parameter in command.params))
        # Some defaults are absolute paths in this checkout.
        if rows := [(f"`{name}`", prose(text.replace(f"{ROOT}/", ""))) for name, text in records if text]:
            yield table(("Parameter", "Description"), rows)
    yield "## k32node"
    yield f"```\n{_k32node_usage()}```"
