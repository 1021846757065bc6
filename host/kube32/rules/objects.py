"""The objects that run a rules file: its numbers, a summary for `rules list`, and the pod."""

import base64
import json
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, replace
from hashlib import sha256
from importlib.resources import files
from pathlib import Path, PurePosixPath

from kube32.console.errors import UserError, about_file
from kube32.console.findings import FIRST_ERROR, Errors, Place
from kube32.contract import NAMES
from kube32.formats.text_files import TextError
from kube32.formats.user_files import file_at
from kube32.model.objects import Obj, annotation, labels_of, name_of, spec_of
from kube32.model.projects import COMPONENT, RULES_COMPONENT
from kube32.model.rule_sets import LABEL, SUMMARY_KEY
from kube32.rules import reader
from kube32.rules.catalog import known
from kube32.rules.format import CHECKPOINT_VARIABLE, FILE_VARIABLE, MAX_DEVICES, PROGRAM_PATH
from kube32.rules.model import RuleSet
from kube32.rules.program import encode, id_of
from kube32.rules.project_zone import zone_beside

FILE_BYTES = 32 << 10
MEMORY = "8Ki"
_LARGE_MEMORY = "9Ki"
PROGRAM_ANNOTATION = NAMES.ann_rules_program
SPEC_ANNOTATION = NAMES.ann_rules_spec
"""A hash of what cannot change in a running pod."""
DEFAULT_NAME = "rules"


@dataclass(frozen=True, slots=True)
class Compiled:
    """A rules file that is ready to run. `node` is "" unless all its Devices are on one.

    `awaits_nodes`: some Devices have no node yet, and all may end up on one.
    """

    rule_set: RuleSet
    program: bytes
    node: str
    numbers: list[Obj]
    summary: Obj
    pod: Obj
    awaits_nodes: bool = False

    @property
    def objects(self) -> list[Obj]:
        """In the order in which to create them. A driver must know its guards when it starts."""
        return [self.summary, *self.numbers, self.pod]


def module() -> bytes:
    """The WebAssembly module, compiled from firmware/modules/rules."""
    return files("kube32.rules").joinpath("rules.wasm").read_bytes()


def is_outdated(pod: Obj) -> bool:
    """Whether a stored pod runs the module of another release."""
    builds = (
        files("kube32.rules").joinpath(name).read_bytes() for name in ("rules.wasm", "rules-large.wasm")
    )
    running = annotation(pod, NAMES.ann_wasm_sha256)
    return bool(running) and all(running != sha256(build).hexdigest() for build in builds)


def _module_and_memory(rule_set: RuleSet) -> tuple[bytes, str]:
    """Only a file with many Devices and outputs pays for the larger tables of the module's second build."""
    if len(rule_set._endpoints) <= MAX_DEVICES:
        return module(), MEMORY
    return files("kube32.rules").joinpath("rules-large.wasm").read_bytes(), _LARGE_MEMORY


def pod_name(name: str) -> str:
    """The name of a rule set's pod and ConfigMap."""
    return name if name == DEFAULT_NAME else f"{name}-rules"


def name_in(path: Path, text: str | None = None, default: str = "") -> str:
    """The name of a file's rules, whatever their Devices. With `text`, the file is not read. Raises UserError."""
    with about_file(path):
        return reader.name_of(read_file(path) if text is None else text, path, default)


def read_file(path: Path) -> str:
    """Raises UserError."""
    return file_at(path).read_yaml(FILE_BYTES)


