"""The command `kube32-cli build`."""

from pathlib import Path

import click

from kube32.cli.options import HERE, PATH, command_line
from kube32.client.cluster import run_verb
from kube32.console.errors import CliError
from kube32.formats.user_files import read_once
from kube32.project.source import Project
from kube32.sdk.errors import SdkError


@click.command()
@click.argument("folder", type=PATH, metavar="[DIR]", default=HERE)
@click.option(
    "--debug",
    is_flag=True,
    help="Keep debug information, so that a simulator node reports traps with source lines.",
)
def build(folder: Path, debug: bool) -> None:
    """Compile a project and validate the module.

    DIR defaults to the current directory. A Python project needs no build; this only checks it.
    """
    from kube32.check import module as checks
    from kube32.project.build import build as build_module

    @read_once()
    def verb() -> int:
        project = Project(folder)
        if project.is_python:
            from kube32.check import python_build

            if debug:
                raise CliError("--debug does not apply to Python, whose tracebacks always have line numbers")
            python_build.show(folder)
            print(f"next: {command_line('deploy', folder)}")
            return 0
        try:
            module = build_module(project, debug=debug)
        except SdkError as error:
            raise CliError(str(error), error.code) from None
        print(module, flush=True)
        checks.show(checks.facts_of(module))
        print(f"next: {command_line('deploy', folder)}")
        return 0

    run_verb(verb)
