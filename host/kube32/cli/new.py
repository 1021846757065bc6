"""The command `kube32-cli new`."""

from pathlib import Path

import click

from kube32.cli.options import PATH, command_line
from kube32.project.files import PYTHON_MAIN
from kube32.project.source import (
    DEVICE_TEMPLATES,
    EMPTY_TEMPLATE,
    LANGUAGE_NAMES,
    PYTHON,
    PYTHON_TEMPLATES,
    TEMPLATES,
)
from kube32.sdk.languages import LANGUAGES
from kube32.system import shell


@click.command()
@click.argument("folder", type=PATH, metavar="DIR")
@click.option("--lang", default="", metavar="|".join(LANGUAGE_NAMES), help="Source language of a pod.")
@click.option(
    "--template",
    default="http",
    show_default=True,
    metavar="NAME",
    help=f"Project template. With --lang: {', '.join(TEMPLATES)}. "
    f"In Python: {', '.join(PYTHON_TEMPLATES)}. "
    f"Without code: {', '.join(DEVICE_TEMPLATES)}, {EMPTY_TEMPLATE}.",
)
def new(folder: Path, lang: str, template: str = "http") -> None:
    """Create a project in DIR.

    The templates for a pod are an HTTP service, a Cardputer app with screen and keys, a pod that reads a sensor,
    and a Device driver. live-chart is a page that plots a sensor. The others have only Devices and rules,
    and need no compiler.
    """
    from kube32.project.new import new_project

    new_project(folder, lang, template)
    if template == EMPTY_TEMPLATE:
        print(f"{folder}: created a project without code. List its Devices in {folder / 'devices.yaml'}")
        return
    if template in DEVICE_TEMPLATES:
        print(f"{folder}: created a project without code. Its wiring is in {folder / 'README.md'}")
        print(f"next: {shell.in_folder(folder, 'kube32-cli test')}")
        return
    if lang == PYTHON or template in PYTHON_TEMPLATES:
        print(f"{folder}: created a project in Python. Its source is {folder / PYTHON_MAIN}")
        print(f"next: {command_line('deploy', folder)}")
        return
    kind = LANGUAGES[lang]
    print(f"{folder}: created a project in {kind.title}. Its source is {folder / kind.main}")
    print(f"next: {shell.in_folder(folder, 'kube32-cli build')}")
