"""The way of a firmware into a board: look, refuse what would lose data, write, verify, start, and see it run."""

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field
from typing import Protocol

from kube32.boards.catalog import Board
from kube32.boards.partition_table import Partition
from kube32.console.errors import UserError
from kube32_build.device import identity, journals, matching, stored_data
from kube32_build.device.errors import Exit
from kube32_build.device.firmware import Firmware
from kube32_build.device.loader import Facts, Loader, Progress, connected
from kube32_build.device.ports import Port
from kube32_build.device.watching import await_start

# The first start formats the storage before the console answers.
PATIENCE_S = 30
_UNTOUCHED = "Nothing was written"
_UNFINISHED = "Flashing is incomplete, and the board will not boot. Run kube32-build flash again to resume"
_PARTLY_ERASED = "The flash may not be fully erased; run kube32-build flash again with --erase"
_UNFINISHED_ERASED = (
    "The flash has already been erased; run kube32-build flash again without --erase to resume"
)


class Screen(Protocol):
    """Where a user sees what happens."""

    def say(self, text: str) -> None:
        """Tells something that stays."""

    def progress(self, text: str, total: int) -> AbstractContextManager[Progress]:
        """Shows how far a step is."""


@dataclass(frozen=True, slots=True)
class Wishes:
    """What the user chose."""

    erase: bool = False
    dry_run: bool = False
    patience_s: float = PATIENCE_S
    """How long the board may be away, after its reset or when the connection breaks off."""
    ignore_psram: bool = False
    board_is_named: bool = True
    """Whether the user named the board, which overrides a chip package that such boards do not have."""


@dataclass(slots=True)
class Result:
    """What was done, for --json."""

    port: str
    chip: str
    mac: str
    written_bytes: int = 0
    erased: list[str] = field(default_factory=list)
    journal: str = ""
    node: dict[str, str] = field(default_factory=dict)


def flash(
    board: Board, firmware: Firmware, port: Port, wishes: Wishes, screen: Screen, known: Sequence[Board] = ()
) -> Result:
    """Writes a firmware. A refusal names those of the `known` boards that fit. Raises UserError."""
    with connected(port, board.download_mode, wishes.patience_s) as loader:
        with restarted_on_error(loader):
            if warning := check_board(board, loader.facts, wishes, known):
                screen.say(warning)
            check_size(firmware.flash_bytes, loader.facts)
            if not wishes.erase and (loss := stored_data.loss(loader, firmware.partitions)):
                raise UserError(
                    f"this image has another partition table, so the board would lose {loss}. Save what you need, "
                    f"and add --erase to erase the whole flash. {_UNTOUCHED}",
                    Exit.BOARD,
                )
        screen.say(f"{port.path}: {matching.describe(loader.facts)}")
        result = install(loader, firmware, port, wishes, screen)
    if not wishes.dry_run:
        result.node = await_firmware(loader.port, wishes)
    return result


@contextmanager
def restarted_on_error(loader: Loader) -> Iterator[None]:
    """For the steps before the first write: if one fails, the board returns to the firmware that it has."""
    try:
        yield
    except BaseException:
        loader.start()
        raise


def install(loader: Loader, firmware: Firmware, port: Port, wishes: Wishes, screen: Screen) -> Result:
    """Writes a firmware, and resets the chip. Check the chip and `stored_data.loss` first. Raises UserError."""
    facts = loader.facts
    result = Result(port.path, facts.chip, facts.mac)
    there = [] if wishes.erase else journals.layout(loader)
    old = None if wishes.erase else _old_journal(loader, there)
    outdated = firmware.to_erase(there)
    if wishes.dry_run:
        _tell_plan(firmware, outdated, old, wishes, screen)
        loader.start()
        return result
    if old is not None:
        result.journal = str(journals.save(old, facts.mac))
        screen.say(f"the journal of the old firmware is saved in {result.journal}")
    if wishes.erase:
        with _guarded(_PARTLY_ERASED), screen.progress("erasing the flash", 0):
            loader.erase_all()
        screen.say("the flash is erased")
    with _guarded(_interrupted_state(wishes, result)):
        result.written_bytes = _write(loader, firmware, outdated, old, wishes, screen)
    result.erased = ["all"] if wishes.erase else [one.name for one in outdated]
    loader.start()
    return result


def await_firmware(port: Port, wishes: Wishes) -> dict[str, str]:
    """Returns the STATUS of a board that was just flashed. Raises UserError if it does not start."""
    start = await_start(port, wishes.patience_s)
    if not start.facts:
        problem = f"the firmware is written and verified, but the board did not respond: {start.why_not}"
        if not start.has_remedy:
            problem += ". Unplug it, plug it in again, and check its output with kube32-build monitor"
            problem += identity.wsl_advice()
        raise UserError(problem, Exit.NOT_SEEN)
    return start.facts


