"""What a virtual machine monitor must do for the daemon. `qemu` does it for real, `fake.py` without a guest."""

import asyncio
from collections.abc import Callable
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Protocol

from kairon.runtime.records import Disk, Machine, Options

Changed = Callable[[], None]
ENDED = ("completed", "failed", "cancelled")
DISK_FULL = "the host's disk is full"


@dataclass(slots=True)
class Progress:
    """How far a transfer is. `phase` is one of setup, copying, active, switchover and those of `ENDED`."""

    phase: str = "setup"
    message: str = ""
    ram_transferred: int = 0
    ram_remaining: int = 0
    ram_total: int = 0
    total_time_ms: int = 0
    downtime_ms: int = 0

    def as_json(self) -> dict[str, Any]:
        """With the names of the adapter's contract."""
        words = {name: name.split("_") for name in asdict(self)}
        return {
            w[0] + "".join(p.capitalize() for p in w[1:]): getattr(self, name) for name, w in words.items()
        }


@dataclass(frozen=True, slots=True)
class Template:
    """The directory with a saved guest, and the record of the machine that it ran in."""

    folder: Path
    record: Machine


class Channel(Protocol):
    """The way to an agent inside a guest."""

    async def ask_agent(
        self, command: str, arguments: dict[str, Any], patience_s: float, listens_s: float = 0
    ) -> Any:
        """A command to the agent inside the guest. Raises Unheard if it does not get it within `listens_s`, which is
        `patience_s` if it is 0.
        """


class Guest(Channel, Protocol):
    """A machine's process. Methods raise VmmFault when it refuses or does not answer in time."""

    @property
    def status(self) -> str:
        """running, paused, receiving; stopped or failed once it has ended."""

    @property
    def error(self) -> str:
        """Why it failed."""

    @property
    def stall(self) -> str:
        """Why it stopped although nobody paused it. It stays set until `retry` finds that the guest kept running."""

    @property
    def storage_error(self) -> str:
        """The last failure of a disk, even if it is over."""

    @property
    def cpu_vendor(self) -> str:
        """The host's, if the guest sees it."""

    @property
    def progress(self) -> Progress | None:
        """Of the transfer away from here."""

    @property
    def pid(self) -> int: ...

    @property
    def started(self) -> int:
        """When the process began: a number used again is told by it."""

    async def pause(self) -> None: ...

    async def resume(self) -> None: ...

    async def set_link(self, is_up: bool) -> None:
        """Connects or disconnects the network card. The guest cannot undo that, not even by a reboot."""

    async def retry(self) -> None:
        """Resumes a stalled guest, or clears `stall` if the last attempt succeeded."""

    async def stop(self, patience_s: float) -> str:
        """Asks the guest to shut down, ends the process after `patience_s`, returns when it is gone.

        Returns why the guest had to be forced off: "" if it shut down, or if `patience_s` is 0.
        """

    async def save(self, tag: str) -> None:
        """Keeps memory, processors, devices and disks under a name. The guest goes on as it was."""

    async def snapshots(self) -> list[str]: ...

    @property
    def second_agent(self) -> Channel:
        """The agent on the second channel."""

    async def delete_snapshot(self, tag: str) -> None:
        """Deletes a saved state."""

    async def save_template(self, folder: Path) -> None:
        """Writes a paused guest's state and local disk into `folder`, and ends the process."""

    async def open_port(self, port: int) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        """Connects to a TCP port of a sandbox."""

    async def plug(self, vcpus: int = 0, memory_mib: int = 0) -> None:
        """Adds processors and memory."""

    async def resize(self, disk: Disk, size: int) -> None:
        """Enlarges a disk to `size` bytes and notifies the guest."""

    async def send(self, endpoint: str, peer: str, options: Options) -> None:
        """Begins to move the guest to node `peer`. Raises NotOffered for what is not supported."""

    async def follow(self, endpoint: str, peer: str, options: Options) -> None:
        """Goes on with that after the daemon's restart."""

    async def come_back(self, paused: bool) -> None:
        """Ends a transfer that is not committed: the guest is here again as it was, running or `paused`. Does no harm
        when there was none.
        """

    async def take_over(self, paused: bool) -> None:
        """Lets a guest that was loaded run here, or wait `paused`. Doing it twice does no harm."""

    async def disconnect(self) -> None:
        """Leaves the process alone: the daemon ends, the guest does not."""


class Vmm(Protocol):
    """Starts machines, and finds those that a former daemon started. `changed` is called for each new state."""

    backend: str
    # The speculation controls that a booting guest does not get, because another node lacks them.
    withheld_cpu_controls: frozenset[str]

    def capabilities(self) -> dict[str, Any]: ...

    async def prepare(self, machine: Machine, folder: Path) -> None:
        """Chooses the hardware and makes the disks. Raises BadRequest, NotOffered or NoRoom."""

    async def start(
        self, machine: Machine, folder: Path, changed: Changed, tag: str = "", *, still: bool = False
    ) -> Guest:
        """Boots it, or goes on from the state that was saved as `tag`. `still`: no processor begins, as when only the
        disks of a machine that is off are to be sent.
        """

    async def clone(self, machine: Machine, folder: Path, changed: Changed, template: Template) -> Guest:
        """Chooses the hardware, copies the disk and loads the state of a template. The guest is paused."""

    async def find(self, machine: Machine, folder: Path, changed: Changed) -> Guest | None:
        """The process of a machine, if it still runs."""

    async def receive(
        self, machine: Machine, folder: Path, source: str, changed: Changed
    ) -> tuple[Guest, str]:
        """Waits for the guest from node `source`; the endpoint to send it to. Raises NotOffered, with the reason."""

    async def saved(self, machine: Machine, folder: Path) -> list[str]:
        """The tags of a machine that does not run."""
