"""What a container takes along beside its state when it is saved or moved, and takes up again where it goes on.

Its files (emptyDir volumes), its log, what it got from ConfigMaps and Secrets, its workload's saved state, and the pod
that it is of: each is a section of the snapshot (docs/internals/formats.md).
"""

import asyncio
from dataclasses import dataclass, field
from typing import Protocol

from kube32.contract import text
from kube32.formats.k32s import Snapshot, SnapshotRefused
from kube32.kubelet.calls.logs import ContainerLog
from kube32.kubelet.inputs.empty_dirs import EmptyDirs
from kube32.kubelet.pods.restore import RestoreFailed
from kube32.kubelet.state.context import PodContext
from kube32.kubelet.state.pod_status import ContainerRecord
from kube32.model import saved_pod
from kube32.model.footprint import Footprint
from kube32.model.luggage import Config, SavedLog, read_config, read_log, write_config, write_log
from kube32.model.objects import Obj


class Owner(Protocol):
    """The container, as far as its luggage is concerned."""

    name: str
    record: ContainerRecord
    log: ContainerLog | None
    previous_log: ContainerLog | None

    @property
    def config(self) -> Config | None:
        """What the current run got from ConfigMaps and Secrets."""


class Luggage:
    """Packs what a container has. `stays`: it goes on in this pod's own folder, where its files are."""

    def __init__(self, context: PodContext, container: Owner, *, stays: bool = False) -> None:
        self._context = context
        self._container = container
        self.stays = stays
        self._limits = context.node.limits

    async def blockers(self) -> list[str]:
        """Why it cannot be packed, as far as that can be said while the container runs."""
        files = self._files()
        return [] if self.stays or files.discard else await asyncio.to_thread(files.blockers)

    async def footprint(self) -> Footprint:
        """The sizes of the files and the configuration that a snapshot would hold."""
        files = self._files()
        found = await asyncio.to_thread(files.footprint) if files else {}
        if (config := self._config()) is not None:
            found["configBytes"] = len(config) if len(config) <= self._limits.k32s_config_bytes else 0
        return found

    async def pack(self) -> tuple[dict[str, bytes], list[str]]:
        """The sections by name, and the blockers. The container must be frozen."""
        config, limit = self._config(), self._limits.k32s_config_bytes
        log = asyncio.to_thread(write_log, self._log())
        sections = {"LOG": await log}
        if config is not None and len(config) > limit:
            self._context.event(
                "ConfigLeftBehind", container=self._container.name, found=len(config), limit=limit
            )
        elif config is not None:
            sections["CONFIG"] = config
        if self.stays:
            return sections, []
        more, blockers = await self.for_elsewhere()
        return {**sections, **more}, blockers

    async def for_elsewhere(self) -> tuple[dict[str, bytes], list[str]]:
        """What only another node needs, and the blockers. The container must be frozen, or not run."""
        sections, blockers = {"POD": saved_pod.write(self._context.pod, self._container.name)}, list[str]()
        if (states := self._context.node.saved_states) is not None:
            try:
                if (state := await asyncio.to_thread(states.section, self._context.pod)) is not None:
                    sections["STATE"] = state
            except OSError:
                blockers.append(text.blockers.state_unreadable())
        if files := self._files():
            packed = await asyncio.to_thread(files.pack)
            sections["FILES"] = packed.content
            if not files.discard:
                blockers += packed.left
            elif packed.left:
                self._context.event(
                    "FilesLeftBehind", container=self._container.name, cause="; ".join(packed.left)
                )
        return sections, blockers

    def _files(self) -> EmptyDirs:
        return EmptyDirs(self._context.pod, self._context.directory, self._limits)

    def _config(self) -> bytes | None:
        found = self._container.config
        return None if found is None else write_config(found)

    def _log(self) -> SavedLog:
        most, container = self._limits.k32s_log_bytes, self._container
        previous = container.previous_log
        return SavedLog(
            [] if container.log is None else container.log.last(most),
            [] if previous is None else previous.last(most),
            container.record.last_terminated,
            container.record.restart_count,
        )


@dataclass(slots=True)
class Unpacked:
    """What a run begins with. `config` is None if nobody knows what it had: it is read anew then."""

    config: Config | None = None
    log: SavedLog = field(default_factory=SavedLog)


async def unpack(snapshot: Snapshot, pod: Obj, context: PodContext) -> Unpacked:
    """Puts the files and the saved state in place, and returns the rest. Raises RestoreFailed or OSError."""
    own = snapshot.own
    try:
        found = Unpacked(
            read_config(own["CONFIG"]) if "CONFIG" in own else None,
            read_log(own["LOG"]) if "LOG" in own else SavedLog(),
        )
        if "FILES" in own:
            files = EmptyDirs(pod, context.directory, context.node.limits)
            await asyncio.to_thread(files.unpack, own["FILES"])
        if "STATE" in own and context.node.saved_states is not None:
            await asyncio.to_thread(context.node.saved_states.restore, pod, own["STATE"])
    except SnapshotRefused as refused:
        raise RestoreFailed(str(refused), refused.cause_name) from None
    return found
