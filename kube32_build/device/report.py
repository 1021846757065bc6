"""Collects what a board and its cluster measure, without secrets, addresses or names. See `kube32-build report`."""

import asyncio
import re
import secrets
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster, Target, connected
from kube32.client.kubeconfig import KubeconfigError
from kube32.console.errors import UserError
from kube32.contract import paths
from kube32.model.objects import Obj, is_true, labels_of, name_of
from kube32_build.device import monitor
from kube32_build.device.diagnosis import Diagnosis, is_safe_boot
from kube32_build.device.ports import Port

_COMMANDS = ["STATUS", "HEAP", "TASKS", "POOL", "NET", "STORE"]
# Of all other facts, only numbers are included.
_PUBLIC = {
    "version",
    "role",
    "tls",
    "journal",
    "chip",
    "reset",
    "reason",
    "networkState",
    "disabled",
    "engine",
    "link",
    "lastCrash",
}
# These can consist of digits.
_PRIVATE = {"mac", "node", "network"}
_NUMBER = re.compile(r"-?[0-9]+(\.[0-9]+)?")
_MODULE = paths.ROOT / "examples/counter/counter.wasm"
_CONTROL_PLANE = "node-role.kubernetes.io/control-plane"
_START_S = 60
_FAILURES = (UserError, KubeconfigError, ApiError, OSError)


def _read_board(port: Port, report: dict[str, Any]) -> dict[str, str]:
    """Returns the board's STATUS. Raises UserError."""
    diagnosis = Diagnosis()
    status: dict[str, str] = {}
    report["board"] = {}
    try:
        for command, facts in monitor.ask(port, _COMMANDS, diagnosis):
            report["board"][command] = anonymous(command, facts)
            if command == "STATUS":
                status = facts
    finally:
        diagnosis.read_status(status)
        found = {
            "cause": diagnosis.cause,
            "console": list(diagnosis.evidence),
            "safeBoot": is_safe_boot(status),
        }
        report.update({name: value for name, value in found.items() if value})
    return status


def fill(report: dict[str, Any], port: Port, target: Target, warn: Callable[[str], None]) -> None:
    """Adds to `report`, which keeps what was learned before a failure.

    Raises UserError if the board does not answer. `warn` gets the cluster's errors, which may contain names.
    """
    status = _read_board(port, report)
    if not (node := status.get("node")):
        warn("the board has not joined a cluster, so the report has no migration times")
        return
    try:
        asyncio.run(connected(target, lambda cluster: _measure(cluster, target, node, report)))
    except _FAILURES as error:
        report["incomplete"] = True
        warn(f"the report is incomplete: {error}")


def anonymous(command: str, facts: dict[str, str]) -> dict[str, str]:
    """A console command's facts, with numbered pods and without text that could identify the user."""
    if command in ("TASKS", "POOL"):
        pods = [value for name, value in facts.items() if "/" in name]
        others = {name: value for name, value in facts.items() if "/" not in name}
        return {f"pod {number}": value for number, value in enumerate(pods, 1)} | others
    numbers = {name for name, value in facts.items() if _NUMBER.fullmatch(value)} - _PRIVATE
    return {name: value for name, value in facts.items() if name in _PUBLIC or name in numbers}


def _described(node: Obj) -> Obj:
    annotations, status = node["metadata"].get("annotations", {}), node["status"]
    return {
        "capacity": status.get("capacity"),
        "nodeInfo": {
            key: value for key, value in status["nodeInfo"].items() if key.endswith(("Version", "Image"))
        },
        "speed": {key: value for key, value in annotations.items() if "speed" in key or "mops" in key},
    }


async def _measure(cluster: Cluster, target: Target, board: str, report: dict[str, Any]) -> None:
    """Migrates a counting pod to the board and back. What has been measured stays in `report` after a failure."""
    report["node"] = _described(await cluster.client.get("Node", board))
    nodes = (await cluster.client.list("Node")).items
    others = [node for node in nodes if name_of(node) != board and is_true(node, "Ready")]
    if not others:
        raise UserError("a migration needs a second Ready node", 1)
    home = name_of(max(others, key=lambda node: _CONTROL_PLANE in labels_of(node)))
    pod = f"board-report-{secrets.token_hex(3)}"
    results = report["move"] = {}
    try:
        await _cli(target, "deploy", str(_MODULE), "--name", pod, "--node", home, "--embed")
        await _until_ready(cluster, pod)
        results["first answer at home"], _ = await _request(cluster, pod)
        results["there, seconds"] = await _cli(target, "move", pod, "--to", board)
        results["five requests, seconds"] = [(await _request(cluster, pod))[1] for _ in range(5)]
        results["back, seconds"] = await _cli(target, "move", pod, "--to", home)
        results["last answer at home"], _ = await _request(cluster, pod)
    finally:
        with suppress(ApiError):
            await cluster.client.delete("Pod", pod, cluster.namespace)


async def _until_ready(cluster: Cluster, pod: str) -> None:
    deadline = time.monotonic() + _START_S
    while not is_true(await cluster.client.get("Pod", pod, cluster.namespace), "Ready"):
        if time.monotonic() > deadline:
            raise UserError(f"the test pod was not Ready after {_START_S} s", 1)
        await asyncio.sleep(0.2)


async def _request(cluster: Cluster, pod: str) -> tuple[str, float]:
    """The start of the pod's response, and the seconds that it took."""
    began = time.monotonic()
    path = f"/api/v1/namespaces/{cluster.namespace}/pods/{pod}/proxy/"
    async with await cluster.client.raw("GET", path) as response:
        await cluster.client.check(response)
        body = await response.read()
    return body.decode(errors="replace").strip()[:80], round(time.monotonic() - began, 3)


async def _cli(target: Target, *words: str) -> float:
    """Runs kube32-cli, and returns the seconds that it took."""
    command = [sys.executable, "-P", "-c", "from kube32.cli.main import main; main()"]
    command += [f"--kubeconfig={target.kubeconfig}"] if target.kubeconfig else []
    began = time.monotonic()
    done = await asyncio.to_thread(
        subprocess.run,
        [*command, f"--context={target.context}", *words],
        capture_output=True,
        encoding="utf-8",
        errors="replace",
    )
    if done.returncode != 0:
        raise UserError(done.stderr.strip() or f"kube32-cli {words[0]} failed", 1)
    return round(time.monotonic() - began, 2)
