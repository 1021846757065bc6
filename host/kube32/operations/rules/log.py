"""Prints the logs of rules with local times."""

import asyncio
from collections.abc import AsyncIterator
from datetime import UTC, datetime, tzinfo
from pathlib import Path

from kube32.client import rules as remote
from kube32.client.cluster import Cluster
from kube32.client.polling import followed_log
from kube32.console.errors import UserError
from kube32.contract import resource_of
from kube32.formats.spelling import unknown
from kube32.model.objects import Obj, labels_of, name_of
from kube32.model.projects import zone_of
from kube32.project import rules_name
from kube32.rules import LABEL
from kube32.rules.zone_database import zone_named

# A board without a clock counts from 1970.
_FIRST_YEAR = 2020


async def show(cluster: Cluster, written: str | None, *, follows: bool) -> None:
    """`written` is the name of the rules, or their file. Raises UserError, ApiError."""
    found = await remote.summaries(cluster.client, cluster.namespace)
    summaries = {labels_of(each)[LABEL]: each for each in found}
    if written is not None:
        file = Path(written)
        name = rules_name.of_running(file, found) if file.is_file() else written.removeprefix("rules/")
        if name not in summaries:
            raise UserError(
                str(unknown("rules", name, sorted(summaries), f"namespace {cluster.namespace}")), 1
            )
        summaries = {name: summaries[name]}
    if not summaries:
        raise UserError(f"namespace {cluster.namespace} has no rules", 1)
    logs = [
        _lines(cluster, summary, f"{name}: " * (len(summaries) > 1), follows=follows)
        for name, summary in summaries.items()
    ]
    if follows:
        await asyncio.gather(*map(_print_each, logs))
        return
    for _, line in sorted([entry for log in logs async for entry in log], key=lambda entry: entry[0]):
        print(line)


def local_line(line: str, zone: tzinfo | None, prefix: str = "") -> tuple[datetime, str]:
    """The time of a log line that starts with a timestamp, and the line with its local time instead."""
    stamp, _, text = line.partition(" ")
    try:
        moment = datetime.fromisoformat(stamp).astimezone(UTC)
    except ValueError:
        moment, text = datetime.fromtimestamp(0, UTC), line
    shown = (
        f"{moment.astimezone(zone):%Y-%m-%d %H:%M:%S}" if moment.year >= _FIRST_YEAR else "(clock not set)"
    )
    return moment, f"{shown:19}  {prefix}{''.join(c if c.isprintable() else '?' for c in text)}"


def _zone(obj: Obj) -> tzinfo | None:
    """That of a summary of rules, or of another object of a project. None stands for this computer's."""
    return zone_named(zone_of(obj))


def project_zone(objects: list[Obj]) -> tzinfo | None:
    return next(filter(None, map(_zone, objects)), None)


async def _print_each(log: AsyncIterator[tuple[datetime, str]]) -> None:
    async for _, line in log:
        print(line, flush=True)


async def _lines(
    cluster: Cluster, summary: Obj, prefix: str, *, follows: bool
) -> AsyncIterator[tuple[datetime, str]]:
    zone, rest = _zone(summary), b""
    async for chunk in _chunks(cluster, name_of(summary), follows=follows):
        *lines, rest = (rest + chunk).split(b"\n")
        for line in lines:
            yield local_line(line.decode(errors="replace"), zone, prefix)


async def _chunks(cluster: Cluster, pod: str, *, follows: bool) -> AsyncIterator[bytes]:
    query = {"timestamps": "true"}
    if follows:
        async with followed_log(cluster.client, pod, cluster.namespace, query) as chunks:
            async for chunk in chunks:
                yield chunk
        return
    path = resource_of("Pod").object_path(cluster.namespace, pod, "log")
    async with await cluster.client.raw("GET", path, query=query) as response:
        await cluster.client.check(response)
        yield await response.read()
