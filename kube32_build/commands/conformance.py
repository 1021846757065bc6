"""The command line of kube32-build conformance."""

from pathlib import Path
from typing import Any

import click

from kube32.boards.catalog import Board
from kube32.cli.conformance_options import OPTION_SECTIONS, shared_options
from kube32.console.option_sections import OptionSections
from kube32.system import shell
from kube32_build.commands import chosen
from kube32_build.commands.device import needing_extra, psram_option, sha256_option


@click.command(cls=OptionSections, sections=OPTION_SECTIONS)
@click.argument("board", type=chosen.BoardName(), metavar="BOARD")
@click.option(
    "--from",
    "source",
    type=click.Path(),
    metavar="IMAGE",
    help="Test a release's image archive, as a file or URL, or an image directory, instead of building.",
)
@sha256_option
@click.option(
    "--take",
    is_flag=True,
    help="Also use a board that belongs to a cluster or holds files. This erases its whole flash.",
)
@click.option(
    "--wait",
    "wait_s",
    type=click.FloatRange(0),
    default=90.0,
    show_default=True,
    metavar="SECONDS",
    help="Timeout for each step before the scenarios: booting, joining and becoming Ready.",
)
@psram_option
@click.option(
    "--port",
    "path",
    default="",
    metavar="PORT",
    help=f"Serial port, such as {shell.EXAMPLE_PORT} (default: the only connected board).",
)
@click.option("--mac", default="", metavar="MAC", help="Select the board by MAC address.")
@shared_options(junit=Path("conformance.xml"))
@click.pass_context
def conformance(
    context: click.Context,
    /,
    *,
    board: Board,
    source: str | None,
    sha256: str,
    take: bool,
    wait_s: float,
    ignore_psram: bool,
    path: str,
    mac: str,
    junit: Path,
    list_only: bool,
    **options: Any,
) -> None:
    """Flash a board and compare it with the simulator.

    Builds the firmware, flashes it, and connects the board over USB to a temporary cluster with one simulated node.
    Then it runs the scenarios of kube32-cli conformance, and removes the cluster. The console log, crashes and
    memory figures are written beside the JUnit file. Exits with 0 if the board matches, 1 if it differs or restarts,
    and 2 without a verdict.
    """
    with needing_extra():
        from kube32.cli import conformance as verb
        from kube32_build.conformance.installing import Request
        from kube32_build.conformance.run import BoardRun

        request = Request(board, source, sha256, take, wait_s, ignore_psram, path, mac, junit, chosen.known())
        has_default_report = context.get_parameter_source("junit") == click.core.ParameterSource.DEFAULT
        report = None if list_only and has_default_report else junit
        code = verb.judge(
            verb.options_of(**options, _has_cable=True), report, list_only, BoardRun(request).run
        )
    raise SystemExit(code)
