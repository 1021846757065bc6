"""Lists the commands of a source tree with their options and arguments.

To add a release to flags.json.xz: python -m tests.unit.releases.flags COMMIT

A listing maps each command to its parameters: an option by each of its spellings, and an argument by its position.
"""

import json
import lzma
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import click

LISTINGS = Path(__file__).with_name("flags.json.xz")


def read():
    return json.loads(lzma.decompress(LISTINGS.read_bytes()))


def _parameters(command):
    found, position = {}, 0
    for parameter in command.params:
        is_option = isinstance(parameter, click.Option)
        position += not is_option
        facts = {
            "values": 0 if is_option and (parameter.is_flag or parameter.count) else parameter.nargs,
            "repeats": parameter.multiple,
            "required": parameter.required,
            "choices": sorted(map(str, getattr(parameter.type, "choices", ()))),
        }
        names = [*parameter.opts, *parameter.secondary_opts] if is_option else [f"argument {position}"]
        found |= dict.fromkeys(names, facts)
    return found


def listing(programs):
    """`programs` maps names to click commands. Hidden commands and options are included."""
    found = {}
    for name, command in programs.items():
        found[name] = _parameters(command)
        if isinstance(command, click.Group):
            context = click.Context(command)
            found |= listing(
                {
                    f"{name} {child}": command.get_command(context, child)
                    for child in command.list_commands(context)
                }
            )
    return found


def differences(old, new):
    """Why a command line that `old` accepts would be refused by `new`."""
    for command, before in old.items():
        if command not in new:
            yield f"{command} is missing"
            continue
        for name, now in new[command].items():
            if now["required"] and not before.get(name, {}).get("required"):
                yield f"{command} requires {name}"
        for name, was in before.items():
            now = new[command].get(name)
            if now is None:
                yield f"{command} lost {name}"
            elif now["values"] not in (was["values"], -1) or was["repeats"] > now["repeats"]:
                yield f"{command} {name} takes another number of values"
            elif now["choices"] and not set(was["choices"] or [""]) <= set(now["choices"]):
                yield f"{command} {name} lost a value"


def current():
    from pkgutil import resolve_name

    from tests.unit.reference.cli import PROGRAMS

    return listing({name: resolve_name(target) for name, target in PROGRAMS.items()})


def _add(commit):
    with tempfile.TemporaryDirectory() as tree:
        subprocess.run(
            ["tar", "x"], input=subprocess.check_output(["git", "archive", commit]), cwd=tree, check=True
        )
        environment = os.environ | {"PYTHONPATH": f"{tree}/host:{tree}"}
        found = json.loads(
            subprocess.check_output([sys.executable, "-P", __file__], cwd=tree, env=environment)
        )
    listings = (read() if LISTINGS.exists() else {}) | {commit: found}
    LISTINGS.write_bytes(lzma.compress(json.dumps(listings, sort_keys=True).encode()))


if __name__ == "__main__":
    if len(sys.argv) > 1:
        _add(sys.argv[1])
    else:
        print(json.dumps(current()))
