"""The machines of this node: what each one is to be, and what the runtime has, become one call (kinds/power.yaml)."""

import asyncio
import logging
from dataclasses import replace
from http import HTTPStatus

from kairon.kinds import boot, cpu_controls, disks, files
from kairon.kinds.machine import (
    Impossible,
    adopts_only,
    copy_elsewhere,
    cpu_model,
    cpus,
    discards_disk,
    has_guest,
    has_own_disk,
    machine_of,
    memory_mib,
    ready_reason,
    refusal_of,
    runtime_name,
    specified_power,
    wanted,
)
from kairon.kinds.tables import MACHINE, NAMES, TEXTS, action, phase_of, ready_text, words
from kairon.node import _uefi_variables, network, shared_cpu_controls
from kairon.node._boot_volume import misplaced_format
from kairon.node.bound_volumes import BoundVolumes
from kairon.node.context import Context
from kairon.node.devices import Devices
from kairon.node.images import Images
from kairon.node.owners import Owners
from kairon.node.request import Parts, changed_since, host_limits, ineffective_fields, request_for
from kairon.node.runtime import Record, RuntimeFault
from kairon.node.strangers import Strangers
from kairon.node.volumes import Volumes
from kube32.client.api import ApiError
from kube32.client.conditions import with_condition
from kube32.client.finalizers import add_finalizer, remove_finalizer
from kube32.client.objects import (
    Key,
    Obj,
    annotation,
    condition,
    is_deleting,
    key_of,
    metadata_of,
    name_of,
    namespace_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.client.queue import NotYet, WorkQueue
from kube32.client.tasks import Backoff

_LOG = logging.getLogger(__name__)
_LOOK_S = 3.0
_WORKERS = 4
_NEEDS_LEAVE = ("create", "start", "resume")
_ON = ("Running", "Paused")
_VM_FIELDS = (
    "ownDisk",
    "claims",
    "volumes",
    "volumeDriver",
    "appliedVCPUs",
    "appliedMemoryMiB",
    "appliedResourceLimits",
    "machineType",
    "accelerator",
    "cpuVendor",
    cpu_controls.FIELD,
    "firmware",
    boot.ONLY_VARIABLES,
    "pendingChanges",
)
_RESTART_FIRST_S = 10.0
_RESTART_MAX_S = 300.0
# An image or a claim's disk that is missing may be put there, and nothing tells the agent.
_TRY_AGAIN_S = 15.0
# PVCs are polled: a watch would send every PVC of the cluster to every node.
_EXPAND_S = 30.0
Facts = tuple[str, str, str, int, int]


def _ended(machine: Obj, record: Record) -> Record:
    """A machine that is off, with the reason if it has ended by itself. Whoever turned it off has no reason to tell."""
    silent = record.status == "stopped" and has_guest(machine)
    if record.error or not (silent or record.status == "failed"):
        return record
    return replace(record, error=words("ended_silently"))


def _facts(record: Record) -> Facts:
    return record.state, record.guest_ip, record.error, record.vcpus, record.memory_mib


def _is_quiesced(machine: Obj) -> bool:
    """Whether a snapshot holds the guest's file systems frozen. That lasts a minute at most."""
    request = annotation(machine, NAMES.ann_quiesce_request)
    return request is not None and request == annotation(machine, NAMES.ann_quiesce_status)


def _power(machine: Obj, record: Record) -> str:
    """Like `wanted`, but by the runtime's record, because the status may not show the local disk yet."""
    power = specified_power(machine)
    if power != "Stopped" or discards_disk(machine):
        return power
    loses_variables = record.has_uefi and not annotation(machine, NAMES.ann_keep_variables)
    return "Halted" if record.request.get("image") or loses_variables else power


class Machines:
    """Keeps the runtime as the Machines of this node say."""

    def __init__(self, context: Context, images: Images) -> None:
        self._context = context
        options = context.options
        self._queue: WorkQueue[Key] = WorkQueue()
        self._images = images
        bound = BoundVolumes(context.client, options)
        self._csi = bound.csi
        self._releasing = asyncio.Lock()
        self._volumes = Volumes(context.client, options.claims, options.node, bound)
        self._devices = Devices(context.client, options.vfio_allowed)
        self._owners = Owners(options.state / "owners.json")
        self._strangers = Strangers(context, self._owners)
        self._seen: dict[str, Facts] = {}
        # Of machines that have ended by themselves, by uid: the next pause, and until when this one lasts.
        self._failures: dict[str, tuple[Backoff, float]] = {}
        # Why a deleted VM was forced off, by uid, until the status has it. The runtime reports the cause only once.
        self._forced_off: dict[str, str] = {}
        # The last storage error that was recorded as an Event, by the machine's name in the runtime.
        self._storage_errors: dict[str, str] = {}

    async def run(self) -> None:
        """Works until cancelled."""
        self._context.machines.subscribe(lambda kind, obj, old: self._queue.add(key_of(obj)))
        self._context.migrations.subscribe(lambda kind, obj, old: self._queue.add(machine_of(obj)))
        try:
            async with asyncio.TaskGroup() as group:
                group.create_task(self._queue.run(self._look_at, _WORKERS))
                group.create_task(self._look_for_ever())
                group.create_task(network.watch_policies(self._context, self._queue.add))
        finally:
            await self._images.close()

    async def _look_for_ever(self) -> None:
        """Notices what happens at the runtime by itself, such as a guest that ends."""
        while True:
            try:
                records = await self._context.runtime.all()
                self._compare(records)
                self._report_storage_errors(records)
                await self._release_abandoned()
                await self._strangers.look(records)
            except (RuntimeFault, ApiError, OSError) as error:
                _LOG.warning(
                    "cannot sync this node's machines with the cluster; retrying: %s",
                    str(error) or type(error).__name__,
                )
            except Exception:
                # An answer that is none, say. The agent must not go on without this, and seem to be well.
                _LOG.exception("cannot sync this node's machines with the cluster; retrying")
            await asyncio.sleep(_LOOK_S)

    async def _release_abandoned(self) -> None:
        """Releases the CSI volumes of machines that have left this node without being stopped."""
        for name in self._csi.users():
            async with self._releasing:
                if name in map(runtime_name, self._context.machines.items.values()):
                    continue
                try:
                    if not (await self._context.runtime.find(name)).id:
                        await self._csi.release(name)
                except Impossible as error:
                    _LOG.warning("%s", error)

    def _compare(self, records: list[Record]) -> None:
        seen = {record.name: _facts(record) for record in records}
        for key, machine in self._context.machines.items.items():
            name = runtime_name(machine)
            if seen.get(name) != self._seen.get(name):
                self._queue.add(key)
        self._seen = seen

    def _report_storage_errors(self, records: list[Record]) -> None:
        """An error may be over before any poll sees the guest stalled, so the runtime keeps the last one."""
        errors = {record.name: record.storage_error for record in records if record.storage_error}
        for machine in self._context.machines.items.values() if errors else ():
            name = runtime_name(machine)
            if name in errors and errors[name] != self._storage_errors.get(name):
                self._context.events.record(machine, TEXTS["storage_error"], error=errors[name])
        self._storage_errors = errors

    async def _look_at(self, key: Key) -> None:
        with self._context.health.look(MACHINE.kind):
            await self.reconcile(key)

    async def reconcile(self, key: Key) -> None:
        """Does what one machine needs now. Raises NotYet, or another error, to be called again."""
        context = self._context
        seen = context.machines.items.get(key)
        if seen is None:
            return
        machine = context.written_machines.newest(seen)
        if spec_of(machine).get("nodeName") != context.node:
            return
        if (migration := self._holder(machine)) is not None:
            if is_deleting(machine):
                await self._say_held(machine, migration)
                return
            await network.enforce(context, machine, await context.runtime.find(runtime_name(machine)))
            if phase_of(migration).cancellable:
                await self._say_stalled(machine)
            return
        if is_deleting(machine):
            await self._remove(machine)
            return
        try:
            machine = await add_finalizer(context.written_machines, machine, NAMES.finalizer_runtime)
            await self._carry_out(machine)
        except Impossible as error:
            self._queue.add_after(key, _TRY_AGAIN_S)
            await self._fail(machine, "Error", error)
        except RuntimeFault as error:
            is_full, text = error.status == HTTPStatus.INSUFFICIENT_STORAGE, str(error)
            if is_full and wanted(machine) == "Halted":
                text = words("halt_waits_for_space", node=context.node, error=error)
            await self._fail(machine, "Error", RuntimeFault(error.status, text))
            if not is_full:
                raise NotYet(text) from None
            self._queue.add_after(key, _LOOK_S)  # space may be freed at any time, so there is no backoff
        except ApiError as error:
            if error.is_outdated:
                raise NotYet("the machine was modified concurrently") from None
            await self._say_why(machine, error)
            raise
        except (OSError, ValueError) as error:  # a name that no file can have, say
            await self._say_why(machine, error)
            raise

    def _holder(self, machine: Obj) -> Obj | None:
        """Returns the migration that has the machine's runtime for itself, None if there is none."""
        for migration in self._context.migrations.items.values():
            if machine_of(migration) == key_of(machine) and phase_of(migration).holds_machine:
                return migration
        return None

    async def _say_held(self, machine: Obj, migration: Obj) -> None:
        """Says why a machine that was deleted is still there."""
        status = {**status_of(machine), "message": words("ready_held", migration=name_of(migration))}
        await self._context.written_machines.change_status(machine, status)

    async def _say_stalled(self, machine: Obj) -> None:
        """Reports a stall during a migration's transfer, while the status is otherwise left alone."""
        name = runtime_name(machine)
        if name not in self._seen or self._seen[name][0] != "stalled":
            return
        if (record := await self._context.runtime.find(name)).state == "stalled":
            text = words("ready_stalled", node=self._context.node, error=record.stall)
            await self._tell(machine, replace(record, error=record.stall), "Blocked", "Stalled", text)

    async def _say_elsewhere(self, machine: Obj, other: str) -> None:
        """Says that the machine waits for the node that had it. Whose the last copy is stays in the status."""
        name = "ready_disk_elsewhere" if has_own_disk(machine) else "ready_elsewhere"
        text = words(name, node=self._context.node, other=other)
        rows = with_condition(
            status_of(machine).get("conditions") or [], "Ready", "False", TEXTS[name].reason, text
        )
        status = {**status_of(machine), "phase": "Blocked", "message": text, "conditions": rows}
        await self._context.written_machines.change_status(machine, status)

    async def _remove(self, machine: Obj) -> None:
        record = await self._context.runtime.find(runtime_name(machine))
        if not self._owners.is_foreign(record, machine):
            if record.id and (forced := (await self._context.runtime.delete(record)).forced_off):
                self._context.events.record(machine, TEXTS["ready_forced_off"], error=forced)
            await self._csi.release(runtime_name(machine))
        await remove_finalizer(self._context.written_machines, machine, NAMES.finalizer_runtime)
        self._failures.pop(uid_of(machine), None)
        self._forced_off.pop(uid_of(machine), None)

    async def _take_leftover(self, machine: Obj, record: Record) -> Obj:
        """Returns the Machine if its user adopts or discards the VM of an earlier one. Otherwise raises Impossible."""
        if adopts_only(machine):
            self._owners.note(record.id, uid_of(machine))
            if annotation(machine, NAMES.ann_migration) is not None:
                return machine
            used = {"metadata": {"annotations": {NAMES.ann_adopt_only: None}}}
            return await self._context.written_machines.change(machine, used)
        if specified_power(machine) == "Stopped" and discards_disk(machine):
            return machine
        if record.status in ("running", "paused"):
            await self._context.runtime.power(record, "stop")
        raise Impossible(words("leftover_vm", node=self._context.node, name=name_of(machine)))

    async def _carry_out(self, machine: Obj) -> None:
        record = await self._context.runtime.find(runtime_name(machine))
        if self._owners.is_foreign(record, machine):
            machine = await self._take_leftover(machine, record)
        power = _power(machine, record)
        if (
            not record.id
            and not adopts_only(machine)
            and (other := copy_elsewhere(machine, self._context.node))
        ):
            # In any power state: once the status names this node, the other one deletes its copy.
            await self._say_elsewhere(machine, other)
            return
        if power in _ON:
            record = await network.enforce(self._context, machine, record)
        expansion = await self._expand_volumes(machine, record) if power != "Stopped" else ""
        while (todo := action(power, record.state)).call:
            if todo.call in ("stop", "delete") and record.status == "running" and _is_quiesced(machine):
                status = {**status_of(machine), "message": words("waits_for_thaw")}
                await self._context.written_machines.change_status(machine, status)
                return
            if todo.call == "create" and adopts_only(machine):
                text = words("ready_incoming_missing", node=self._context.node)
                await self._tell(machine, record, "Blocked", "IncomingRuntimeMissing", text)
                return
            if todo.call in _NEEDS_LEAVE and not self._may_run(machine):
                return
            ended = _ended(machine, record)
            if todo.call == "start" and ended.error and not await self._restarts(machine, ended):
                return
            if todo.call == "delete":
                machine = await _uefi_variables.store(self._context, machine, record)
            record = await self._call(machine, record, todo.call)
        if record.id:
            # The next poll must differ from what the status says, even if it equals the poll before.
            self._seen[record.name] = _facts(record)
            self._owners.note(record.id, uid_of(machine))
        else:
            record = replace(record, forced_off=self._forced_off.get(uid_of(machine), ""))
            await self._csi.release(runtime_name(machine))
        status = dict(status_of(machine))
        notes = changed_since(machine, record.request, record.cpu_model) if record.id else []
        failures = [expansion] if expansion else []
        if record.link_down and power in _ON:
            failures.append(words("link_down"))
            if not (status.get("network") or {}).get("linkDown"):
                self._context.events.record(machine, TEXTS["link_down"])
        if record.warning and record.state == "running":
            failures.append(record.warning)
            if status.get("phase") != "Running":
                self._context.events.record(machine, TEXTS["image_warning"], warning=record.warning)
        if record.state == "running":
            status |= await self._adjust(machine, record, notes, failures)
        status["pendingChanges"] = notes or None
        pending = [words("fixed_after_creation", fields=", ".join(notes))] if notes else []
        note = "; ".join(pending + failures)
        if record.request.get("volumes"):
            self._queue.add_after(key_of(machine), _EXPAND_S)
        reason, record = todo.reason, replace(record, error=record.stall or record.error)
        if reason == "StartFirst" and has_guest(machine):
            self._context.events.record(machine, TEXTS["ready_runtime_failed"], error=words("ended_silently"))
        if reason == "Halted" and specified_power(machine) == "Stopped":
            reason = TEXTS["ready_disk_kept"].reason
        if record.forced_off and reason in ("Halted", "DiskKept", "PoweredOff"):
            reason, record = "ForcedOff", replace(record, error=record.forced_off)
        text = words(ready_text(reason), node=self._context.node, error=record.error)
        if reason == "PoweredOff" and ready_reason(machine) == "ForcedOff":
            # The runtime has forgotten a deleted VM, so only the status still has the cause.
            reason, text = "ForcedOff", (condition(machine, "Ready") or {})["message"]
        if reason in ("Stalled", "ForcedOff", "DiskKept") and note:
            note = f"{text}; {note}"
        machine = await self._tell(machine, record, todo.phase, reason, text, status, note)
        self._forced_off.pop(uid_of(machine), None)
        if todo.phase == "Stopped" and discards_disk(machine):
            # The consent was for this disk, and not for the next one.
            used = {"metadata": {"annotations": {NAMES.ann_discard_disk: None}}}
            await self._context.written_machines.change(machine, used)

    async def _expand_volumes(self, machine: Obj, record: Record) -> str:
        """Returns the reason if that fails, which must not prevent a change of the power state."""
        try:
            await self._volumes.expand(namespace_of(machine), self._context.runtime, record)
        except (RuntimeFault, ApiError, OSError) as error:
            return words("claim_not_expanded", why=files.why(error))
        return ""

    async def _restarts(self, machine: Obj, record: Record) -> bool:
        """Whether a machine that has ended by itself may be started again now. If not, it comes again later."""
        now = asyncio.get_running_loop().time()
        pauses, earliest = self._failures.get(
            uid_of(machine), (Backoff(_RESTART_FIRST_S, _RESTART_MAX_S), 0.0)
        )
        if now < earliest:
            self._queue.add_after(key_of(machine), earliest - now)
            text = words("ready_runtime_failed", error=record.error)
            await self._tell(machine, record, "Error", "RuntimeFailed", text)
            return False
        self._failures[uid_of(machine)] = pauses, now + pauses.pause_s()
        self._context.events.record(machine, TEXTS["ready_restarted"], error=record.error)
        return True

    def _may_run(self, machine: Obj) -> bool:
        """Whether the controller has passed the machine as it is now: quota and placement."""
        passed = condition(machine, "Scheduled") or {}
        now = metadata_of(machine).get("generation")
        return passed.get("status") == "True" and passed.get("observedGeneration") == now

    async def _call(self, machine: Obj, record: Record, verb: str) -> Record:
        runtime = self._context.runtime
        if verb in ("create", "start"):
            await shared_cpu_controls.update(self._context)
        if verb == "create":
            async with self._releasing:
                pass  # the volumes of its last stay here may be in teardown
            if fields := ", ".join(ineffective_fields(machine)):
                # The CPU model outlasts the VM. A stored machine that has run with these fields still starts.
                if not status_of(machine).get("cpuModel"):
                    raise Impossible(words("fields_refused", fields=fields))
                self._context.events.record(machine, TEXTS["fields_ignored"], fields=fields)
            request = await self._request(machine)
            if found := await asyncio.to_thread(misplaced_format, request):
                raise Impossible(words("boot_volume_not_raw", found=found))
            await self._confirm(machine)
            return await runtime.create(request)
        if verb == "delete":
            deleted = await runtime.delete(record)
            self._forced_off[uid_of(machine)] = deleted.forced_off
            return deleted
        return await runtime.power(record, verb)

    async def _confirm(self, machine: Obj) -> None:
        """Asks the API server anew: a watch that is late may show a machine that has moved away, and runs elsewhere."""
        now = await self._context.client.get(MACHINE, name_of(machine), namespace_of(machine))
        if (uid_of(now), metadata_of(now).get("generation")) != (
            uid_of(machine),
            metadata_of(machine).get("generation"),
        ):
            raise NotYet("the machine was modified concurrently")

    async def _request(self, machine: Obj) -> Obj:
        spec = spec_of(machine)
        kernel = (spec.get("runtime") or {}).get("kernel")
        parts = Parts(
            cpu_model=cpu_model(machine, recreated=True),
            image=await self._images.path(spec.get("image") or {}),
            kernel=await self._images.path({"path": kernel}),
            volumes=await self._volumes.disks(machine),
            devices=await self._devices.addresses(machine),
            policies=tuple(await network.rules_at_creation(self._context, machine)),
            uefi_variables=await _uefi_variables.load(self._context, machine),
        )
        return request_for(machine, parts)

    async def _adjust(self, machine: Obj, record: Record, notes: list[str], failures: list[str]) -> Obj:
        """Gives a running machine the limits, CPUs and memory that were changed. Returns what it has now.

        Fields that need a restart are added to `notes`, and the messages of failed changes to `failures`.
        """
        runtime, status = self._context.runtime, status_of(machine)
        same = status.get("runtimeID") == record.id
        has_cpus, has_mib = record.vcpus, record.memory_mib
        limits = (spec_of(machine).get("resources") or {}).get("limits") or {}
        applied = status.get("appliedResourceLimits") if same else None
        if record.limits_error:
            applied = None
            failures.append(record.limits_error)
        try:
            if limits != (applied or {}):
                await runtime.post(record, "resources", host_limits(limits))
                applied = limits
        except RuntimeFault as error:
            failures.append(words("limits_not_applied", why=error))
        try:
            admitted = self._may_run(machine)
            if admitted and (cpus(machine) < has_cpus or memory_mib(machine) < has_mib):
                notes.append("spec.resources")
            if admitted and (more := cpus(machine) - has_cpus) > 0 and has_cpus:
                has_cpus = int((await runtime.post(record, "hotplug/cpu", {"add_vcpus": more}))["vcpus"])
            if admitted and (more := memory_mib(machine) - has_mib) > 0 and has_mib:
                answer = await runtime.post(record, "hotplug/memory", {"add_memory_mib": more})
                has_mib = int(answer["memory_mib"])
        except RuntimeFault as error:
            failures.append(words("hotplug_failed", why=error))
        return {"appliedVCPUs": has_cpus, "appliedMemoryMiB": has_mib, "appliedResourceLimits": applied}

    async def _fail(self, machine: Obj, phase: str, error: Exception) -> None:
        if not adopts_only(machine) and (other := copy_elsewhere(machine, self._context.node)):
            await self._say_elsewhere(machine, other)
            return
        record = Record(id=str(status_of(machine).get("runtimeID") or ""))
        text = words("ready_reconcile_failed", error=error)
        await self._tell(machine, record, phase, "ReconcileFailed", text)

    async def _say_why(self, machine: Obj, error: Exception) -> None:
        """Else only the node's log would say why a machine does not start. One that runs is not touched by that."""
        if not has_guest(machine):
            await self._fail(machine, "Pending", Impossible(files.why(error)))

    async def _tell(
        self,
        machine: Obj,
        record: Record,
        phase: str,
        reason: str,
        text: str,
        status: Obj | None = None,
        note: str = "",
    ) -> Obj:
        """Writes the status, and an Event if the phase or its reason is new. A `note` is shown instead of `text`."""
        before = status_of(machine)
        status = {**(before if status is None else status)}
        generation = metadata_of(machine).get("generation")
        ready = "True" if phase == "Running" else "False"
        status |= {
            "phase": phase,
            "nodeName": self._context.node,
            "runtimeID": record.id,
            "relay": self._context.told.get(NAMES.ann_relay),
            "message": refusal_of(machine)
            or note
            or ("" if phase == "Running" and reason == "Running" else text),
            "observedGeneration": generation,
            "network": network.network_status(machine, record),
            "guestIP": record.guest_ip,
            "guestIPs": [record.guest_ip] if record.guest_ip else [],
            "conditions": with_condition(before.get("conditions") or [], "Ready", ready, reason, text),
        }
        if record.request:
            status |= {"machineType": record.machine_type or None, "accelerator": record.accelerator or None}
            status["cpuVendor"] = record.cpu_vendor or None
            status[cpu_controls.FIELD] = list(record.cpu_controls) or None
            # It outlasts the VM, so that the next one gets the same model.
            status["cpuModel"] = record.cpu_model or None
            status["firmware"] = "uefi" if record.has_uefi else None
            status["ownDisk"] = bool(record.request.get("image")) or record.has_uefi
            status[boot.ONLY_VARIABLES] = _uefi_variables.are_only_local_data(self._context, record) or None
            volumes = record.request.get("volumes") or []
            status["claims"] = [disks.claim_in(one) for one in volumes]
            status["volumes"] = [
                {"name": one["name"], "claimName": disks.claim_in(one)} for one in volumes
            ] or None
            status["volumeDriver"] = (
                ",".join(sorted({one["driver"] for one in volumes if one.get("driver")})) or None
            )
        if _uefi_variables.are_obsolete(machine, record):
            status.pop(boot.VARIABLES, None)
        if phase not in _ON:
            status.pop("resourceUsage", None)
        if not record.id:
            for field in _VM_FIELDS:
                status.pop(field, None)
        status = {key: value for key, value in status.items() if value is not None}
        old = condition(machine, "Ready") or {}
        written = await self._context.written_machines.change_status(machine, status)
        if (before.get("phase"), old.get("reason"), old.get("message")) != (phase, reason, text):
            event = TEXTS[ready_text(reason)]
            about = {"node": self._context.node, "error": record.error or text}
            self._context.events.record(machine, event, **about)
            _LOG.info("machine %s (%s): %s", name_of(machine), uid_of(machine), text)
        return written
