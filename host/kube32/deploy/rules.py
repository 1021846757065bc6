"""Applies and deletes the rules of a file (docs/guide/rules.md)."""

from collections.abc import Callable
from pathlib import Path

from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.deploy import guards, lock, workflow
from kube32.deploy.plan import Options
from kube32.deploy.rule_pods import stop
from kube32.formats.spelling import unknown
from kube32.model.objects import (
    labels_of,
    name_of,
)
from kube32.operations.rules import compiling
from kube32.project.wanted import Wanted
from kube32.rules import LABEL
from kube32.rules.objects import read_file


async def apply(
    cluster: Cluster, file: Path, options: Options, report: Callable[[str], None] = print
) -> None:
    """Returns when the file's rules run. Raises UserError, ApiError."""
    async with workflow.applied(cluster, Wanted("", rules=file, rules_text=read_file(file)), options, report):
        pass


async def delete(cluster: Cluster, written: str) -> None:
    """`written` is the name of the rules, or their file. Raises UserError, ApiError."""
    name, file = written.removeprefix("rules/"), Path(written)
    if file.is_file():
        name = await compiling.running_name(cluster, file)
    found = {
        kind: (await cluster.client.list(kind, cluster.namespace, label_selector=LABEL)).items
        for kind in ("Pod", "Device", "ConfigMap")
    }
    names = sorted({labels_of(obj)[LABEL] for objects in found.values() for obj in objects})
    if name not in names:
        raise UserError(str(unknown("rules", name, names, f"namespace {cluster.namespace}")), 1)
    async with lock.held(cluster, await lock.subject_of_rules(cluster, name)):
        summaries = {labels_of(each)[LABEL]: each for each in found["ConfigMap"]}
        others = {key: each for key, each in summaries.items() if key != name}
        cluster.findings.warn(*await guards.drop_returns(cluster, summaries, others))
        await stop(cluster, name)
        for number in [each for each in found["Device"] if labels_of(each)[LABEL] == name]:
            await cluster.client.delete("Device", name_of(number), cluster.namespace)
            print(f"device/{name_of(number)} deleted")
    print(f"rules/{name} deleted")