def compile_text(
    text: str,
    path: Path,
    devices: list[Obj],
    descriptions: Mapping[str, Obj] | None = None,
    numbers_on: str = "",
    default_node: str = "",
    errors: Errors = FIRST_ERROR,
    renamed_nodes: Mapping[str, str] | None = None,
    default_name: str = "",
) -> Compiled:
    """`descriptions` are those of running drivers, by the Device's name. Raises UserError.

    `numbers_on` is the node for all numbers, and `default_node` for those that would otherwise have none.
    `renamed_nodes` replace the nodes that the file names. `default_name` is for a file without `name`.
    """
    by_name = {name_of(device): device for device in devices}
    catalog = {name: known(device, (descriptions or {}).get(name)) for name, device in by_name.items()}
    zone = zone_beside(path, stands_in=bool(errors.error_count))
    with about_file(path):
        rule_set, catalog = reader.read(text, path, catalog, zone, errors.at(Place(path)), default_name)
        rule_set = replace(rule_set, warnings=tuple(replace(each, file=path) for each in rule_set.warnings))
        program = encode(rule_set, catalog)
        for spec in rule_set.numbers.values():
            if renamed_nodes and spec.get("nodeName") in renamed_nodes:
                spec["nodeName"] = renamed_nodes[spec["nodeName"]]
        nodes = {name: catalog[name].node for name in rule_set.devices if name not in rule_set.numbers}
        for name in nodes:
            if labels_of(by_name[name]).get(LABEL) == rule_set.name:
                raise TextError(f"the rules use {name}, which is no longer in 'numbers' and would be deleted")
        homes = {name: _home_of(rule_set, name, nodes) or default_node for name in rule_set.numbers}
        numbers = [_number(rule_set, name, by_name.get(name), homes[name], numbers_on) for name in homes]
    has_unplaced = "" in nodes.values()
    nodes |= {name_of(number): spec_of(number).get("nodeName", "") for number in numbers}
    used = {nodes[name] for name in rule_set.devices or rule_set.numbers}
    node = min(used) if len(used) == 1 else ""
    summary, pod = _summary(rule_set, program), _pod(rule_set, program, node)
    summary["data"][NAMES.rules_spec_key] = pod["metadata"]["annotations"][SPEC_ANNOTATION]
    return Compiled(rule_set, program, node, numbers, summary, pod, has_unplaced and len(used - {""}) <= 1)


def render(path: Path, devices: list[Obj], numbers_on: str = "", default_node: str = "") -> list[Obj]:
    """The objects for a rules file and the manifests of its Devices. Needs no cluster. Raises UserError."""
    compiled = compile_text(read_file(path), path, devices, None, numbers_on, default_node)
    if problem := unresolved(compiled.rule_set):
        raise UserError(problem, file=path)
    return compiled.objects


def unresolved(rule_set: RuleSet) -> str:
    """Why rules that could be checked cannot run, or ""."""
    for name in rule_set._endpoints:
        if name.endswith(".all"):
            return f"only its running driver can tell the outputs in {name}; name each of them instead"
    return ""


def _metadata(rule_set: RuleSet, name: str) -> Obj:
    return {"name": name, "labels": {LABEL: rule_set.name}}


def _home_of(rule_set: RuleSet, number: str, nodes: dict[str, str]) -> str:
    """The node with most of the Devices that a number is compared to, or else of its rules, or else of the file."""
    compared, beside = [], []
    for rule in rule_set.rules:
        for term in rule.terms:
            sides = [side.device for side in (term.left, term.right) if side]
            compared += sides if number in sides else []
        used = [each.device for each in rule.readings] + [each.device for each in rule.actions]
        beside += used if number in used else []
    for outputs in (compared, beside, list(nodes)):
        devices = dict.fromkeys(name.partition(".")[0] for name in outputs)
        if counts := Counter(filter(None, map(nodes.get, devices))):
            return counts.most_common(1)[0][0]
    return ""


def _number(rule_set: RuleSet, name: str, current: Obj | None, home: str, forced: str) -> Obj:
    """Unless it is given a node, an existing number stays on the one that stores its value."""
    if current is not None and labels_of(current).get(LABEL) != rule_set.name:
        raise TextError(f"the Device {name} already exists; remove it from 'numbers', or choose another name")
    spec = rule_set.numbers[name]
    node = forced or spec.get("nodeName") or spec_of(current or {}).get("nodeName") or home
    spec = spec | ({"nodeName": node} if node else {})
    return {
        "apiVersion": "kube32.io/v1",
        "kind": "Device",
        "metadata": _metadata(rule_set, name),
        "spec": spec,
    }


