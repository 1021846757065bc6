"""The command `kube32-cli build`."""

from pathlib import Path

import click

from kube32.cli.options import HERE, PATH, command_line
from kube32.console.errors import UserError
from kube32.formats.user_files import read_once
from kube32.project.source import Project


@click.command()
@click.argument("folder", type=PATH, metavar="[DIR]", default=HERE)
@click.option(
    "--debug",
    is_flag=True,
    help="Keep debug information in the module, so that a simulator node itself reports source lines.",
)
@click.option("--sizes", is_flag=True, help="Also list the module's size by function.")
def build(folder: Path, debug: bool, sizes: bool) -> None:
    """Compile a project and validate the module.

    DIR defaults to the current directory. deploy, check, test and dev build by themselves. A Python project needs no
    build; this only checks it.
    """
    from kube32.check import module as checks
    from kube32.check.sizes import table_of
    from kube32.project.build import build as build_module

    click.get_current_context().with_resource(read_once())

    project = Project(folder)
    if project.is_python:
        from kube32.check import python_build

        if debug:
            raise UserError("--debug does not apply to Python, whose tracebacks always have line numbers")
        if sizes:
            raise UserError("--sizes applies only to compiled code")
        python_build.show(folder, click.get_current_context().obj.findings)
        print(f"next: {command_line('deploy', folder)}")
        return
    module = build_module(project, debug=debug)
    print(module, flush=True)
    checks.show(checks.facts_of(module))
    if sizes:
        print("", *table_of(module), "", sep="\n")
    # Given the folder, deploy would build it again without the debug information.
    print(f"next: {command_line('deploy', module if debug else folder)}")
