"""Logs where a container on a simulated board exceeds a limit of the physical board. Nothing is refused."""

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from kube32.contract import CONSTANTS, NAMES
from kube32.formats import _fat_names
from kube32.formats._capacity import resources
from kube32.kubelet.calls.buckets import TokenBucket
from kube32.kubelet.pods._flash_model import FlashModel
from kube32.system import confined
from kube32.wasm import Mount

if TYPE_CHECKING:
    from kube32.formats._board_limits import BoardLimits  # slow to import


class LimitWarnings:
    """The UsageObserver of one run of a container. It logs each limit once. `storage` has all the node's files."""

    def __init__(
        self,
        board: "BoardLimits",
        log: Callable[[str], None],
        *,
        has_memory_limit: bool,
        storage: Path | None,
    ) -> None:
        from kube32.formats._capacity.offers import offers  # slow to import

        self._offers = offers(board)
        self._flash = FlashModel(storage, self._offers.get(resources.STORAGE, 0))
        self._board = board
        self._limits = board.limits
        self._log = log
        self._has_memory_limit = has_memory_limit
        self._bucket = TokenBucket(board.limits.pod_publish_per_s, board.limits.pod_publish_burst)
        self._logged: set[str] = set()
        self._checked_path: tuple[str, ...] = ()

    def published(self, topic: str, size: int) -> None:
        limits = self._limits
        is_retried = topic.startswith(NAMES.device_topic_prefix)  # by the driver libraries
        if size > limits.pod_payload_bytes:
            self._warn(
                f"publishes messages of at most {limits.pod_payload_bytes} bytes",
                f"one on {topic!r} has {size}; shorten or split it",
            )
        elif not (is_retried or self._bucket.take()):
            self._warn(
                f"lets a pod publish {limits.pod_publish_burst} messages at once and then "
                f"{limits.pod_publish_per_s} per second",
                f"would refuse one on {topic!r}; publish less often",
            )

    def received(self, topic: str, size: int) -> None:
        if size > (most := self._limits.pod_payload_bytes):
            self._warn(
                f"receives messages of at most {most} bytes",
                f"one on {topic!r} has {size}; shorten or split it",
            )

    def memory_grew(self, size: int) -> None:
        """The planner checks a container that has a limit."""
        most = min(self._offers[resources.DEFAULT_MEMORY], self._offers[resources.REQUESTS])
        if size > most and not self._has_memory_limit:
            self._warn(
                f"gives a pod without a memory limit at most {most >> 10}Ki",
                f"this one has grown to {size >> 10}Ki; set a limit with --memory",
            )

    def observe(self, mount: Mount) -> None:
        """Follows the growth of a volume."""
        if mount.shared is not None:
            mount.on_growth = partial(self._empty_dir_grew, mount.path)
        elif mount.claim and self._board.has_card_slot:
            mount.on_change = partial(self._check_card_name, mount.source)
        elif mount.claim and self._offers[resources.STORAGE]:  # the planner warns of a board without any
            mount.on_change = self._check_flash
            mount.measure = self._flash.space

    def _check_flash(self, _: tuple[str, ...]) -> None:
        capacity = self._offers[resources.STORAGE]
        limit = f"stores {capacity} bytes of files"
        if limit not in self._logged and self._flash.used() > capacity:
            self._warn(limit, "those of all its pods together take more; delete old data")

    def _check_card_name(self, root: Path, path: tuple[str, ...]) -> None:
        if not path or path == self._checked_path:
            return
        self._checked_path, name = path, path[-1]
        if not _fat_names.is_valid(name):
            self._warn("keeps files on a FAT card", f"would refuse the name {name!r}; {_fat_names.ADVICE}")
            return
        with suppress(OSError):
            for other, _ in confined.entries(root, path[:-1]):
                if other != name and _fat_names.folded(other) == _fat_names.folded(name):
                    self._warn(
                        "ignores the case of file names, and dots and spaces at their end",
                        f"would take {name!r} and {other!r} for one file; rename one",
                    )

    def _empty_dir_grew(self, path: str, size: int, files: int) -> None:
        limits = self._limits
        if files > limits.pod_empty_dir_files:
            self._warn(f"holds at most {limits.pod_empty_dir_files} files in {path}", f"there are {files}")
        usage = f"the files have {size}; keep them in a PVC"
        if self._board.has_psram and size > limits.pod_empty_dir_bytes:
            self._warn(f"holds at most {limits.pod_empty_dir_bytes} bytes in {path}", usage)
        elif not self._board.has_psram and size > CONSTANTS.board_empty_dir_bytes:
            self._warn(
                f"may lack the memory for over {CONSTANTS.board_empty_dir_bytes} bytes in {path}", usage
            )

    def _warn(self, limit: str, usage: str) -> None:
        if limit not in self._logged:
            self._logged.add(limit)
            self._log(f"{NAMES.limit_prefix}{self._board.title} {limit}, and {usage}")