def _summary(rule_set: RuleSet, program: bytes) -> Obj:
    rules = [{"name": f"rule {number}"} | rule.source for number, rule in enumerate(rule_set.rules, 1)]
    metadata = _metadata(rule_set, pod_name(rule_set.name))
    data = {SUMMARY_KEY: json.dumps(rules, ensure_ascii=False), "devices": ",".join(rule_set.devices)}
    data["outputs"] = ",".join(rule_set.outputs)
    # Also if it is empty, so that it replaces what another field manager has written.
    data["guards"] = " ".join(",".join(group) for group in rule_set.guards)
    if rule_set._endpoints != rule_set.devices:
        data["endpoints"] = ",".join(rule_set._endpoints)
    data["id"] = str(id_of(program))
    if rule_set.uses_clock:
        data["timezone"] = str(rule_set.zone)
    elif rule_set.zone:  # clients take the other key to mean that the rules wait for the clock
        data["log-timezone"] = str(rule_set.zone)
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}


def _pod(rule_set: RuleSet, program: bytes, node: str) -> Obj:
    """Not a Deployment: only a pod's annotations can change without a restart, and are stored for an offline start.

    The control plane makes the summary its owner, and replaces it through the scheduler if it is deleted.
    """
    path = PurePosixPath(PROGRAM_PATH)
    wasm, memory = _module_and_memory(rule_set)
    container: Obj = {
        "name": "rules",
        "image": f"{NAMES.image_inline}rules",
        "env": [
            {"name": "POD_UID", "valueFrom": {"fieldRef": {"fieldPath": "metadata.uid"}}},
            {"name": FILE_VARIABLE, "value": rule_set.name},
        ],
        "resources": {"limits": {"memory": memory}},
        "securityContext": {"capabilities": {"add": ["SERVICE_CALL"]}},
        "volumeMounts": [{"name": "rules", "mountPath": str(path.parent)}],
    }
    if not node:  # it has periodic checkpoints, which the module must tell from the snapshot of a migration
        source = {"fieldRef": {"fieldPath": f"metadata.annotations['{NAMES.ann_restore_from}']"}}
        container["env"].append({"name": CHECKPOINT_VARIABLE, "valueFrom": source})
    item = {"path": path.name, "fieldRef": {"fieldPath": f"metadata.annotations['{PROGRAM_ANNOTATION}']"}}
    spec = {
        **({"nodeName": node, "nodeSelector": {"kubernetes.io/hostname": node}} if node else {}),
        "tolerations": [{"key": NAMES.taint_memory_pressure, "operator": "Exists", "effect": "NoSchedule"}],
        "enableServiceLinks": False,
        "containers": [container],
        "volumes": [{"name": "rules", "downwardAPI": {"items": [item]}}],
    }
    annotations = {
        NAMES.ann_tick_interval: "100ms",
        NAMES.ann_topics: ",".join(NAMES.device_topic_prefix + name for name in rule_set.devices),
        **(
            {NAMES.ann_migration: "Never", NAMES.ann_pinned_to: node}
            if node
            else {NAMES.ann_checkpoint_interval: "10s"}
        ),
        SPEC_ANNOTATION: sha256(json.dumps(spec).encode() + wasm).hexdigest()[:12],
        PROGRAM_ANNOTATION: base64.b64encode(program).decode(),
        NAMES.ann_wasm_base64: base64.b64encode(wasm).decode(),
    }
    metadata = _metadata(rule_set, pod_name(rule_set.name)) | {"annotations": annotations}
    metadata["labels"][COMPONENT] = RULES_COMPONENT  # the drivers of its numbers also have LABEL
    return {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
