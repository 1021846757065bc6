"""Adapts a backup to the control plane that it is restored to. Nothing here writes."""

import time
from collections import Counter
from dataclasses import dataclass, field
from secrets import token_urlsafe

from kube32.backup import carrying, credentials, flash_files, levels, revocations, states, survivors, volumes
from kube32.backup.levels import Outputs
from kube32.backup.model import (
    SIMULATOR_LIMITS,
    Backup,
    BackupError,
    Volume,
    counted,
    is_driver,
    listed,
    shown,
)
from kube32.backup.options import Choices
from kube32.backup.rebinding import rebind
from kube32.boards.cluster_limits import PROFILE, control_plane_limits
from kube32.contract import CONSTANTS, NAMES, RESOURCES, STORED, Limits, limits_for, resource_of
from kube32.contract.rbac import builtin_bindings, builtin_roles
from kube32.formats.k32l import FILES_PREFIX, stored_bytes
from kube32.model.objects import Obj, is_finished, name_of, node_of, spec_of, uid_of, version_of
from kube32.model.output_levels import PinLevel
from kube32.model.state_records import StateRecord
from kube32.store.entry import encode
from kube32.store.recovery import Write

# What the control plane's own Node needs to register.
_SPARE_BYTES = 4096
_GROUPS = {"view": NAMES.group_view, "cluster-admin": NAMES.group_masters}
_ON_BOARDS = tuple({r.prefix for r in RESOURCES if r.storage == STORED and PROFILE in r.profiles})


@dataclass(frozen=True, slots=True)
class Target:
    """The new control plane. `own_nodes` are the nodes inside it.

    `used_revision`, `kept_states` and `credential_files` are the revision, the saved state and the files below
    pki/ of a cluster that it replaces, and `kept_levels` are the levels on each of that cluster's own nodes.
    `flash_storage` is the content of the storage partition, if the control plane keeps its files there.
    """

    own_nodes: tuple[str, ...]
    limits: Limits
    used_revision: int = 0
    kept_states: tuple[StateRecord, ...] = ()
    credential_files: dict[str, bytes] = field(default_factory=dict)
    kept_levels: tuple[list[PinLevel], ...] = ()
    flash_storage: bytes | None = None

    @property
    def is_board(self) -> bool:
        """Whether it runs the firmware."""
        return self.limits.profile == PROFILE


@dataclass(frozen=True, slots=True)
class Plan:
    """What to write. `files` are credentials, and a board's saved state and levels, by path.

    `notes` are lines for the user. `states` and `levels` are for each node of a simulator. `volumes` are for each
    node that keeps files in a folder, and `flash_storage` is the new content of a storage partition.
    """

    backup: Backup
    target: Target
    writes: list[Write]
    next_revision: int
    files: dict[str, bytes]
    notes: list[str]
    states: list[list[StateRecord]]
    levels: list[list[PinLevel]]
    volumes: list[dict[str, Volume]]
    flash_storage: bytes | None
    reports: survivors.Reports
    outputs: Outputs


def board_limits(psram_bytes: int) -> Limits:
    """The limits of the firmware's control plane; with 0, those of the smallest board."""
    return control_plane_limits(limits_for(PROFILE), psram_bytes)


