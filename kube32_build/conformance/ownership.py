"""Decides whether a run may use a board. Each check raises UserError for one that is somebody's."""

from pathlib import Path

from kube32.boards.components import CONTROL_PLANE
from kube32.console.errors import UserError
from kube32.contract import CONSTANTS, text
from kube32_build.device import journals, stored_data
from kube32_build.device.errors import Exit
from kube32_build.device.loader import Loader
from kube32_build.link.provisioning import is_linked

NODE_NAME = "conformance-board"
"""A board has this name only during a run, or after a run that did not finish."""


def refusal(cause: str, state: str = "Nothing was written") -> UserError:
    return UserError(
        f"this board {cause}. Use another board, or erase this one with --take. {state}", Exit.BOARD
    )


def is_left_by_a_run(status: dict[str, str]) -> bool:
    """Whether a board with this STATUS is still in the temporary cluster of an earlier run."""
    return status.get("node") == NODE_NAME and (is_linked(status) or _is_unconfigured(status))


def owner_of(status: dict[str, str]) -> str:
    """What makes a board with this STATUS somebody's, to follow "this board"; "" if nothing does."""
    if not status or is_left_by_a_run(status) or _is_unconfigured(status):
        return ""
    name, pods = status.get("node", "unknown"), status.get("pods", "0")
    role = "is the control plane of" if status.get("role") == CONTROL_PLANE else "belongs to"
    return f"{role} a cluster, as node {name}" + (f", and runs {pods} pod(s)" if pods != "0" else "")


def _is_unconfigured(status: dict[str, str]) -> bool:
    """The firmware has no code for this state, so its text tells."""
    has_no_server = status.get("state") == text.board.no_server()
    lacks_only_a_network = status.get("networkState") == "unconfigured" and not is_linked(status)
    return status.get("role") != CONTROL_PLANE and (has_no_server or lacks_only_a_network)


def content_of(loader: Loader, *, was_tested: bool = False) -> str:
    """What the flash holds of a user's, to follow "this board"; "" if it holds nothing.

    On a board that an earlier run has tested, the content is that run's, unless other firmware has replaced Kube32.
    """
    partitions = journals.layout(loader)
    journal = journals.journal_of(partitions)
    if was_tested and journal is not None:
        return ""
    if journal is not None and stored_data.records(loader.read(journal.offset, journal.size)):
        return "holds the objects of a cluster"
    for one in partitions:
        if (one.type, one.subtype) in stored_data.FILE_SYSTEMS:
            start = loader.read(one.offset, min(one.size, CONSTANTS.flash_storage_partition_bytes))
            if not stored_data.is_blank(start):
                return f"may hold files, in its partition {one.name}"
    return ""


def note_of(folder: Path, mac: str) -> Path:
    """The empty file that shows that an earlier run has used a board, whose flash then has traces of it."""
    return folder / "boards" / mac.replace(":", "")
