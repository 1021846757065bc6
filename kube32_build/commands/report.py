"""The command kube32-build report."""

import json
import platform
import sys
from collections.abc import Callable
from functools import wraps
from pathlib import Path
from typing import Any

import click

from kube32 import __version__
from kube32.console.errors import UserError
from kube32.system.disk import write_atomic
from kube32_build.commands.device import needing_extra, with_port
from kube32_build.device.errors import Exit


def _always_writes(verb: Callable[..., None]) -> Callable[..., None]:
    """Writes what `verb` has added to the dictionary `found`, however it ends."""

    @wraps(verb)
    def writes(file: Path, **options: Any) -> None:
        with needing_extra():
            if not file.parent.is_dir():
                raise UserError(f"{file}: the directory does not exist")
            found = _about_computer()
            try:
                verb(found=found, **options)
            except BaseException as error:
                found["incomplete"] = True
                # The error's own message may have a MAC address.
                if isinstance(error, UserError) and error.code == Exit.PORT:
                    found.setdefault("cause", "the board's serial port was not found, or could not be used")
                raise
            finally:
                _write(file, found)

    return writes


def _about_computer() -> dict[str, Any]:
    return {
        "kube32": f"kube32-build {__version__}",
        "computer": f"{platform.system()} {platform.machine()}, Python {platform.python_version()}",
    }


@click.command()
@click.argument(
    "file", type=click.Path(path_type=Path, dir_okay=False), default="board-report.json", metavar="[FILE]"
)
@click.option(
    "--kubeconfig",
    type=click.Path(path_type=Path),
    help="Path to the kubeconfig (default: $KUBECONFIG or ~/.kube/config).",
)
@click.option("--context", default="", help="Kubeconfig context to use.")
@_always_writes
@with_port
def report(kubeconfig: Path | None, context: str, port: Any, found: dict[str, Any]) -> None:
    """Write a board's measurements for a bug report.

    FILE (default: board-report.json) gets versions, the last crash, memory and stack usage, and the times of a test
    pod's migration to the board and back. It omits passwords, tokens, addresses and names.
    """
    from kube32.client.cluster import Target
    from kube32_build.device.report import fill

    fill(
        found, port, Target(kubeconfig, context, ""), lambda text: print(f"warning: {text}", file=sys.stderr)
    )


def _write(file: Path, found: dict[str, Any]) -> None:
    try:
        write_atomic(file, json.dumps(found, indent=2).encode() + b"\n", mode=0o644)
    except OSError as error:
        raise UserError(f"{file}: cannot be written: {error.strerror}") from None
    print(f"Wrote {file}. Read it before you attach it to an issue.")