def prepare(backup: Backup, target: Target, choices: Choices) -> Plan:
    """Changes `backup` for the target. Raises BackupError if it does not fit, or if the cluster still runs."""
    saved_nodes = dict(backup.credentials["nodes"])
    revoked, notes = revocations.carry_over(backup, target.credential_files, target.used_revision)
    for word in revoked:
        _leave_out(backup, *word.split("/"))
        notes.append(f"{word} stays revoked, because the replaced cluster no longer accepts its credential")
    named = [word for word in choices.revoke if word not in revoked]
    notes += _revoke(backup, [*revocations.logged(backup, saved_nodes), *named])
    notes += _hand_over_own_nodes(backup, target)
    if target.is_board:
        notes += _reduce_for_board(backup, choices)
        _check_board(backup, target)
    _check_sizes(backup, target.limits)
    files = (credentials.board_files if target.is_board else credentials.simulator_files)(backup.credentials)
    outputs = Outputs(backup.by_uid(), is_on_wanted=choices.outputs_on)
    saved = [list(map(outputs.state, records)) for records in states.merged(backup, target.kept_states)]
    pins = levels.of_own_nodes(backup, target.kept_levels, len(target.own_nodes), outputs)
    notes += _value_warnings(backup, outputs)
    folders, image = volumes.of_own_nodes(backup, target.own_nodes), None
    if target.flash_storage is not None:
        image, left_out = _fill_flash(backup, target.flash_storage, folders[0], choices)
        folders, notes = [], notes + left_out
    if target.is_board:
        if (count := sum(map(len, saved))) > target.limits.node_saved_states:
            raise too_large("workloads with saved state", count, target.limits.node_saved_states)
        files |= states.board_files(saved) | levels.board_files(pins)
        saved, pins = [], []
    _check_journal(_restamped(backup, target), files if target.is_board else {}, target.limits)
    reports = {} if choices.offline else survivors.ask(backup)
    notes += states.losses(backup, target.kept_states, reports)
    if not choices.offline:
        notes += rebind(backup, reports)
    own = [
        p
        for p in backup.of_kind("Pod").values()
        if node_of(p) in backup.source.own_nodes and not is_finished(p) and not is_driver(p)
    ]
    if own:
        notes.append(
            "warning: these pods ran on the control plane, and will start without their memory: "
            + listed(map(shown, own))
        )
    writes = _restamped(backup, target)
    next_revision = (writes[-1].revision if writes else _first_revision(backup, target)) + 1
    notes += _valid_credentials(backup)
    return Plan(
        backup, target, writes, next_revision, files, notes, saved, pins, folders, image, reports, outputs
    )


def _fill_flash(
    backup: Backup, image: bytes, wanted: dict[str, Volume], choices: Choices
) -> tuple[bytes | None, list[str]]:
    """Returns the new content of the storage partition if it changes, and a warning if files are left out."""
    try:
        return flash_files.with_volumes(image, wanted) if wanted else None, []
    except BackupError as error:
        names = listed(shown(claim) for name, claim in volumes.claims(backup).items() if name in wanted)
        problem = f"the board cannot store the files of PVC {names}: {error}"
        if not choices.partial:
            raise BackupError(f"{problem}; add --partial to leave them out") from None
        return None, [f"warning: {problem}; they are left out"]


def _value_warnings(backup: Backup, outputs: Outputs) -> list[str]:
    """Names the values of the control plane's own nodes that are older than the backup, missing or changed."""
    own = backup.source.own_nodes
    lines = [*carrying.ages(backup, own), *outputs.take_warnings()]
    if claims := [claim for claim in volumes.lacking(backup) if volumes.holder_of(claim) in own]:
        lines.append(f"the backup lacks the files of these PVCs: {listed(map(shown, claims))}")
    return [f"warning: {line}" for line in lines]


def _revoke(backup: Backup, names: list[str]) -> list[str]:
    secrets, notes = backup.credentials, []
    for word in dict.fromkeys(names):
        kind, _, name = word.partition("/")
        if kind not in ("node", "user"):
            raise BackupError(f"--revoke {word}: give node/NAME or user/NAME")
        if name not in secrets[f"{kind}s"]:
            raise BackupError(
                f"--revoke {word}: the backup has no such credential; kube32-cli backup inspect lists them"
            )
        record = _leave_out(backup, kind, name)
        # As kube32-cli node remove does for a token that never expires.
        if kind == "node" and not record["invitation"] and not record["proof"]:
            secrets["tokens"]["join"] = token_urlsafe(SIMULATOR_LIMITS.join_token_bytes)
        notes.append(f"{word} is revoked")
    return notes


def _leave_out(backup: Backup, kind: str, name: str) -> Obj:
    """Removes the credential of a node or user, and returns it."""
    secrets = backup.credentials
    record: Obj = secrets[f"{kind}s"].pop(name)
    if kind == "user":
        secrets["removed"].append(name)
        _remove_bindings(backup, name)
    else:
        backup.objects.pop(resource_of("Node").object_key("", name), None)
        if record["invitation"]:
            secrets["revokedInvitations"][str(record["invitation"])] = name
    return record


