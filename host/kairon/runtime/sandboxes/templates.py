"""Templates: the saved state of a booted sandbox, in ROOT/templates/NAME."""

import asyncio
import logging
import secrets
import shutil
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import Annotated, Any

from pydantic import Field

from kairon.kinds import files
from kairon.runtime import records
from kairon.runtime.errors import BadRequest, Conflict, NotFound, RuntimeFault, Unheard, VmmFault, disk_faults
from kairon.runtime.held import Held
from kairon.runtime.machines import Machines
from kairon.runtime.request import Agent, ShortName, Strict, VmRequest, read
from kairon.runtime.sandboxes import _evidence, guest
from kairon.runtime.vmm import Template

_LOG = logging.getLogger(__name__)


class TemplateRequest(Strict):
    """The body of POST /v1/templates. `commands` run in the guest's shell before its state is saved."""

    name: ShortName
    kernel: str
    image: str = ""
    vcpus: int = 1
    memory_mib: int = 512
    agent: Agent = Agent()
    egress: bool = False
    commands: list[str] = Field(default_factory=list)
    timeout_seconds: Annotated[int, Field(ge=1, le=3600)] = 300


class Templates:
    """A node's templates. One exists once its record is written, which is the last step of a build."""

    def __init__(self, root: Path, machines: Machines) -> None:
        self._root, self._machines = root, machines
        self._building: set[str] = set()
        self.items: dict[str, Template] = {}
        for folder in sorted(root.glob("*/")):
            try:
                self.items[folder.name] = Template(folder, records.read(folder))
            except RuntimeFault as error:
                _LOG.error("template %s is unusable; remove or rebuild it: %s", folder.name, error)

    def get(self, name: str) -> Template:
        """Raises NotFound."""
        if name not in self.items:
            raise NotFound(f"this node has no template {name}: see kaironctl template list")
        return self.items[name]

    def describe(self) -> list[dict[str, Any]]:
        """The templates as the API lists them."""
        shown = {"kernel", "image", "vcpus", "memory_mib", "agent"}
        return [
            {
                "name": name,
                "created_at": t.record.created_at,
                "request": t.record.request.model_dump(include=shown),
            }
            for name, t in sorted(self.items.items())
        ]

    async def build(self, order: TemplateRequest) -> None:
        """Boots a sandbox, runs the commands and saves it."""
        if order.name in self.items or order.name in self._building:
            raise Conflict(
                f"template {order.name} already exists or is being built; "
                "to rebuild a finished template, first run kaironctl template remove"
            )
        fields = order.model_dump(exclude={"egress", "commands", "timeout_seconds"})
        request = read(VmRequest, {**fields, "qga": {"enabled": True}, "sandbox": {"egress": order.egress}})
        self._building.add(order.name)
        try:
            async with self._unclaimed(request, None) as held:
                await _provision(held, order)
                await self._save(held, self._root / order.name)
            await self.discard(held)
        finally:
            self._building.remove(order.name)

    async def _save(self, held: Held, folder: Path) -> None:
        await self._machines.pause(held)
        try:
            with disk_faults(folder):
                await asyncio.to_thread(folder.mkdir, 0o700, parents=True, exist_ok=True)
                await held.live.save_template(folder)
                held.record.write(folder)
                files.sync_folder(self._root)
        except BaseException:
            shutil.rmtree(folder, ignore_errors=True)
            raise
        self.items[folder.name] = Template(folder, held.record)

    def remove(self, name: str) -> None:
        """Removes a template, even an unusable one. Its sandboxes are independent copies."""
        folder = self._root / name
        if name in self._building:
            raise Conflict(f"template {name} is being built; remove it after the build finishes")
        if self.items.pop(name, None) is None and not folder.exists():
            raise NotFound(f"this node has no template {name}: see kaironctl template list")
        with disk_faults(folder), suppress(FileNotFoundError):
            files.remove(folder / records.FILE)
            shutil.rmtree(folder)

    def resolve(self, request: VmRequest) -> VmRequest:
        """Completes a request from its template. Raises BadRequest for what the saved guest cannot have."""
        record = self.get(request.template).record
        saved = record.request
        inherited = {
            field: getattr(saved, field)
            for field in ("kernel", "image", "vcpus", "memory_mib", "qga", "agent", "hugepages", "numa_node")
        }
        if request.cpu_model not in ("", model := record.hardware.cpu_model):
            raise BadRequest(f"cpu_model differs from that of template {request.template} ({model}): omit it")
        for field, value in inherited.items():
            if field in request.model_fields_set and getattr(request, field) != value:
                raise BadRequest(
                    f"{field} differs from that of template {request.template} ({value or 'none'}): omit it"
                )
        for field, given in (
            ("volumes", request.volumes),
            ("cloud-init", request.cloud_init),
            ("its own MAC address", request.network.mac),
        ):
            if given:
                raise BadRequest(f"a sandbox from a template cannot have {field}")
        return request.model_copy(update=inherited | {"cpu_model": ""})

    async def clone(self, request: VmRequest) -> Held:
        """Returns a paused, unclaimed copy for a resolved request. Raises VmmFault if its guest fails."""
        async with self._unclaimed(request, self.get(request.template)) as held:
            await held.live.resume()
            await guest.reseed(held.live)
            # The claim sets it again, which is faster once an emulator has translated that code.
            await guest.set_clock(held.live)
            await self._machines.pause(held)
            _evidence.check_copy(held)
        return held

    @asynccontextmanager
    async def _unclaimed(self, request: VmRequest, template: Template | None) -> AsyncIterator[Held]:
        """Yields a new machine, which is deleted if the block fails."""
        anonymous = request.model_copy(update={"name": f"sandbox-{secrets.token_hex(6)}", "ttl_seconds": 0})
        held, _ = await self._machines.create(anonymous, template=template, unclaimed=True)
        try:
            yield held
        except BaseException:
            await self.discard(held)
            raise

    async def discard(self, held: Held) -> None:
        """Deletes an unclaimed machine."""
        with suppress(NotFound):
            await self._machines.delete(held.record.id)


async def _provision(held: Held, order: TemplateRequest) -> None:
    try:
        await held.live.ask_agent("guest-ping", {}, order.timeout_seconds)
    except Unheard as error:
        raise VmmFault(
            f"{error}; the guest's kernel must support virtio-mmio, and qemu-guest-agent must start at boot. "
            f"Last console output: {_evidence.last_console_output(held)!r}"
        ) from None
    # A guest in which these fail is refused now, instead of in every copy.
    await guest.reseed(held.live)
    await guest.set_clock(held.live)
    for command in order.commands:
        await guest.shell(held.live, command, f'"{command}"', order.timeout_seconds)
