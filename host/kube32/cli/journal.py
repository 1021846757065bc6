"""The command `kube32-cli journal`."""

import contextlib
import json
import os
import sys
from collections.abc import Iterable
from pathlib import Path

import click

from kube32.cli.options import PATH, output_option, wants_json
from kube32.console.errors import UserError
from kube32.console.messages import CLI
from kube32.model.objects import Obj

_file = click.argument("file", type=PATH, metavar="FILE")


@click.group("journal")
def journal_app() -> None:
    """Inspect or salvage a journal offline.

    Reads kube32/store/journal.img from a control plane's data directory, or a journal copied from a board.
    """


def _print(lines: Iterable[str]) -> None:
    """Prints lines, and stops silently if the reader is gone (`| head`). Raises UserError if the disk is full."""
    try:
        for line in lines:
            print(line)
        # None if the caller closed it (`>&-`).
        if sys.stdout is not None:
            sys.stdout.flush()
    except OSError as error:
        with contextlib.suppress(OSError):
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        if not isinstance(error, BrokenPipeError):
            raise UserError(f"the output cannot be written: {error.strerror or error}", 1) from None


@journal_app.command()
@_file
@click.option("--live", is_flag=True, help="Print only current objects, without old versions and deletions.")
@click.option("--keys", is_flag=True, help="Print keys without values.")
@click.option("--show-secrets", is_flag=True, help="Print Secrets and the board's files (keys and tokens).")
def dump(file: Path, live: bool, keys: bool, show_secrets: bool) -> None:
    """Print each record as a line of JSON.

    If the journal is corrupt, reports the location of the first error and exits with 1.
    """
    from kube32.operations import journal

    image = journal.Image(file)
    _print(journal.dump(image, live=live, keys_only=keys, show_secrets=show_secrets))
    if image.faults:
        CLI.say(f"{file}: {image.faults[0]}")
    raise SystemExit(1 if image.faults else 0)


@journal_app.command()
@_file
def check(file: Path) -> None:
    """Check a journal for corruption.

    Reports the location of each error and exits with 1 if there are any.
    """
    from kube32.operations import journal

    image = journal.Image(file)
    if image.scan.blank:
        _print([f"{file}: erased and never used"])
        return
    faults = journal.check(image)
    torn = (f"an unfinished commit, which was never acknowledged: {line}" for line in image.torn)
    counts = f"{len(image.object_records)} live objects, {len(image.scan.records)} records"
    total = f"{counts}, {len(faults) or 'no'} fault{'' if len(faults) == 1 else 's'}"
    _print(f"{file}: {line}" for line in (*faults, *torn, total))
    raise SystemExit(1 if faults else 0)


@journal_app.command()
@_file
@output_option
def stats(file: Path, output: str) -> None:
    """Show journal usage, flash wear and estimated flash lifetime."""
    from kube32.operations import journal

    as_json = wants_json(output)
    image = journal.Image(file)
    facts = journal.stats(image)
    _print([json.dumps(facts, indent=2)] if as_json else _lines(facts))
    if image.faults:
        CLI.say(f"{file}: {image.faults[0]}")
    raise SystemExit(1 if image.faults else 0)


def _lines(facts: Obj) -> list[str]:
    capacity = f" of {facts['capacityBytes']}" if facts["capacityBytes"] else ""
    erases, life = facts["erasesPerSector"], facts["projectedLifeYears"]
    names = (f"{count} {name}" for name, count in facts["resources"].items())
    records = (f"{count} {name}" for name, count in facts["records"].items())
    return [
        f"live       {facts['liveKeys']} objects, {facts['liveBytes']}{capacity} bytes",
        f"           {', '.join(names) or 'none'}",
        *(f"           {key}  {size} bytes" for key, size in facts["biggest"]),
        f"sectors    {facts['sectorsUsed']} of {facts['sectors']} used, "
        f"sequence numbers {facts['tail']} to {facts['head']}",
        f"records    {', '.join(records) or 'none'}",
        f"revision   {facts['nextRevision']} (the first to be assigned after the next boot)",
        f"erases     {erases['least']} to {erases['most']} per sector",
        "life       "
        + (
            "unknown: too little write history to estimate flash wear"
            if life is None
            else f"{life} years at this write rate"
        ),
        f"faults     {facts['faults']} (unfinished commits: {facts['torn']})",
    ]


@journal_app.command()
@_file
@click.option("--to", type=PATH, required=True, metavar="NEW", help="New journal file; it must not exist.")
@click.option(
    "--profile",
    default="",
    help="Limits profile that sets the size of NEW: laptop, sim, board-psram or board "
    "(default: inferred from FILE, otherwise sim).",
)
def salvage(file: Path, to: Path, profile: str) -> None:
    """Copy all readable objects into a new journal.

    FILE is not modified.
    """
    from kube32.operations import journal

    count, made_for = journal.salvage(file, to, profile)
    _print([f"{to}: wrote {count} objects from {file} to a journal for --profile {made_for}"])
