"""Applies and deletes the rules of a file (docs/guide/rules.md)."""

import asyncio
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path

from kube32.cli import rollout, rules_files
from kube32.cli.cluster import Cluster
from kube32.cli.errors import CliError
from kube32.client import rules as remote
from kube32.client.api import ApiError
from kube32.contract import NAMES
from kube32.formats.objects import (
    Obj,
    annotation,
    is_deleting,
    is_finished,
    labels_of,
    name_of,
    node_of,
    uid_of,
)
from kube32.rules import LABEL, Compiled, RulesError, pod_name
from kube32.rules.model import RuleSet, unknown
from kube32.rules.objects import PROGRAM_ANNOTATION, SPEC_ANNOTATION, name_in
from kube32.rules.program import encode, id_of

_MANAGER = "kube32-cli"
_START_S, _UPDATE_S, _POLL_S = 60, 15, 0.05


def overview(compiled: Compiled, *, is_deployed: bool = True) -> str:
    """The number of rules, and where they run. Unless the Devices are deployed, they may still get their nodes."""
    count = len(compiled.rule_set.rules)
    place = f"on node {compiled.node}, also offline" if compiled.node else "on any node, with failover"
    if compiled.awaits_nodes and not is_deployed:
        place = "able to run offline if you deploy all the Devices to one node"
    return f"{count} rule{'s' * (count != 1)}, {place}"


def _warn(message: str) -> None:
    print(f"kube32-cli: warning: {message}", file=sys.stderr, flush=True)


async def apply(cluster: Cluster, file: Path, report: Callable[[str], None] = print) -> None:
    """Returns when the file's rules run. Raises CliError, ApiError."""
    compiled = await rules_files.with_cluster(rules_files.read(file), file, cluster)
    name = compiled.rule_set.name
    summary, pod = [await _own(cluster, obj, name) for obj in (compiled.summary, compiled.pod)]
    numbers = {name_of(each): each for each in await _labelled(cluster, "Device", name)}
    changed = [each for each in compiled.numbers if not _has_spec(numbers.get(name_of(each)), each)]
    for node in {each["spec"].get("nodeName") for each in changed} - {None}:
        await cluster.check_node(node)
    is_kept = pod is not None and _can_update(pod, compiled.pod)
    for obj in [*changed, compiled.summary, *[compiled.pod] * (pod is None)]:
        await cluster.client.apply(obj["kind"], obj, cluster.namespace, manager=_MANAGER, dry_run=True)

    for number in changed:
        applied = await cluster.client.apply("Device", number, cluster.namespace, manager=_MANAGER)
        report(f"device/{name_of(number)} {'configured' if name_of(number) in numbers else 'created'}")
        numbers[name_of(number)] = applied
    for number in compiled.numbers:  # an unchanged one may still be Pending
        await rollout.wait_for_driver(cluster, numbers[name_of(number)])
    if pod is not None and is_kept:
        await _update(cluster, compiled)
    else:
        await _replace(cluster, pod, compiled)
    await cluster.client.apply("ConfigMap", compiled.summary, cluster.namespace, manager=_MANAGER)
    status = await _running(cluster, compiled, _UPDATE_S if is_kept else _START_S)
    for unused in numbers.keys() - compiled.rule_set.numbers.keys():
        await cluster.client.delete("Device", unused, cluster.namespace)
        report(f"device/{unused} deleted")

    outcome = "created" if pod is None else "configured" if is_kept else "restarted"
    if is_kept and annotation(pod or {}, PROGRAM_ANNOTATION) == annotation(compiled.pod, PROGRAM_ANNOTATION):
        outcome = "unchanged"
    report(f"rules/{name} {outcome}: {overview(compiled)}")
    _warn_about(compiled, status, summary)
    await _warn_about_rivals(cluster, compiled.rule_set)


async def _warn_about_rivals(cluster: Cluster, rule_set: RuleSet) -> None:
    """Other rules with the same outputs are usually this file's earlier copy, under another name."""
    for other in await remote.summaries(cluster.client, cluster.namespace):
        name, outputs = labels_of(other)[LABEL], (other.get("data") or {}).get("outputs", "").split(",")
        if name != rule_set.name and (shared := [each for each in rule_set.outputs if each in outputs]):
            _warn(
                f"rules/{name} also drives {', '.join(shared)}; if it is an old copy, "
                f"run kube32-cli{cluster.namespace_option} rules delete {name}"
            )


def _warn_about(compiled: Compiled, status: Obj, earlier: Obj | None) -> None:
    if status["unavailable"]:
        _warn(f"no reading yet from {', '.join(status['unavailable'])}; see kube32-cli devices")
    if not status["clock"] and compiled.rule_set.uses_clock:
        _warn("the node's clock is not set, so rules with times or days wait for it")
    devices = set(filter(None, ((earlier or {}).get("data") or {}).get("devices", "").split(",")))
    if devices and devices.isdisjoint(compiled.rule_set.devices):
        _warn(
            f"this replaced rules for {', '.join(sorted(devices))}; to run two files, give each its own 'name'"
        )


