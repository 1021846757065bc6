"""Prints the logs of a project's program, drivers and rules, with local times."""

import asyncio
from collections import Counter
from datetime import datetime, tzinfo

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.errors import UserError
from kube32.contract import resource_of
from kube32.deploy import inventory, lookup
from kube32.model.objects import Obj, controller_of, name_of, status_of
from kube32.model.projects import project_of
from kube32.model.rule_sets import rules_of
from kube32.operations.pod_logs import PodLogs
from kube32.operations.rules.log import local_line, project_zone
from kube32.sdk import debug_info
from kube32.system import shell


async def show(cluster: Cluster, written: str, *, follows: bool) -> None:
    """`written` is a project's folder or name. Raises UserError, ApiError."""
    cluster, project, _ = lookup.project_for(cluster, written)
    found = await inventory.read(cluster)
    if not (objects := found.objects_of(project)):
        error = lookup.unknown_project(project, found)
        pod = f"{written}-driver" if written in found.devices else written
        raise UserError(
            f"{error} (for a single pod: kubectl{cluster.namespace_option} logs {shell.quote(pod)})", 1
        )
    async with _ProjectLogs(cluster, project, objects) as logs:
        await logs.print_past([pod for key, pod in found.pods.items() if key[0] == cluster.namespace])
        if follows:
            await logs.print_forever()


def _source(pod: Obj) -> tuple[str, str]:
    """The kind and name of the object that a pod runs for."""
    owner = controller_of(pod) or {"kind": "ConfigMap" if rules_of(pod) else "Pod", "name": name_of(pod)}
    return owner["kind"], owner["name"]


def _dated(pod: Obj, line: bytes, zone: tzinfo | None) -> tuple[datetime, str]:
    kind, name = _source(pod)
    title = f"rules/{rules_of(pod)}" if kind == "ConfigMap" else f"{kind.lower()}/{name}"
    return local_line(debug_info.translate(line.decode(errors="replace"), pod), zone, f"{title}: ")


class _ProjectLogs(PodLogs):
    """Each log is followed from its start, and what is already printed is skipped, so that no line is lost."""

    def __init__(self, cluster: Cluster, project: str, objects: list[Obj]) -> None:
        self._closed = asyncio.Event()
        super().__init__(cluster, self._closed.set)
        self._name = project
        self._zone = project_zone(objects)
        self._namespace = cluster.namespace
        self._sources = {(obj["kind"], name_of(obj)) for obj in objects}
        self._printed = Counter[tuple[str, bytes]]()

    async def print_past(self, pods: list[Obj]) -> None:
        """In the order of their times, including the run before a crash."""
        lines = []
        for pod in filter(self._is_ours, pods):
            own = Counter[bytes]()
            for container in status_of(pod).get("containerStatuses") or []:
                for previous in ("true", "false") if container.get("lastState") else ("false",):
                    log = await self._read(pod, {"container": container["name"], "previous": previous})
                    # While a container waits for its restart, both logs are the same.
                    new = [line for line in log if line not in own]
                    own.update(new)
                    lines += [_dated(pod, line, self._zone) for line in new]
            self._printed.update((name_of(pod), line) for line in own.elements())
        for _, text in sorted(lines, key=lambda entry: entry[0]):
            print(text, flush=True)

    async def print_forever(self) -> None:
        """Returns when nobody reads the output."""
        self._tasks.spawn(self._watch)
        await self._closed.wait()

    async def _read(self, pod: Obj, query: dict[str, str]) -> list[bytes]:
        client, path = (
            self._cluster.client,
            resource_of("Pod").object_path(self._namespace, name_of(pod), "log"),
        )
        try:
            async with await client.raw("GET", path, query=query | {"timestamps": "true"}) as response:
                await client.check(response)
                return list(filter(None, (await response.read()).split(b"\n")))
        except (ApiError, OSError) as error:
            if query["previous"] == "false":
                self._cluster.findings.warn(
                    f"cannot read the log of pod {name_of(pod)}: {str(error) or 'its node is not responding'}"
                )
            return []

    def _is_ours(self, pod: Obj) -> bool:
        return _source(pod) in self._sources or project_of(pod) == self._name

    async def _print(self, pod: Obj, query: dict[str, str]) -> None:
        await super()._print(pod, query | {"timestamps": "true"})

    def _say(self, pod: Obj, line: bytes) -> None:
        if self._printed[name_of(pod), line]:
            self._printed[name_of(pod), line] -= 1
        else:
            print(_dated(pod, line, self._zone)[1], flush=True)
