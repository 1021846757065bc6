"""The command `kube32-cli install`."""

from pathlib import Path

import click

from kube32.cli.options import PATH

_INDEX = "https://micropython.org/pi/v2"


@click.command()
@click.argument("packages", metavar="PACKAGE...", nargs=-1, required=True)
@click.option("--project", type=PATH, default=".", help="The project's folder (default: the current one).")
@click.option(
    "--index", metavar="URL", default=_INDEX, help="The package index (default: micropython-lib's)."
)
@click.option("--force", is_flag=True, help="Replace files that have other content, as for an upgrade.")
def install(packages: tuple[str, ...], project: Path, index: str, force: bool) -> None:
    """Install MicroPython packages into a project's lib folder.

    PACKAGE is a name in the index, github:OWNER/REPOSITORY[/PATH], the same with gitlab: or codeberg:, a URL, or a
    local path such as ./driver. The first three may end with @VERSION. Dependencies are also installed,
    except for modules that are built in.
    """
    from kube32.operations import packages as installing

    installed = installing.install(packages, project, index, force=force)
    for path in installed.files:
        is_written = path in installed.written
        print(
            f"{project / 'lib' / path} installed" if is_written else f"{path} skipped: the module is built in"
        )
    for gap in installed.gaps:
        click.echo(f"warning: {gap}", err=True)
