"""The store of a control plane, on a journal in the data directory; with --ephemeral in memory alone.

The journal is that of profile laptop, whatever the profile. With --enable-flash it is as small as the flash of a board,
and one that was read from a board is taken in its size.
"""

import asyncio
import time
from itertools import chain
from pathlib import Path

from kube32.boards.cluster_limits import control_plane_limits
from kube32.console.errors import UserError
from kube32.console.messages import SIM
from kube32.contract import CONSTANTS, Limits, limits_for
from kube32.formats.k32l import Geometry
from kube32.formats.times import clock_is_set
from kube32.sim.options import SimOptions
from kube32.sim.temporary_limits import shortened
from kube32.store.flash import FileFlash, FlashError
from kube32.store.journal import Journal, open_log
from kube32.store.recovery import LogUnreadable
from kube32.store.store import Store

JOURNAL = "kube32/store/journal.img"
_LAPTOP = "laptop"
# Whose journal --enable-flash gives a laptop, and how a journal of each size is opened.
_FLASH = "sim"
_BOARDS = ("sim", "board")
_STARTS = {
    _LAPTOP: "without --enable-flash",
    "sim": "with --enable-flash",
    "board": "with --enable-flash --profile board",
}


def limits_of(options: SimOptions) -> Limits:
    """The limits of the profile, with those of the journal that is wanted."""
    limits = control_plane_limits(limits_for(options.profile), options.psram_bytes)
    limits = limits.replace(**_journal_numbers(_journal_profile(options)))
    return limits if options.enable_flash else shortened(limits)


def _journal_profile(options: SimOptions) -> str:
    """The profile that has the wanted journal. One of a board's that is there already is taken as it is."""
    if not options.enable_flash:
        return _LAPTOP
    wanted = _FLASH if options.profile == _LAPTOP else options.profile
    path = options.data_dir / JOURNAL
    found = path.stat().st_size if path.exists() else 0
    return next((p for p in (wanted, *_BOARDS) if limits_for(p).journal_bytes == found), wanted)


def _journal_numbers(profile: str) -> dict[str, int]:
    limits = limits_for(profile)
    numbers = {name: value for name, value in limits.items() if name.startswith("journal_")}
    # The largest object has to fit a small journal.
    return numbers if profile == _LAPTOP else {**numbers, "store_value_bytes": limits.store_value_bytes}


async def open_store(options: SimOptions, limits: Limits) -> Store:
    """The store with what its journal has. If that cannot be read it raises UserError and writes nothing."""
    path = options.data_dir / JOURNAL
    if options.ephemeral:
        if path.exists():
            raise UserError(
                f"{options.data_dir} contains a cluster's objects, which --ephemeral would not serve: start "
                "without that flag, or choose another --data-dir"
            )
        return Store(limits)
    return await asyncio.to_thread(_open, options, limits)


def _open(options: SimOptions, limits: Limits) -> Store:
    path = options.data_dir / JOURNAL
    _check_size(path, options, limits)
    _check_missing(path, options)
    sectors = limits.journal_bytes // Geometry(1).sector_bytes
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        flash = FileFlash.open(path, Geometry(sectors))
    except FlashError as error:
        raise UserError(str(error)) from None
    except OSError as error:
        raise UserError(f"{path.parent}: {error.strerror or error}") from None
    try:
        log = open_log(flash, limits)
    except LogUnreadable as error:
        flash.close()
        raise UserError(
            f"{path} cannot be read: {error}; nothing was written to it (run kube32-cli journal check for details)"
        ) from None
    except FlashError as error:
        flash.close()
        raise UserError(str(error)) from None
    journal = Journal(log, limits, first_revision=_revision_by_the_clock() if log.sizes() else 0)
    store = Store(limits, journal=journal, keeps_periodic=options.snapshots is not None)
    journal.start()
    _say(path.name, journal)
    return store


def _check_size(path: Path, options: SimOptions, limits: Limits) -> None:
    """Raises UserError, which says what to do, if the journal was made with other flags."""
    size = path.stat().st_size if path.exists() else limits.journal_bytes
    made = next((how for profile, how in _STARTS.items() if limits_for(profile).journal_bytes == size), "")
    if size != limits.journal_bytes and made:
        raise UserError(
            f"{path} was created {made}. Use the same flags, or convert it: kube32-cli journal salvage {path} "
            f"--to NEW --profile {_journal_profile(options)} (then replace the journal with NEW)"
        )


def _check_missing(path: Path, options: SimOptions) -> None:
    """Raises UserError if there are saved pods, but no journal any more: a start would delete them as nobody's."""
    saved = chain.from_iterable(seat.directory.glob("pods/*/kept/*.k32s") for seat in options.seats)
    if not path.exists() and (found := next(saved, None)):
        raise UserError(
            f"{path} is missing, but there are saved pods of its cluster, such as {found}: restore the "
            f"journal, or delete {found.parents[2]} to start an empty cluster"
        )


def _revision_by_the_clock() -> int:
    """Returns a revision above all that this cluster can have given out until now.

    Somebody may have put back an older copy of the journal. Revisions that are given out again would let the watches
    of clients that know the newer ones go on where they must not.
    """
    seconds = time.time() - CONSTANTS.wall_clock_min_s
    return int(seconds * CONSTANTS.revisions_per_s) if clock_is_set() else 0


def store_facts(store: Store) -> dict[str, int | float | str]:
    """What K32_CMD:STORE answers."""
    if store.journal is not None:
        return {"journal": JOURNAL, **store.journal.stats()}
    return {"journal": "none, objects are kept in memory", **store.stats()}


def _say(name: str, journal: Journal) -> None:
    """Prints a line if something is lost, and one if a stop interrupted a write that nobody had been told of."""
    for places, meaning in (
        (journal.faults, "a region is damaged, and its records are lost"),
        (journal.torn, "the last shutdown interrupted an unacknowledged write"),
    ):
        if places:
            more = f" (and {len(places) - 1} more)" if len(places) > 1 else ""
            SIM.say(f"{name}: {meaning}: {places[0]}{more}")
