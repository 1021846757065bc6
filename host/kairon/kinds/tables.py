"""The tables of this folder as frozen records: names, words, phases and their moves, what a node does."""

from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from kube32.client.events import EventText
from kube32.client.kinds import custom
from kube32.client.objects import Obj, Resource, now_rfc3339, status_of

_FOLDER = Path(__file__).parent
_LOADER: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


def read(name: str) -> Any:
    """Returns what a YAML file of this folder says."""
    return yaml.load((_FOLDER / name).read_text(encoding="utf-8"), Loader=_LOADER)


def definitions() -> list[Obj]:
    """Returns the CustomResourceDefinitions."""
    return [read(f"crds/{path.name}") for path in sorted((_FOLDER / "crds").glob("*.yaml"))]


@dataclass(frozen=True, slots=True)
class Names:
    """names.yaml, which says what each is."""

    group: str
    version: str
    system_namespace: str
    label_capable: str
    label_pinnable_cpus: str
    label_storage_domain: str
    label_network_domain: str
    label_vfio_devices: str
    label_assigned_node: str
    label_source_node: str
    label_machine: str
    label_snapshot: str
    label_snapshot_uid: str
    ann_adopt_only: str
    ann_migration: str
    ann_quiesce_request: str
    ann_quiesce_status: str
    quiesce_expired: str
    ann_vfio_bdf: str
    ann_used_by: str
    ann_volume_first_node: str
    ann_console_users: str
    ann_fenced_node: str
    ann_ticket: str
    ann_evacuate: str
    ann_disk_made_by: str
    ann_restore: str
    ann_capabilities: str
    header_reason: str
    ann_relay: str
    ann_instance: str
    finalizer_runtime: str
    finalizer_quiesce: str
    finalizer_transfer: str
    finalizer_restart: str
    finalizer_disk: str
    finalizer_file: str
    secret_uefi_key: str
    taint_vm_only: str
    taint_pod_network: str
    lease_controller: str
    lease_storage: str
    lease_node_prefix: str
    lease_name_prefix: str
    runtime_port: int
    peer_port: int
    node_health_port: int
    controller_health_port: int
    agent_lease_s: int
    agent_renew_s: int
    evacuation_retry_s: int
    thaw_after_s: int
    freeze_within_s: int
    drain_namespace: str
    drain_guard: str
    ann_source_claim: str
    storage_error_prefix: str
    ann_source_uid: str
    ann_exec: str
    ann_discard_disk: str
    ann_keep_variables: str


NAMES = Names(**read("names.yaml"))


def _kind(kind: str, plural: str) -> Resource:
    return custom(NAMES.group, NAMES.version, kind, plural)


MACHINE = _kind("Machine", "machines")
MIGRATION = _kind("MachineMigration", "machinemigrations")
SNAPSHOT = _kind("MachineSnapshot", "machinesnapshots")
RESTORE = _kind("MachineSnapshotRestore", "machinesnapshotrestores")
QUOTA = _kind("MachineQuota", "machinequotas")
BUDGET = _kind("MachineDisruptionBudget", "machinedisruptionbudgets")
POLICY = _kind("MigrationPolicy", "migrationpolicies")
NETWORK_POLICY = _kind("MachineNetworkPolicy", "machinenetworkpolicies")
INSTANCE_TYPE = _kind("MachineInstanceType", "machineinstancetypes")
VOLUME_SNAPSHOT = custom("snapshot.storage.k8s.io", "v1", "VolumeSnapshot", "volumesnapshots")

TEXTS: dict[str, EventText] = {
    name: EventText(words.get("reason", ""), words.get("type", "Normal"), words["message"])
    for name, words in read("texts.yaml").items()
}


def words(name: str, /, **values: object) -> str:
    """Returns a text of texts.yaml with its fields filled in."""
    return TEXTS[name].message.format(**values)


@dataclass(frozen=True, slots=True)
class Phase:
    """The flags of a phase, as phases.yaml explains them."""

    name: str
    terminal: bool = False
    active: bool = False
    holds_machine: bool = False
    cancellable: bool = False


@dataclass(frozen=True, slots=True)
class Move:
    """One move between two phases."""

    kind: str
    before: str
    event: str
    to: str
    by: str
    text: str


@cache
def phases(kind: str) -> dict[str, Phase]:
    """Returns the phases of a kind by name. The first is that of an object without a status."""
    return {name: Phase(name, **flags) for name, flags in read("phases.yaml")[kind]["phases"].items()}


@cache
def moves(kind: str) -> dict[tuple[str, str], Move]:
    """Returns the moves of a kind by phase and event."""
    rows = read("phases.yaml")[kind].get("moves") or []
    found = (Move(kind, row["from"], row["event"], row["to"], row["by"], row["text"]) for row in rows)
    return {(move.before, move.event): move for move in found}


def phase_of(obj: Obj) -> Phase:
    """Returns the phase that an object of ours is in. One that nobody knows counts as the first."""
    known = phases(str(obj["kind"]))
    return known.get(str(status_of(obj).get("phase") or ""), next(iter(known.values())))


def move(kind: str, phase: str, event: str) -> Move:
    """Returns the move that an event makes from a phase. Raises LookupError if the phase knows no such event."""
    try:
        return moves(kind)[phase, event]
    except KeyError:
        raise LookupError(
            f"internal error: {kind} in phase {phase} has no transition for event {event!r}"
        ) from None


def moved(obj: Obj, event: str, /, **values: object) -> Obj:
    """Returns the status of an object after an event: its next phase, since when, and the message.

    `values` are for the message's words. Raises LookupError as `move`.
    """
    now = phase_of(obj).name
    step = move(str(obj["kind"]), now, event)
    status = {**status_of(obj), "phase": step.to, "message": words(step.text, **values)}
    if step.to != status_of(obj).get("phase") or not status.get("phaseSince"):
        status["phaseSince"] = now_rfc3339()
    return status


@dataclass(frozen=True, slots=True)
class Action:
    """What a node does for a machine (power.yaml): a call, or what it says of the machine."""

    call: str = ""
    phase: str = ""
    reason: str = ""


@cache
def _actions() -> dict[tuple[str, str], Action]:
    table = read("power.yaml")
    return {(wanted, found): Action(**row) for wanted, rows in table.items() for found, row in rows.items()}


def action(wanted: str, found: str) -> Action:
    """Returns what to do for a machine that is `found` so at the runtime. Raises LookupError for unknown states."""
    return _actions()[wanted, found]


_READY = {text.reason: name for name, text in TEXTS.items() if name.startswith("ready_")}


def ready_text(reason: str) -> str:
    """Returns the name of the text for a reason of the condition Ready."""
    return _READY[reason]