def check_board(board: Board, facts: Facts, wishes: Wishes, known: Sequence[Board]) -> str:
    """Raises UserError if this board's firmware is not for this chip or port. Returns a warning, or ""."""
    if facts.chip != board.chip:
        raise UserError(
            f"this chip is an {facts.chip}, but {board.id} has an {board.chip}. {_UNTOUCHED}", Exit.BOARD
        )
    check_unlocked(facts)
    if not wishes.ignore_psram and (mismatch := matching.psram_mismatch(board, facts, known)):
        raise UserError(f"{mismatch}. {_UNTOUCHED}", Exit.BOARD)
    package = matching.package_mismatch(board, facts)
    if mismatch := matching.port_mismatch(board, facts) or ("" if wishes.board_is_named else package):
        raise UserError(f"{mismatch}{matching.advice(facts, known)}. {_UNTOUCHED}", Exit.BOARD)
    return package and f"warning: {package}"


def check_unlocked(facts: Facts) -> None:
    """Raises UserError if the chip's security settings keep it from running Kube32."""
    if facts.is_signed or facts.is_locked:
        what = (
            "boots only signed firmware (secure boot)"
            if facts.is_signed
            else "is locked (secure download mode)"
        )
        raise UserError(f"this chip {what}, so it cannot run Kube32. {_UNTOUCHED}", Exit.BOARD)
    if facts.is_encrypted:
        raise UserError(
            f"the flash of this chip is encrypted, so it cannot run Kube32. {_UNTOUCHED}", Exit.BOARD
        )


def check_size(needed_bytes: int, facts: Facts) -> None:
    """Raises UserError if the flash is too small."""
    if facts.flash_bytes < needed_bytes:
        raise UserError(
            f"this board has {facts.flash_bytes >> 20} MB of flash, and the firmware needs "
            f"{-(-needed_bytes >> 20)} MB. {_UNTOUCHED}",
            Exit.BOARD,
        )


def _old_journal(loader: Loader, there: list[Partition]) -> bytes | None:
    """The journal from a file of the old storage, unless the board's partition has a newer one."""
    old = journals.in_storage(loader, there)
    if old is None or not journals.revision(old):
        return None
    place = journals.journal_of(there)
    now = loader.read(place.offset, place.size) if place is not None else b""
    return old if journals.revision(old) > journals.revision(now) else None


def _tell_plan(
    firmware: Firmware, outdated: list[Partition], old: bytes | None, wishes: Wishes, screen: Screen
) -> None:
    if wishes.erase:
        screen.say("would erase the whole flash, with all settings and the cluster's state")
    for part, data in firmware.parts:
        screen.say(f"would write {part.name}, {len(data)} bytes, to {part.offset:#x}")
    for one in outdated if not wishes.erase else ():
        screen.say(f"would erase {one.name}, whose contents are not valid for the new firmware")
    if old is not None:
        screen.say("would save the journal of the old firmware to a file")
    screen.say("nothing was written")


def _interrupted_state(wishes: Wishes, result: Result) -> str:
    """Describes the board after an interruption. An earlier run may already have erased all or part of its journal."""
    if wishes.erase:
        return _UNFINISHED_ERASED
    state = f"{_UNFINISHED}; settings are intact"
    if files := " or ".join(map(str, journals.saved_files(result.mac))):
        condition = "" if result.journal else "if an earlier run moved the journal, "
        return f"{state}, but {condition}the cluster state may now exist only in {files}"
    name = journals.saved_name(result.mac)
    return f"{state}, and so is the cluster state unless an earlier run moved it to {name}"


@contextmanager
def _guarded(state: str) -> Iterator[None]:
    """If the block is interrupted, raises a UserError that includes the `state` of the board."""
    try:
        yield
    except KeyboardInterrupt:
        raise UserError(f"interrupted. {state}", Exit.BROKEN_OFF) from None
    except UserError as error:
        raise UserError(f"{error}. {state}", Exit.BROKEN_OFF) from error


def _write(
    loader: Loader,
    firmware: Firmware,
    outdated: list[Partition],
    old: bytes | None,
    wishes: Wishes,
    screen: Screen,
) -> int:
    """Returns how many bytes had to be written."""
    for one in outdated if not wishes.erase else ():
        with screen.progress(f"erasing {one.name}", 0):
            loader.erase(one.offset, one.size)
    parts = [(part.name, part.offset, data) for part, data in firmware.parts]
    place = journals.journal_of(firmware.partitions)
    if old is not None and place is not None and len(old) == place.size:
        parts.insert(0, ("journal", place.offset, old))
    written = 0
    for name, offset, data in parts:
        with screen.progress(name, len(data)) as progress:
            count = loader.write(offset, data, progress)
        written += count
        screen.say(f"{name}: {f'{count} bytes written' if count else 'unchanged'}, verified")
    return written
