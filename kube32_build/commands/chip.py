"""The verbs of kube32-build about boards with a chip of Espressif, but for those that need one at a serial port."""

import json
from pathlib import Path
from typing import Any

import click

from kube32.boards import catalog
from kube32.boards.catalog import Board, readable
from kube32.console.errors import UserError
from kube32.console.messages import BUILD
from kube32.console.shared_help import optional_list
from kube32.system import needs_unix
from kube32.system.shell import pip_install
from kube32_build.commands import chosen, listing, signing
from kube32_build.generate import board_conflicts, project
from kube32_build.image import images
from kube32_build.image.signing import SigningKey

_PATH = click.Path(path_type=Path)


@click.command("board")
@chosen.argument
@click.option(
    "-o", "--output", type=_PATH, metavar="FOLDER", help="Output directory (default: build/firmware/BOARD)."
)
@click.option("--link", is_flag=True, help="Symlink the firmware sources instead of copying them.")
def render_board(board: Board, output: Path | None, link: bool) -> None:
    """Generate a board's firmware build directory.

    Build it with `pio run` or `idf.py build`.
    """
    place = output or project.render_folder(board)
    if link and (refusal := needs_unix("--link")):
        raise UserError(refusal)
    for note in project.write(board, place, link):
        BUILD.say(note)
    print(place)


@click.command("image")
@chosen.argument
@click.option(
    "--from",
    "source",
    type=_PATH,
    metavar="FOLDER",
    help="Build directory to package (default: the last build for BOARD).",
)
@click.option(
    "-o",
    "--output",
    type=_PATH,
    metavar="FOLDER",
    help="Output directory (default: build/firmware/BOARD/image).",
)
@click.option("--whole-flash", is_flag=True, help="Pad the merged image to the flash size, for emulators.")
@signing.option
def make_image(
    board: Board,
    source: Path | None,
    output: Path | None,
    whole_flash: bool,
    signing_key: SigningKey | None = None,
) -> None:
    """Package a build as flashable images.

    Writes the parts with their offsets and SHA-256 (flash.json), a merged image and an ESP Web Tools
    manifest. The merged image starts at 0x0, so flashing it erases the board's settings.
    """
    if not board.is_esp:
        raise UserError(f"{board.id} has no flash, so it has no image")
    place = output or images.default_folder(board)
    built = source or images.build_folder(board, project.default_folder(board))
    for part in images.make(board, built, place, whole_flash, signing_key):
        print(f"{part.offset:#010x}  {part.path.stat().st_size:8}  {part.sha256}  {part.path.name}")
    print(place / images.merged_name(board))


@click.command("boards")
@optional_list
@click.option("--json", "as_json", is_flag=True, help="Print all fields as JSON.")
@click.pass_context
def list_boards(context: click.Context, as_json: bool) -> None:
    """List the built-in and custom boards."""
    own = chosen.own_folder(context)
    found, errors = readable(own)
    for board in found:
        for conflict in board_conflicts.find(board):
            BUILD.say(conflict)
    for path in catalog.skipped(own):
        BUILD.say(
            f"skipped {path}: a board file's name may contain only letters, digits, - and _, "
            "and must start with a letter or digit"
        )
    print(listing.as_json(found) if as_json else listing.table(found), end="", flush=True)
    if not as_json:
        click.echo(listing._NOTE, err=True)
    if errors:  # boards that extend a faulty one may have the same error
        raise UserError("\nkube32-build: ".join(dict.fromkeys(map(str, errors))))


def show_sizes(board: Board, source: Path | None, against: Path | None, as_json: bool) -> None:
    """Prints what the program takes that was built for a board's chip. What is beyond its budget ends the command."""
    try:
        from kube32_build.measure import esp_sizes
    except ModuleNotFoundError as error:
        raise UserError(f"{error.name} is missing: {pip_install('kube32[boards]')}") from None
    if not board.is_esp:
        raise UserError(
            f"{board.id} has no flash to measure. Name an ESP32 board, or omit the "
            "board to measure the Xtensa build of the portable firmware code"
        )
    before = _sizes_before(against) if against else None
    built = source or images.build_folder(board, project.default_folder(board))
    found = esp_sizes.measured(board, built)
    now = found.as_json()
    if as_json:
        print(json.dumps(now, indent=2))
    else:
        print(esp_sizes.report(found, None if before is None else esp_sizes.differences(now, before)), end="")
    for warning in found.warnings():
        BUILD.warn(warning)
    if faults := found.faults():
        raise UserError("\n".join(faults))


def _sizes_before(file: Path) -> dict[str, Any]:
    """The sizes of another build. Raises UserError, OSError."""
    try:
        before = json.loads(file.read_text(encoding="utf-8"))
    except ValueError:
        before = None
    if isinstance(before, dict) and isinstance(before.get("libraries"), dict):
        return before
    raise UserError(f"{file} is not a report from kube32-build size BOARD --json")


VERBS = (list_boards, make_image)
