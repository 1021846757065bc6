"""Prints the readings of Devices. They are polled, which holds none of a board's watch slots."""

import asyncio
import json
import sys
from collections import defaultdict
from dataclasses import dataclass
from http import HTTPStatus

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.console.errors import UserError
from kube32.console.output import aligned, column_widths, print_json
from kube32.contract.devices import NO_READING
from kube32.contract.outputs import reason_text
from kube32.model.devices import problem_of, readings_of
from kube32.model.objects import Obj, name_of, namespace_of, spec_of, status_of
from kube32.operations import i2c_parts
from kube32.operations.names import plain_name

_DENIED = (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN)
_CONCURRENT_NODES = 4
# What keeps an output off. `describe` also gives the other reasons.
_OBSTACLES = ("blocked", "no_verdict", "waiting", "interlock", "no_arbiter")


@dataclass(frozen=True, slots=True)
class Selection:
    """The Devices with these names, or else all that match."""

    names: tuple[str, ...] = ()
    selector: str = ""
    all_namespaces: bool = False


async def find(cluster: Cluster, name: str) -> Obj:
    """Raises UserError if there is no such Device."""
    if not name or (device := await cluster.found("Device", name)) is None:
        raise UserError(
            f'device "{name}" not found in namespace {cluster.namespace}; see kube32-cli devices -A', 1
        )
    return device


def readings_text(readings: object) -> str:
    """KEY=VALUE for each reading, with the values in JSON."""
    listed = readings.items() if isinstance(readings, dict) else ()
    return " ".join(f"{name}={json.dumps(value, ensure_ascii=False)}" for name, value in listed)


async def show(cluster: Cluster, selection: Selection, *, as_json: bool) -> int:
    """Prints one table. Returns the exit code."""
    rows = await _read_all(cluster, selection)
    if as_json:
        print_json({"items": rows})
    elif rows:
        _Table(selection).print(rows)
    else:
        where = "any namespace" if selection.all_namespaces else f"namespace {cluster.namespace}"
        print(f"No Devices found in {where}.", file=sys.stderr)
    if not (as_json or selection.names or selection.selector):
        await _name_unused_parts(cluster)
    return int(bool(selection.names) and any(row["status"] != "Healthy" for row in rows))


async def _name_unused_parts(cluster: Cluster) -> None:
    try:
        nodes = await cluster.client.list("Node", metadata_only=True)
        parts = [part for node in nodes.items for part in await i2c_parts.unused(cluster, node)]
    except ApiError as error:
        if error.code in _DENIED:  # as for a user of one namespace
            return
        raise
    if parts:
        sys.stdout.flush()
        print(i2c_parts.listing(parts), file=sys.stderr)


async def watch(cluster: Cluster, selection: Selection, interval_s: float, *, as_json: bool) -> int:
    """Prints each change until it is interrupted. After the first poll, it waits for a cluster that is restarting."""
    table, is_reached = _Table(selection), True
    shown: dict[tuple[str, str], Obj] = {}
    rows = await _read_all(cluster, selection)
    while True:
        now = {(row["namespace"], row["name"]): row for row in rows}
        changed = [row for key, row in now.items() if {**shown.get(key, {}), "at": row["at"]} != row]
        deleted: Obj = {"status": "Deleted", "message": "", "readings": {}, "at": None}
        gone = [row for key, row in shown.items() if key not in now]
        changed += [{key: row[key] for key in row if key != "reason"} | deleted for row in gone]
        if as_json:
            sys.stdout.writelines(json.dumps(row) + "\n" for row in changed)
        elif changed:
            table.print(changed)
        sys.stdout.flush()
        shown = now
        await asyncio.sleep(interval_s)
        try:
            rows, is_reached = await _read_all(cluster, selection, must_exist=False), True
        except (ApiError, OSError) as error:
            if isinstance(error, ApiError) and not error.is_temporary:
                raise
            if is_reached:
                print(f"waiting for the cluster: {error}", file=sys.stderr, flush=True)
            is_reached = False


async def _read_all(cluster: Cluster, selection: Selection, *, must_exist: bool = True) -> list[Obj]:
    names = list(dict.fromkeys(plain_name("Device", name) for name in selection.names))
    if names and must_exist:
        devices = [await find(cluster, name) for name in names]
    else:
        namespace = "" if selection.all_namespaces else cluster.namespace
        listed = await cluster.client.list("Device", namespace, label_selector=selection.selector)
        devices = [device for device in listed.items if not names or name_of(device) in names]
    # Boards have memory for few connections.
    turns: dict[str, asyncio.Lock] = defaultdict(asyncio.Lock)
    slots = asyncio.Semaphore(_CONCURRENT_NODES)

    async def read(device: Obj) -> Obj:
        async with turns[status_of(device).get("nodeName", "")], slots:
            return await _read(cluster, device)

    reads = [asyncio.create_task(read(device)) for device in devices]
    try:
        return await asyncio.gather(*reads)
    finally:  # after a refusal, the others must not outlive the connection
        for task in reads:
            task.cancel()


async def _read(cluster: Cluster, device: Obj) -> Obj:
    status = status_of(device)
    row = {
        "namespace": namespace_of(device),
        "name": name_of(device),
        "driver": spec_of(device).get("driver", ""),
        "node": status.get("nodeName", ""),
        "status": status.get("phase", "Pending"),
        "message": status.get("message", ""),
        "readings": {},
        "at": None,
    }
    if row["status"] != "Running":
        return row
    try:
        report = await RemoteDevice(cluster.client, device).report()
    except (ApiError, OSError) as error:
        if isinstance(error, ApiError) and error.code in _DENIED:
            raise
        return row | {"status": "Unknown", "message": str(error) or "the driver is not responding"}
    if report.get("reason") in _OBSTACLES:
        row["reason"] = reason_text(report)
    if report["ok"]:
        return row | {
            "status": "Healthy",
            "message": "",
            "readings": readings_of(report),
            "at": report.get("at"),
        }
    is_starting = report.get("error") == NO_READING
    return row | {"status": "Starting" if is_starting else "Unhealthy", "message": problem_of(report)}


def _last_cell(row: Obj) -> str:
    text = row["message"] or readings_text(row["readings"])
    return f"{text} ({row['reason']})" if "reason" in row else text


class _Table:
    """Prints its header once. Columns only grow."""

    def __init__(self, selection: Selection) -> None:
        self._columns = ["namespace"] * selection.all_namespaces + ["name", "driver", "node", "status"]
        self._widths: list[int] = []

    def print(self, rows: list[Obj]) -> None:
        lines = [
            [
                *(row[column] or "<none>" for column in self._columns),
                _last_cell(row),
            ]
            for row in rows
        ]
        if not self._widths:
            lines.insert(0, [*map(str.upper, self._columns), "READINGS"])
            self._widths = [len("Unhealthy") * (column == "STATUS") for column in lines[0]]
        self._widths = list(map(max, self._widths, column_widths(lines) or self._widths))
        for line in aligned(lines, widths=self._widths):
            print(line.replace("\n", " "))
