"""Both ends of a live migration, as the node's agent asks for them through the adapter's socket. What is decided, and
when, stands with the agents; here a machine that a migration holds is kept from everybody else.
"""

import asyncio
import secrets
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Annotated, Any, Literal

from pydantic import BaseModel, ConfigDict, Field

from kairon.kinds import files
from kairon.kinds.naming import runtime_name
from kairon.runtime import records
from kairon.runtime.errors import BadRequest, Conflict, NotFound, NotOffered, RuntimeFault, Unprocessable
from kairon.runtime.freezes import Freezes
from kairon.runtime.held import Held
from kairon.runtime.machines import Machines
from kairon.runtime.network import flows as connections
from kairon.runtime.records import Hold, Options
from kairon.runtime.request import Name, Strict, VmRequest
from kairon.runtime.vmm import ENDED, Progress

_LONGEST_WAIT_MS = 30_000
# States of machines that can be sent: of one that is off only the disks.
MOVES = ("running", "paused", "stopped")


class Proof(Strict):
    """A file beside a volume's disk, and what is in it: who reads that sees the same disk."""

    path: str
    content: str


class Offer(Strict):
    """What the source knows of its machine: the target makes an equal one, which is to be in the state `wanted`.
    `proofs` by volume.
    """

    request: VmRequest
    wanted: Literal["running", "paused", "stopped"] = "running"
    hardware: records.Hardware
    created_at: str = ""
    proofs: dict[str, Proof] = Field(default_factory=dict)
    flows: list[connections.Flow] = Field(default_factory=list)
    files_frozen: bool = False


class Session(BaseModel):
    """What both ends know of a migration; fields for others are let through."""

    model_config = ConfigDict(extra="ignore", strict=True)
    id: Annotated[str, Field(pattern=r"^[A-Za-z0-9][A-Za-z0-9._-]*$", max_length=128)]
    namespace: Name
    machine: Name
    sourceNode: Name
    targetNode: Name
    runtimeID: str = ""
    multifdChannels: int = 0
    hardware: Offer | None = None

    @property
    def name(self) -> str:
        """The machine's name in this daemon."""
        return runtime_name(self.namespace, self.machine)


class Start(BaseModel):
    """The body of source/start."""

    model_config = ConfigDict(extra="forbid", strict=True)
    session: Session
    runtimeID: str = ""
    endpoint: Annotated[str, Field(min_length=1)]
    options: Options = Options()


class Abort(Strict):
    """Bodies of the aborts. `force` ends a guest that was committed too; `fromDisk`: the guest may have run elsewhere,
    so its memory here is old and it boots instead.
    """

    force: bool = False
    fromDisk: bool = False


