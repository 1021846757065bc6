"""The state of a container on disk, while its node is stopped (node/keeper.py writes it).

It lies in the pod's own folder, as a snapshot (K32S), or as the reason why there is none. It is used once: the snapshot
is deleted, durably, before the container's first call. So a node that is killed or loses power later never goes back to
an older state.
"""

import asyncio
import logging
import time
from collections.abc import Iterable
from pathlib import Path

from kube32.contract import K32S, Limits
from kube32.formats.duration import human
from kube32.formats.k32s import Encoder, Snapshot, SnapshotRefused, decode
from kube32.kubelet.pods.freezer import FrozenState, StoredSnapshot, snapshot_headers
from kube32.kubelet.pods.restore import RestoreFailed
from kube32.system.disk import atomic_file, is_passing, sync_directory
from kube32.system.files import follow_alias
from kube32.system.names import child, shown
from kube32.wasm import Instance

_LOG = logging.getLogger(__name__)
_CHUNK = 1 << 20


def saved_pods(pods: Path, except_uids: Iterable[str]) -> list[str]:
    """The uids of the other pods that have a snapshot below `pods`. A folder may have a second name, by a link."""
    known = {follow_alias(child(pods, uid)).resolve() for uid in except_uids}
    return sorted(
        shown(folder.name) for folder in {f.parents[1].resolve() for f in pods.glob("*/kept/*.k32s")} - known
    )


class KeptState:
    """What is kept of one container of the pod whose folder is `directory`. Methods that write raise OSError."""

    def __init__(self, directory: Path, container: str) -> None:
        self._snapshot = child(directory / "kept", f"{container}.k32s")
        self._reason = child(directory / "kept", f"{container}.txt")
        self.age = ""

    @property
    def exists(self) -> bool:
        """Whether there is a snapshot."""
        return self._snapshot.exists()

    def write(self, chunks: Iterable[bytes | memoryview]) -> None:
        """Keeps a snapshot, whole or not at all; durable on return."""
        self._snapshot.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        with atomic_file(self._snapshot) as file:
            file.writelines(chunks)
        sync_directory(self._snapshot.parent.parent)

    def read(self) -> FrozenState:
        """Returns the snapshot as a frozen container gives it. Raises OSError."""
        data = self._snapshot.read_bytes()
        fields = dict(zip(K32S.header_fields, K32S.header.unpack_from(data), strict=True))
        headers = snapshot_headers(fields["image_sha256"], data[-K32S.trailer_bytes :], fields["pod_time_ms"])
        return FrozenState(StoredSnapshot(data), headers, lambda: None)

    def add(self, sections: dict[str, bytes], limits: Limits) -> None:
        """Adds what another node needs, unless it is there. Raises OSError, and SnapshotRefused if it is damaged."""
        snapshot = decode(self._snapshot.read_bytes(), limits=limits)
        if not sections.keys() <= snapshot.own.keys():
            snapshot.own.update(sections)
            self.write(Encoder(snapshot).chunks())

    def refuse(self, reason: str) -> None:
        """Keeps the reason why there is no snapshot."""
        self._reason.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        self._reason.write_text(reason, encoding="utf-8")

    def take_reason(self) -> str:
        """Returns the reason why there is no snapshot, "" if nobody wrote one, and forgets it."""
        try:
            reason = self._reason.read_text(encoding="utf-8")
            self._reason.unlink()
        except OSError:
            return ""
        return reason

    async def remove(self) -> None:
        """Deletes the snapshot, durably. `age` says from then on how old it was, for people.

        Raises OSError if it is still there. Then the container must not serve: it could go back to this state later.
        """
        try:
            self.age = human(max(0.0, time.time() - self._snapshot.stat().st_mtime))
            self._snapshot.unlink()  # not in a thread: the node may be about to write it anew
        except FileNotFoundError:
            return
        try:
            await asyncio.to_thread(sync_directory, self._snapshot.parent)
        except OSError as error:
            # The file is gone, and with it the only other copy: what runs from it has to go on.
            _LOG.warning(
                "cannot sync the deletion of %s, so it may reappear after a power loss: %s",
                self._snapshot,
                error.strerror,
            )

    async def fill(self, instance: Instance) -> Snapshot:
        """See StateSource. Raises OSError if the snapshot cannot be read now."""
        return await asyncio.to_thread(self._fill, instance)

    def _fill(self, instance: Instance) -> Snapshot:
        reader = instance.restorer()
        try:
            with self._snapshot.open("rb") as file:
                while chunk := file.read(_CHUNK):
                    reader.feed(chunk)
            snapshot = reader.finish()
            instance.apply(snapshot)
        except SnapshotRefused as refused:
            raise RestoreFailed(str(refused), refused.cause_name) from None
        except OSError as error:
            if is_passing(error):
                raise
            raise RestoreFailed(f"{self._snapshot.name}: {error.strerror}") from None
        return snapshot
