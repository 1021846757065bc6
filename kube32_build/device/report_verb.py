"""The command kube32-build report."""

import json
import sys
from pathlib import Path
from typing import Any

import click

from kube32.formats.disk import write_atomic
from kube32_build.device.errors import DeviceError, Exit
from kube32_build.device.verbs import with_port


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
@with_port
def report(file: Path, kubeconfig: Path | None, context: str, port: Any) -> None:
    """Write a board's measurements for a bug report.

    FILE (default: board-report.json) gets versions, memory and stack usage, and the times of a test pod's migration
    to the board and back. It omits passwords, tokens, addresses and names.
    """
    from kube32.cli.cluster import Target
    from kube32_build.device.report import _fill

    if not file.parent.is_dir():
        raise DeviceError(f"{file}: the directory does not exist", Exit.INPUT)
    found: dict[str, Any] = {}
    try:
        _fill(
            found,
            port,
            Target(kubeconfig, context, ""),
            lambda text: print(f"warning: {text}", file=sys.stderr),
        )
    except BaseException:
        found["incomplete"] = True
        raise
    finally:
        _write(file, found)


def _write(file: Path, found: dict[str, Any]) -> None:
    try:
        write_atomic(file, json.dumps(found, indent=2).encode() + b"\n", mode=0o644)
    except OSError as error:
        raise DeviceError(f"{file}: cannot be written: {error.strerror}", Exit.INPUT) from None
    print(f"Wrote {file}. Read it before you attach it to an issue.")
