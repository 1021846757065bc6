"""The command `kube32-cli inspect`."""

from pathlib import Path

import click

from kube32.cli.options import PATH, output_option, wants_json
from kube32.console.output import print_json


@click.command()
@click.argument("file", type=PATH, metavar="FILE.k32s")
@output_option
def inspect(file: Path, output: str) -> None:
    """Show the contents of a snapshot file.

    Prints its header, sections, globals and channels. Exits with 1 if it is corrupt.
    """
    from kube32.operations.migration import snapshots

    as_json = wants_json(output)
    facts = snapshots.read(file)
    if as_json:
        print_json(facts)
    else:
        snapshots.show(facts)
    raise SystemExit(1 if facts["problem"] else 0)