class Migrations:
    """The adapter. Everything may be asked twice."""

    def __init__(self, machines: Machines, freezes: Freezes) -> None:
        self._machines = machines
        self._freezes = freezes

    def _held(self, session: str, role: str) -> Held | None:
        for held in self._machines:
            hold = held.record.hold
            if hold is not None and (hold.session, hold.role) == (session, role):
                return held
        return None

    async def go_on(self) -> None:
        """After the daemon's restart: transfers away from here are driven again."""
        for held in self._machines:
            hold = held.record.hold
            if hold is not None and hold.role == "source" and held.guest is not None:
                await held.guest.follow(hold.endpoint, hold.peer, hold.options)

    # The target.

    async def prepare(self, session: Session) -> dict[str, Any]:
        """Makes the machine that waits for the guest. What cannot be done here is no error but a reason."""
        if session.hardware is None:
            raise Unprocessable("session.hardware is required to recreate the machine on the target")
        if session.hardware.request.name != session.name:
            raise Unprocessable(
                f"session.hardware describes machine {session.hardware.request.name}, not {session.name}"
            )
        backend = self._machines.vmm.backend
        held = self._held(session.id, "destination")
        if held is None:
            try:
                held = await self._receive(session, session.hardware)
            except (NotOffered, BadRequest) as error:
                return _supported(backend, "", str(error))
        assert held.record.hold is not None
        return _supported(backend, held.record.hold.endpoint, "")

    async def _receive(self, session: Session, offer: Offer) -> Held:
        await asyncio.to_thread(_check_proofs, offer)
        record = records.new(offer.request, self._machines.vmm.backend)
        record.hardware, record.wanted = offer.hardware, offer.wanted
        record.files_frozen = offer.files_frozen
        record.link_down = None
        record.created_at = offer.created_at or record.created_at
        record.hold = Hold(
            session=session.id,
            role="destination",
            peer=session.sourceNode,
            options=Options(multifdChannels=session.multifdChannels),
        )
        held, _ = await self._machines.receive(record)
        if tap := record.request.network.tap:
            try:
                await connections.replace(tap.address, offer.flows)
            except RuntimeFault:
                await self.abort(session.id)
                raise
        return held

    async def commit(self, session: str) -> None:
        """The guest is here from now on, and only here: it runs, unless it was paused or off."""
        held = self._held(session, "destination")
        if held is None:
            if not self._arrived(session):
                raise NotFound(f"migration {session} has no incoming guest on this node")
            return
        async with held.lock:
            if held.record.hold is None:
                return
            if held.record.wanted == "stopped":
                if held.status == "receiving":
                    raise Conflict(
                        f"the disk of machine {held.record.request.name} has not been transferred yet"
                    )
                await self._machines.turn_off(held)
            else:
                await held.live.take_over(held.record.wanted == "paused")
            before = held.record.hold, held.record.arrived
            held.record.hold, held.record.arrived = None, held.record.hold
            try:
                held.write()
            except RuntimeFault:
                held.record.hold, held.record.arrived = before  # so that a retry writes it
                raise
            self._freezes.arrived(held)
            held.tell()

    def _arrived(self, session: str) -> Held | None:
        for held in self._machines:
            if held.record.arrived is not None and held.record.arrived.session == session:
                return held
        return None

    async def arrival(self, session: str, wait_ms: int = 0) -> dict[str, Any]:
        """Where the guest is on its way here. While it is only expected, `wait_ms` waits for it."""
        if (expected := self._held(session, "destination")) is not None:
            await _wait_while(expected, lambda: expected.status == "receiving", wait_ms)
        held = self._held(session, "destination") or self._arrived(session)
        if held is None:
            raise NotFound(f"migration {session} has no incoming guest on this node")
        hold = held.record.hold or held.record.arrived
        return {
            "status": held.status,
            "committed": held.record.hold is None,
            "sourceNode": hold.peer if hold else "",
            "runtimeID": held.record.id,
            "guestIP": held.answer()["guest_ip"],
        }

    async def abort(self, session: str, force: bool = False) -> None:
        """Removes the machine that waited. Returns when its process is gone."""
        if held := self._held(session, "destination"):
            await self._machines.delete(held.record.id, session)
        elif arrived := self._arrived(session):
            if not force:
                raise Conflict(f"the guest of migration {session} is already running on this node")
            await self._machines.delete(arrived.record.id, shutdown_s=0)

    # The source.

    async def offer(self, runtime: str) -> dict[str, Any]:
        """What a target needs to know of the machine, with a new proof beside each volume."""
        held = self._machines.get(runtime)
        record, held.offer_is_stale = held.record, False
        proofs = {}
        for name, path in record.proofs().items():
            content = secrets.token_hex(16)
            proofs[name] = Proof(path=str(path), content=content)
            try:
                await asyncio.to_thread(files.write, path, content.encode())
            except OSError as error:
                raise RuntimeFault(
                    f"cannot write the file that tests whether volume {name} is shared: {error}; "
                    f"check that kairon-runtime on the source node can write to {path.parent}"
                ) from None
        offer = Offer(
            request=record.request,
            wanted="running" if record.wanted == "creating" else record.wanted,
            hardware=record.hardware,
            created_at=record.created_at,
            proofs=proofs,
            files_frozen=record.files_frozen,
        )
        if tap := record.request.network.tap:
            offer.flows = await connections.tracked(tap.address)
        return offer.model_dump(mode="json")

    async def start(self, order: Start) -> dict[str, Any]:
        """Begins to send the guest."""
        session = order.session
        held = self._machines.get(order.runtimeID or session.runtimeID)
        async with held.lock:
            record = held.record
            if record.request.name != session.name:
                raise Conflict(
                    f"runtime ID {record.id} belongs to machine {record.request.name}, not {session.name}"
                )
            if record.hold is not None:
                if record.hold.session != session.id:
                    raise Conflict(
                        f"machine {session.name} is locked by migration {record.hold.session}; "
                        "retry when that migration has finished"
                    )
                return self._progress(held)
            if held.status not in MOVES:
                raise Conflict(
                    f"machine {session.name} cannot migrate while it is {held.status}; "
                    "retry when it is running"
                )
            self._machines.refuse_if_frozen(held)
            if held.offer_is_stale:
                raise Conflict(
                    f"a state of machine {session.name} was saved or restored while the migration was prepared, "
                    "and saved VM states are not transferred: start a new migration"
                )
            if record.files_frozen and not (session.hardware and session.hardware.files_frozen):
                raise Conflict(
                    f"the file systems of machine {session.name} were frozen after the migration was prepared; "
                    "retry when the snapshot has finished"
                )
            record.hold = Hold(
                session=session.id,
                role="source",
                peer=session.targetNode,
                transfer=secrets.token_hex(8),
                endpoint=order.endpoint,
                options=order.options,
            )
            try:
                held.write()
            except RuntimeFault:
                record.hold = None
                raise
            try:
                if held.guest is None:
                    await self._machines.lay_open(held)
                await held.live.send(order.endpoint, session.targetNode, order.options)
            except BaseException:
                await self._back(held, from_disk=False)
                raise
            return self._progress(held)

    def _progress(self, held: Held) -> dict[str, Any]:
        assert held.record.hold is not None
        progress = (held.guest and held.guest.progress) or Progress(
            phase="failed", message="the guest's process has exited"
        )
        return {"transferID": held.record.hold.transfer, **progress.as_json()}

    async def progress(self, session: str, transfer: str, wait_ms: int = 0) -> dict[str, Any]:
        """The state of a transfer. Waits up to `wait_ms` for its end: earlier responses would add to the downtime."""
        held = self._sending(session, transfer)
        hold = held.record.hold
        await _wait_while(
            held, lambda: held.record.hold is hold and self._progress(held)["phase"] not in ENDED, wait_ms
        )
        return self._progress(self._sending(session, transfer))

    def _sending(self, session: str, transfer: str) -> Held:
        held = self._held(session, "source")
        if held is None or held.record.hold is None or held.record.hold.transfer != transfer:
            raise NotFound(f"transfer {transfer} of migration {session} not found")
        return held

    async def stop(self, session: str, from_disk: bool = False) -> None:
        """The guest stays, or runs again, on this node."""
        held = self._held(session, "source")
        if held is not None:
            async with held.lock:
                if held.record.hold is not None:
                    await self._back(held, from_disk)

    async def _back(self, held: Held, from_disk: bool) -> None:
        if held.record.wanted == "stopped":
            await self._machines.turn_off(held)
        elif held.guest is not None and held.guest.status not in ("stopped", "failed"):
            paused = held.record.wanted == "paused"
            await (self._machines.restart(held) if from_disk else held.guest.come_back(paused))
            self._machines.set_clock(held)
        elif held.guest is not None:  # it has died meanwhile: the agent starts it as any other
            await held.guest.disconnect()
            held.record.error, held.guest = held.guest.error, None
        held.record.hold = None
        held.write()
        held.record.remove_proofs()
        held.tell()


