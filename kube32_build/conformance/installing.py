"""Puts the tested firmware on a board, unless the board is somebody's. Everything here blocks."""

import hashlib
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from kube32.boards.catalog import Board
from kube32.console.errors import UserError
from kube32.system import files
from kube32_build.compile import esp
from kube32_build.conformance import cable, ownership
from kube32_build.device import firmware, flashing, identity, matching, port_names, provisioning, stored_data
from kube32_build.device.firmware import Firmware, given_image
from kube32_build.device.loader import Loader, connected
from kube32_build.device.ports import Port
from kube32_build.link import control, lookup

_APP = 0  # a partition's type
_DATA_PARTITIONS = ("modules", "journal", "storage")


@dataclass(frozen=True, slots=True)
class Request:
    """The options that kube32-cli conformance does not have."""

    board: Board
    source: str | None
    sha256: str
    take: bool
    wait_s: float
    ignore_psram: bool
    path: str
    mac: str
    junit: Path
    known: Sequence[Board]
    """All board definitions, among which a refusal names those that fit."""
    clears_data: bool = False
    """Whether the files and saved state that earlier runs have left are erased."""


def image_for(request: Request, screen: flashing.Screen) -> Firmware:
    """The image of --from, or a new build. Raises UserError."""
    board, known = request.board, request.known
    image = given_image(request.source, request.sha256, screen.say)
    if image is None:
        screen.say(f"Building the firmware of {board.id}...")
        return firmware.read_for(board, esp.build(board, if_needed=True), known)
    if warning := firmware.check_for(board, image, known):
        screen.say(warning)
    return image


def digest_of(image: Firmware) -> str:
    """The SHA-256 that a node reports while it runs this image. Raises UserError."""
    slots = {one.offset for one in image.partitions if one.type == _APP}
    for part, data in image.parts:
        if part.offset in slots:
            return hashlib.sha256(data).hexdigest()
    raise UserError(f"{image.source} has no application image")


def check_owner(request: Request, port: Port) -> tuple[Port, dict[str, str]]:
    """Returns the board's port, and its STATUS unless it is silent or taken. Call it with the user's KUBE32_HOME."""
    if request.take:
        return port, {}
    port, status = identity.inspect(port, provisioning.ANSWER_S)
    status = cable.started(port, status, request.wait_s)
    if cause := ownership.owner_of(status):
        raise ownership.refusal(cause)
    if lookup.own(port, status) if status else lookup.known(port):
        raise ownership.refusal("belongs to a cluster through your USB link (see kube32-build link status)")
    return port, status


def install(request: Request, port: Port, image: Firmware, notes: Path, screen: flashing.Screen) -> None:
    """Leaves the board running `image`, without a cluster. Call it with the user's KUBE32_HOME."""
    board = request.board
    port, before = check_owner(request, port)
    erases = request.take or ownership.is_left_by_a_run(before)
    wishes = flashing.Wishes(erases, patience_s=request.wait_s, ignore_psram=request.ignore_psram)
    with connected(port, board.download_mode, wishes.patience_s) as loader:
        with flashing.restarted_on_error(loader):
            if warning := flashing.check_board(board, loader.facts, wishes, request.known):
                screen.say(warning)
            flashing.check_size(image.flash_bytes, loader.facts)
            note = ownership.note_of(notes, loader.facts.mac)
            if not erases and (cause := ownership.content_of(loader, was_tested=note.exists())):
                raise ownership.refusal(cause)
            if not erases and (loss := stored_data.loss(loader, image.partitions)):
                raise ownership.refusal(f"would lose {loss} under this image's partition table")
        screen.say(f"Flashing {port.path}: {matching.describe(loader.facts)}...")
        if request.clears_data and before and not erases:  # a silent board may still be somebody's
            _clear_data(loader, image, screen)
        flashing.install(loader, image, port, wishes, screen)
    if request.take and (link := lookup.known(replace(port, mac=port_names.digits(loader.facts.mac)))):
        control.forget(link)
        screen.say(f"Removed this computer's link to {port.path}, because the board has left its cluster")
    status = cable.started(port, flashing.await_firmware(port, wishes), request.wait_s)
    # A board that was silent before tells only now whose it is.
    if cause := ownership.owner_of(status):
        raise ownership.refusal(cause, "It has the new firmware, and has kept its settings and data")
    files.make_private_folder(note.parent)
    note.touch()
    if ownership.is_left_by_a_run(status):
        cable.release(port, request.wait_s)
    cable.clear_test(port)
    if board.hardware:
        cable.store(port, f"BOARD:{board.hardware[0].name}")


def _clear_data(loader: Loader, image: Firmware, screen: flashing.Screen) -> None:
    for one in image.partitions:
        if one.name in _DATA_PARTITIONS:
            with screen.progress(f"erasing {one.name}", 0):
                loader.erase(one.offset, one.size)
