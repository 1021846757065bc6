"""Refuses what a container on a simulated board could not do on the real board, and logs the limit."""

import errno
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from kube32.boards.capacity import resources
from kube32.contract import CONSTANTS, NAMES, Limits
from kube32.formats import fat_names
from kube32.kubelet.calls.buckets import TokenBucket
from kube32.kubelet.pods._flash_model import FlashModel
from kube32.system import confined
from kube32.wasm import Mount

if TYPE_CHECKING:
    from kube32.boards.limits import BoardLimits  # slow to import


def with_empty_dirs_of(board: "BoardLimits", limits: Limits) -> Limits:
    """A node's limits, with the board's quotas for emptyDir volumes."""
    return limits.replace(
        pod_empty_dir_bytes=board.limits.pod_empty_dir_bytes,
        pod_empty_dir_files=board.limits.pod_empty_dir_files,
    )


class BoardGuard:
    """The Guard of one run of a container. It logs each limit once. `storage` has all the node's files.

    Only new use is refused, so a pod that was saved or migrated with more keeps its state.
    """

    def __init__(
        self,
        board: "BoardLimits",
        log: Callable[[str], None],
        *,
        has_memory_limit: bool,
        storage: Path | None,
    ) -> None:
        from kube32.boards.capacity.offers import offers  # slow to import

        self._offers = offers(board)
        self._flash = FlashModel(storage, self._offers.get(resources.STORAGE, 0))
        self._board = board
        self._limits = board.limits
        self._log = log
        self._has_memory_limit = has_memory_limit
        self._bucket = TokenBucket(board.limits.pod_publish_per_s, board.limits.pod_publish_burst)
        self._logged: set[str] = set()

    def may_publish(self, topic: str, size: int) -> bool:
        limits = self._limits
        if size > limits.pod_payload_bytes:
            self._report(
                f"publishes messages of at most {limits.pod_payload_bytes} bytes",
                f"one on {topic!r} has {size}; shorten or split it",
            )
            return False
        is_retried = topic.startswith(NAMES.device_topic_prefix)  # by the driver libraries
        if is_retried or self._bucket.take():
            return True
        self._report(
            f"lets a pod publish {limits.pod_publish_burst} messages at once and then "
            f"{limits.pod_publish_per_s} per second",
            f"one on {topic!r} was refused; publish less often",
        )
        return False

    def may_receive(self, topic: str, size: int) -> bool:
        most = self._limits.pod_payload_bytes
        if size > most:
            self._report(
                f"receives messages of at most {most} bytes",
                f"one on {topic!r} has {size}; shorten or split it",
            )
        return size <= most

    def may_grow_memory(self, size: int) -> bool:
        """The planner checks a container that has a limit."""
        most = min(self._offers[resources.DEFAULT_MEMORY], self._offers[resources.REQUESTS])
        if size <= most or self._has_memory_limit:
            return True
        self._report(
            f"gives a pod without a memory limit at most {most >> 10}Ki",
            f"this one needs {size >> 10}Ki; set a limit with --memory",
        )
        return False

    def restrict(self, mount: Mount) -> None:
        """Call it before the instance's first call. An emptyDir has its quotas from `with_empty_dirs_of`."""
        if mount.shared is not None:
            mount.before_growth = partial(self._report_empty_dir, mount.path)
        elif mount.claim and self._board.has_card_slot:
            mount.locate = partial(self._locate_on_card, mount.source)
        elif mount.claim and self._flash.capacity:  # the planner warns of a board without any
            mount.measure = self._flash.space
            mount.may_grow = self._may_grow_in_flash

    def _may_grow_in_flash(self, before: int | None, after: int) -> bool:
        if self._flash.may_grow(before, after):
            return True
        self._report(
            f"stores {self._flash.capacity} bytes of files",
            "those of all its pods together need more; delete old data",
        )
        return False

    def _locate_on_card(self, root: Path, path: tuple[str, ...]) -> tuple[str, ...]:
        found: tuple[str, ...] = ()
        for name in path:
            found += (self._name_on_card(root, found, name),)
        return found

    def _name_on_card(self, root: Path, folder: tuple[str, ...], name: str) -> str:
        """A file that exists under the exact name stays reachable, whatever its name is. Raises OSError."""
        with suppress(OSError):
            confined.status(root, (*folder, name))
            return name
        if not fat_names.is_valid(name):
            self._report("keeps files on a FAT card", f"refuses the name {name!r}; {fat_names.ADVICE}")
            raise OSError(errno.EINVAL, "not a name of FAT")
        with suppress(OSError):
            for other, _ in confined.entries(root, folder):
                if fat_names.folded(other) == fat_names.folded(name):
                    self._report(
                        "ignores the case of file names, and dots and spaces at their end",
                        f"takes {name!r} and {other!r} for one file; use one spelling",
                    )
                    return other
        return name.rstrip(". ")

    def _report_empty_dir(self, path: str, size: int, files: int) -> None:
        limits = self._limits
        if files > limits.pod_empty_dir_files:
            self._report(
                f"holds at most {limits.pod_empty_dir_files} files in {path}", f"the pod needs {files}"
            )
        usage = f"the files need {size}; keep them in a PVC"
        if size > limits.pod_empty_dir_bytes:
            self._report(f"holds at most {limits.pod_empty_dir_bytes} bytes in {path}", usage)
        elif not self._board.has_psram and size > CONSTANTS.board_empty_dir_bytes:
            self._report(
                f"may lack the memory for over {CONSTANTS.board_empty_dir_bytes} bytes in {path}", usage
            )

    def _report(self, limit: str, usage: str) -> None:
        if limit not in self._logged:
            self._logged.add(limit)
            self._log(f"{NAMES.limit_prefix}{self._board.title} {limit}, and {usage}")
