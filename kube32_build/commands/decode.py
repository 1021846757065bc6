"""The command kube32-build decode."""

import sys
from pathlib import Path

import click

from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32.formats.text_files import TextError, read_bounded
from kube32_build.causes import cause_of
from kube32_build.commands.device import _decoder, _symbol_options, needing_extra

_MAX_BYTES = 64 << 20


@click.command()
@click.argument("file", default="-", metavar="[FILE|-]")
@_symbol_options
def decode(file: str, elf: Path | None, board: Board | None, source: str | None, sha256: str) -> None:
    """Name the functions in a firmware crash.

    FILE (default: standard input) is a console log, a board report, or the output of kubectl get events.
    """
    with needing_extra():
        from kube32_build.device.console import shown

        decoder = _decoder(elf, board, source, sha256)
        if decoder is None:
            raise UserError("name the firmware that crashed with --from, --board or --elf")
        name = "standard input" if file == "-" else file
        try:
            lines = _read(file).splitlines()
        except (OSError, TextError) as error:
            raise UserError(f"{name}: cannot be read: {cause_of(error)}") from None
        explained = [(line, places) for line in lines if (places := decoder.explain(line))]
        if not explained:
            raise UserError(f"{name} contains no backtrace")
        for line, places in explained:
            print(*(shown(text.encode(errors="replace")) for text in (line.strip(), *places)), sep="\n   ")
        if decoder.has_seen_other_build:
            raise UserError("a crash is from another build; give the image that the board ran")


def _read(file: str) -> str:
    """A console log may contain any bytes."""
    data = sys.stdin.buffer.read(_MAX_BYTES + 1) if file == "-" else read_bounded(Path(file), _MAX_BYTES)
    if len(data) > _MAX_BYTES:
        raise TextError(f"it exceeds the limit of {_MAX_BYTES} bytes")
    return data.decode("utf-8-sig", "replace")