async def _wait_while(held: Held, holds: Callable[[], bool], wait_ms: int) -> None:
    if wait_ms > 0:
        with suppress(TimeoutError):
            async with asyncio.timeout(min(wait_ms, _LONGEST_WAIT_MS) / 1000):
                while holds():
                    await held.changed.wait()


def _supported(backend: str, endpoint: str, reason: str) -> dict[str, Any]:
    return {
        "transferSupported": not reason,
        "endpoint": endpoint,
        "backend": backend,
        "reason": reason,
        "dataPlaneEncrypted": endpoint.startswith("qemu+tls:"),
    }


def _is_written(proof: Proof, folder: Path) -> bool:
    path = Path(proof.path)
    if path.parent != folder or not path.name.startswith(records.PROOF_PREFIX) or not proof.content:
        return False
    try:
        return path.read_text(encoding="ascii") == proof.content
    except OSError, UnicodeError:
        return False


def _check_proofs(offer: Offer) -> None:
    """Raises NotOffered unless the source has written beside each volume. It could otherwise name any file here."""
    for disk in offer.hardware.disks:
        if disk.kind != "volume" or disk.is_iscsi:
            continue
        where, proof = Path(disk.path).parent, offer.proofs.get(disk.name)
        if proof is None or not _is_written(proof, where):
            raise NotOffered(
                f"volume {disk.name} is not shared: {where} is not the same directory on both nodes; "
                "mount the same shared storage at that path on both"
            )