def _remove_bindings(backup: Backup, user: str) -> None:
    """As kube32-cli user remove does, so that a later user of this name inherits no role."""
    for kind in ("ClusterRoleBinding", "RoleBinding"):
        for key, binding in backup.of_kind(kind).items():
            if name_of(binding) == NAMES.binding_user_prefix + user:
                del backup.objects[key]


def _valid_credentials(backup: Backup) -> list[str]:
    names = [f"{kind}/{name}" for kind in ("node", "user") for name in backup.credentials[f"{kind}s"]]
    advice = "To revoke one, run kube32-cli node remove or user remove."
    return [f"The restored cluster accepts these credentials: {', '.join(names)}. {advice}"] if names else []


def _hand_over_own_nodes(backup: Backup, target: Target) -> list[str]:
    """A Node that the new control plane takes over must not describe the old one's hardware."""
    nodes = {name_of(node): node for node in backup.of_kind("Node").values()}
    for name in target.own_nodes:
        if name not in nodes:
            continue
        if name in backup.credentials["nodes"]:
            raise BackupError(
                f"{name} is a worker of this cluster: choose another name, or add --revoke node/{name}"
            )
        nodes[name]["status"] = {}
        metadata = nodes[name]["metadata"]
        for part in ("labels", "annotations"):
            metadata[part] = {k: v for k, v in (metadata.get(part) or {}).items() if "kube32.io/" not in k}
    left = [name for name in backup.source.own_nodes if name not in target.own_nodes and name in nodes]
    if not left:
        return []
    return [
        f"warning: the old control plane's nodes stay NotReady until you run: kubectl delete node {' '.join(left)}"
    ]


def _reduce_for_board(backup: Backup, choices: Choices) -> list[str]:
    """Leaves out the kinds that a board does not serve, and the field owners that it does not track."""
    omitted = [backup.objects.pop(key) for key in list(backup.objects) if not key.startswith(_ON_BOARDS)]
    uids = set(map(uid_of, omitted))
    for obj in backup.objects.values():
        _keep_items(
            obj, "managedFields", [f for f in _items(obj, "managedFields") if f.get("operation") == "Apply"]
        )
        # The garbage collector would delete what has lost its owner.
        _keep_items(
            obj, "ownerReferences", [o for o in _items(obj, "ownerReferences") if o.get("uid") not in uids]
        )
    builtin = {(obj["kind"], name_of(obj)) for obj in (*builtin_roles(), *builtin_bindings())}
    builtin.add(("StorageClass", NAMES.storage_class))
    omitted = [obj for obj in omitted if not _becomes_group(backup, obj)]
    kinds = Counter(str(obj.get("kind")) for obj in omitted if (obj.get("kind"), name_of(obj)) not in builtin)
    if not kinds:
        return []
    counts = ", ".join(f"{kind} ({count})" for kind, count in sorted(kinds.items()))
    if not choices.partial:
        raise BackupError(
            f"a board does not serve these kinds of the backup: {counts}; add --partial to leave them out"
        )
    notes = [f"warning: a board does not serve these kinds, so they are left out: {counts}"]
    fixed_roles = set(_GROUPS.values())
    if users := [
        name for name, row in backup.credentials["users"].items() if not fixed_roles & {*row["groups"]}
    ]:
        notes.append(
            "warning: these users have no role until you repeat kube32-cli user add "
            f"with --role view or cluster-admin: {listed(users)}"
        )
    return notes


def _becomes_group(backup: Backup, binding: Obj) -> bool:
    """Gives a user the group that stands for a binding of kube32-cli user add on a board, if there is one."""
    name = name_of(binding).removeprefix(NAMES.binding_user_prefix)
    if binding.get("kind") != "ClusterRoleBinding" or name not in backup.credentials["users"]:
        return False
    group = _GROUPS.get(binding["roleRef"]["name"])
    if group is None or [(s.get("kind"), s.get("name")) for s in binding.get("subjects") or ()] != [
        ("User", name)
    ]:
        return False
    backup.credentials["users"][name]["groups"].append(group)
    return True


