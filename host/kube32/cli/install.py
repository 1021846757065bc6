"""The command `kube32-cli install`."""

from pathlib import Path

import click

from kube32.cli.options import PATH
from kube32.console.errors import UserError
from kube32.contract import paths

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
    raise SystemExit(_install(packages, project, index, force=force))


def _install(packages: tuple[str, ...], project: Path, index: str, *, force: bool) -> int:
    from kube32.python.analysis import package_gaps
    from kube32.python.source import packages as source_packages

    if not project.is_dir():
        raise UserError("no such folder", file=project)
    built_in = {path.stem for path in (paths.FIRMWARE / "modules" / "python" / "lib").iterdir()}
    download = source_packages.Download(index)
    try:
        for package in packages:
            is_versioned = "/" not in package or package.startswith(("github:", "gitlab:", "codeberg:"))
            name, _, version = package.partition("@") if is_versioned else (package, "", "")
            download.add(name, version, Path())
        wanted = {
            path: data
            for path, data in download.files.items()
            if path.partition("/")[0].removesuffix(".py") not in built_in
        }
        source_packages.write(wanted, project / "lib", replaces=force)
    except OSError as error:
        raise UserError(f"{error.filename or project}: {error.strerror}", 1) from None
    for path in sorted(download.files):
        print(
            f"{project / 'lib' / path} installed"
            if path in wanted
            else f"{path} skipped: the module is built in"
        )
    for path, data in sorted(download.files.items()):
        if path.endswith(".py"):
            is_installed = path in wanted
            gaps = (
                package_gaps.of_installed(project, path)
                if is_installed
                else package_gaps.of_skipped(path, data)
            )
            for gap in gaps:
                click.echo(f"warning: {gap}", err=True)
    return 0
