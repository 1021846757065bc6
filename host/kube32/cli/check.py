"""The command `kube32-cli check`."""

from collections.abc import Sequence
from pathlib import Path

import click

from kube32.cli.options import HERE, PATH, command_line, output_option, wants_json
from kube32.console.errors import UserError
from kube32.console.output import print_json
from kube32.console.shared_help import board_help


@click.command()
@click.argument("file", type=PATH, metavar="[DIR|FILE.wasm]", default=HERE)
@click.option(
    "--board",
    default="",
    metavar="BOARD",
    help=board_help("Check against the pins and limits of BOARD (default: the `hardware` of test.yaml)."),
)
@click.option(
    "--devices",
    type=PATH,
    multiple=True,
    metavar="FILE",
    help="The folder or the devices.yaml of another project whose Devices this one uses; repeatable.",
)
@click.option("--strict", is_flag=True, help="Also exit with 1 after a warning.")
@output_option
def check(
    file: Path, output: str, board: str = "", devices: Sequence[Path] = (), strict: bool = False
) -> None:
    """List all mistakes in a project, or validate a module.

    It needs no cluster. For a project, it prints each error and warning with its file and line, and exits with 1
    after an error. A compiled program is built first. For a module, it lists the resources that it needs.
    """

    as_json = wants_json(output)
    if file.is_dir():
        from kube32.cli import checking

        raise SystemExit(checking.run(file, board, devices, strict=strict, as_json=as_json))
    if file.exists() and file.suffix in (".py", ".yaml"):
        raise UserError(
            f"{file} is not a module; to check its project, run: {command_line('check', file.parent)}"
        )
    if file.exists() and (board or devices or strict):
        raise UserError("--board, --devices and --strict apply only to a project's folder")
    from kube32.check import module as checks

    facts = checks.facts_of(file)
    if as_json:
        print_json(facts)
    else:
        checks.show(facts)
        print(f"next: {command_line('deploy', file)}")