def _items(obj: Obj, field: str) -> list[Obj]:
    return obj["metadata"].get(field) or []


def _keep_items(obj: Obj, field: str, items: list[Obj]) -> None:
    if items:
        obj["metadata"][field] = items
    else:
        obj["metadata"].pop(field, None)


def too_large(what: str, found: int, limit: int) -> BackupError:
    """The refusal of a backup that exceeds a limit of the target."""
    return BackupError(
        f"the backup does not fit this control plane: {found} {what} exceed the limit of {limit}"
    )


def _check_board(backup: Backup, target: Target) -> None:
    limits = target.limits
    nodes = {*map(name_of, backup.of_kind("Node").values()), *target.own_nodes}
    ports = [
        port for service in backup.of_kind("Service").values() for port in spec_of(service).get("ports") or ()
    ]
    for what, found, limit in (
        ("nodes (including the new control plane)", len(nodes), limits.cluster_nodes),
        ("pods", len(backup.of_kind("Pod")), limits.cluster_pods),
        ("objects", len(backup.objects), limits.cluster_objects),
        ("users", len(backup.credentials["users"]), limits.users),
        ("NodePorts", len({p["nodePort"] for p in ports if p.get("nodePort")}), limits.cluster_node_ports),
        ("bytes of modules", sum(backup.module_sizes.values()), limits.cluster_module_bytes),
    ):
        if found > limit:
            raise too_large(what, found, limit)


def _check_sizes(backup: Backup, limits: Limits) -> None:
    for digest, size in backup.module_sizes.items():
        if size > limits.module_bytes:
            names = [name_of(m) for m in backup.of_kind("Module").values() if digest in str(m.get("status"))]
            raise too_large(f"bytes of module {(names or [digest])[0]}", size, limits.module_bytes)
    for key, obj in backup.objects.items():
        if (size := len(encode(obj, version_of(obj)))) > limits.store_value_bytes:
            raise too_large(f"bytes of {key.removeprefix('/registry/')}", size, limits.store_value_bytes)


def _check_journal(writes: list[Write], files: dict[str, bytes], limits: Limits) -> None:
    """A full store has used some of its reserve, so a backup may too."""
    size = sum(stored_bytes(len(write.key), len(write.value or b"")) for write in writes)
    size += sum(stored_bytes(len(FILES_PREFIX) + len(path), 1 + len(data)) for path, data in files.items())
    limit = limits.journal_live_bytes + limits.journal_update_reserve_bytes - _SPARE_BYTES
    if size > limit:
        raise too_large("bytes in the journal", size, limit)


def _first_revision(backup: Backup, target: Target) -> int:
    """A revision above all that the cluster can have used since the backup, also in an earlier restore of it."""
    now, rate = time.time(), CONSTANTS.revisions_per_s
    by_clock = int((now - CONSTANTS.wall_clock_min_s) * rate)
    by_age = backup.source.revision + int(max(0.0, now - backup.source.created) * rate)
    return max(by_clock, by_age, target.used_revision) + target.limits.journal_revision_block


def _restamped(backup: Backup, target: Target) -> list[Write]:
    """Every object gets a new resourceVersion, in the old order: clients have seen newer ones than the backup's."""
    ordered = sorted(backup.objects.items(), key=lambda item: version_of(item[1]))
    return [
        Write(key.encode(), encode(obj, revision), revision)
        for revision, (key, obj) in enumerate(ordered, _first_revision(backup, target))
    ]


def summary(backup: Backup) -> str:
    """Such as "12 objects, 1 module, 2 workers and 0 users"."""
    nodes, users = (len(backup.credentials[field]) for field in ("nodes", "users"))
    parts = counted(len(backup.objects), "object"), counted(len(backup.module_sizes), "module")
    return f"{', '.join(parts)}, {counted(nodes, 'worker')} and {counted(users, 'user')}"
