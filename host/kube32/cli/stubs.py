"""The command `kube32-cli stubs`."""

from pathlib import Path

import click

from kube32.cli.options import PATH
from kube32.console.errors import UserError
from kube32.console.messages import CLI


@click.command()
@click.argument("folder", type=PATH, metavar="[DIR]", default=Path())
@click.option("--force", is_flag=True, help="Also replace the stubs that this command did not write.")
def stubs(folder: Path, *, force: bool) -> None:
    """Write Python stubs and YAML schemas for editors.

    They go to the project's folder `typings`. The settings of VS Code and Pyright are created if they are missing.
    A new project already has all of these; run this command again after an upgrade.
    """
    from kube32.project import editors
    from kube32.project.files import files_of

    if not folder.is_dir():
        raise UserError(f"{folder} is not a directory: give a project's folder")
    has_python = not files_of(folder).language or bool(files_of(folder).python_drivers)
    warnings = editors.update(folder, has_python=has_python, force=force)
    for warning in warnings:
        CLI.warn(warning)
    print(f"{folder / 'typings'}: wrote {'the stubs and schemas' if has_python else 'the schemas'}")