def _has_spec(current: Obj | None, wanted: Obj) -> bool:
    # The API server stores settings as text.
    spec = wanted["spec"] | {"config": {key: str(value) for key, value in wanted["spec"]["config"].items()}}
    return current is not None and all(current["spec"].get(key) == value for key, value in spec.items())


def _can_update(pod: Obj, wanted: Obj) -> bool:
    is_same = annotation(pod, SPEC_ANNOTATION) == annotation(wanted, SPEC_ANNOTATION)
    return is_same and not is_deleting(pod) and not is_finished(pod)


async def _own(cluster: Cluster, obj: Obj, name: str) -> Obj | None:
    current = await cluster.found(obj["kind"], name_of(obj))
    if current is not None and labels_of(current).get(LABEL) != name:
        kind = obj["kind"].lower()
        raise CliError(f"{kind}/{name_of(obj)} exists and is not part of these rules; set another 'name'", 1)
    return current


async def _labelled(cluster: Cluster, kind: str, name: str) -> list[Obj]:
    return (await cluster.client.list(kind, cluster.namespace, label_selector=f"{LABEL}={name}")).items


async def _update(cluster: Cluster, compiled: Compiled) -> None:
    changes = {key: annotation(compiled.pod, key) for key in (PROGRAM_ANNOTATION, NAMES.ann_topics)}
    patch = {"metadata": {"annotations": changes}}
    await cluster.client.patch("Pod", name_of(compiled.pod), patch, cluster.namespace)


async def _replace(cluster: Cluster, pod: Obj | None, compiled: Compiled) -> None:
    if pod is not None:
        await _delete_pod(cluster, pod)
    await cluster.client.apply("Pod", compiled.pod, cluster.namespace, manager=_MANAGER)


async def _delete_pod(cluster: Cluster, pod: Obj) -> None:
    name, deadline = name_of(pod), time.monotonic() + _START_S
    await cluster.client.delete("Pod", name, cluster.namespace)
    while (left := await cluster.found("Pod", name)) is not None and uid_of(left) == uid_of(pod):
        if time.monotonic() > deadline:
            raise CliError(
                f"node {node_of(pod)} has not confirmed the end of pod {name}, so its rules may still run; "
                "repeat the command when the node is back, or remove the node",
                1,
            )
        await asyncio.sleep(_POLL_S)


async def _running(cluster: Cluster, compiled: Compiled, timeout_s: float) -> Obj:
    """Sends the program to a pod that has another. Returns the module's status once it has evaluated it."""
    deadline, cause = time.monotonic() + timeout_s, "its pod is not ready"
    while True:
        pod = await cluster.found("Pod", name_of(compiled.pod)) or {}  # a migration replaces it
        if pod and annotation(pod, PROGRAM_ANNOTATION) != annotation(compiled.pod, PROGRAM_ANNOTATION):
            await _update(cluster, compiled)
        troubles = rollout.troubles_of(pod) if pod else []
        is_hopeless = is_finished(pod) or any(reason in rollout.HOPELESS for reason, _ in troubles)
        if troubles or is_hopeless:
            cause = troubles[0][1] if troubles else pod["status"].get("message", "its pod has ended")
        elif pod and pod["status"].get("phase") == "Running":
            try:
                status = await remote.load(cluster.client, pod, compiled.program)
                if status["id"] == id_of(compiled.program) and status["ready"]:
                    return status
            except (ApiError, OSError) as error:
                if isinstance(error, ApiError) and error.code == HTTPStatus.UNAUTHORIZED:
                    raise
                cause = str(error) or "its node is not responding"
        if is_hopeless or time.monotonic() > deadline:
            raise CliError(f"rules/{compiled.rule_set.name} was saved, but is not in effect: {cause}", 1)
        await asyncio.sleep(_POLL_S)


async def delete(cluster: Cluster, written: str) -> None:
    """`written` is the name of the rules, or their file. Raises CliError, ApiError."""
    name, file = written.removeprefix("rules/"), Path(written)
    if file.is_file():
        try:
            name = name_in(file)
        except RulesError as error:
            raise CliError(str(error)) from None
    found = {
        kind: (await cluster.client.list(kind, cluster.namespace, label_selector=LABEL)).items
        for kind in ("Pod", "Device", "ConfigMap")
    }
    names = sorted({labels_of(obj)[LABEL] for objects in found.values() for obj in objects})
    if name not in names:
        raise CliError(str(unknown("rules", name, names, f"namespace {cluster.namespace}")), 1)
    for kind, objects in found.items():
        for obj in [each for each in objects if labels_of(each)[LABEL] == name]:
            if kind != "Pod":
                await cluster.client.delete(kind, name_of(obj), cluster.namespace)
                if kind == "Device":
                    print(f"device/{name_of(obj)} deleted")
            elif name_of(obj) == pod_name(name):  # a number's driver has the label too
                # Without rules, it turns off what it holds. Otherwise the outputs' time limits do.
                with suppress(ApiError, OSError):
                    await remote.load(cluster.client, obj, encode(RuleSet(name), {}))
                await _delete_pod(cluster, obj)
    print(f"rules/{name} deleted")
