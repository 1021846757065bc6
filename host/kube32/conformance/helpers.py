"""The public helpers for your own scenarios, which `kube32-cli conformance --scenarios DIR` runs.

The names in `__all__` stay compatible across releases. docs/guide/conformance.md#your-own-scenarios describes them.
"""

import hashlib
from collections.abc import Callable, Mapping
from contextlib import suppress
from os import PathLike
from pathlib import Path
from typing import Any

from kube32.conformance import own, pods
from kube32.conformance.errors import CannotRun, Skipped, Unmet
from kube32.conformance.kubectl import cli, kubectl
from kube32.conformance.scenario import Scenario, Steps
from kube32.conformance.session import OCTETS, Response, Session
from kube32.model.objects import Obj, is_finished, is_true, name_of, status_of
from kube32.sdk import debug_info

__all__ = [
    "Response",
    "Session",
    "Skipped",
    "Unmet",
    "deploy",
    "kubectl",
    "logs",
    "migrate",
    "request",
    "run_pod",
    "scenario",
    "upload",
]


def scenario(
    *needs: str, nodes: int = 1, disruptive: bool = False, name: str = ""
) -> Callable[[Steps], Scenario]:
    """Declares an async function of a Session as the scenario FILE/FUNCTION, or FILE/`name`.

    It is skipped on a cluster with fewer than `nodes` schedulable nodes. `needs` are the kinds ("Job") and
    subresources ("Pod/log") that the cluster's profile must have. A `disruptive` one runs only with --disruptive.
    """
    own.check_conditions(needs, nodes)
    return lambda steps: own.declare(steps, name, needs, nodes, disruptive)


async def upload(s: Session, module: str | PathLike[str]) -> str:
    """Uploads a .wasm file as a Module that is deleted after the run. Returns its image name."""
    try:
        data = Path(module).read_bytes()
    except OSError as error:
        raise CannotRun(f"{module}: {error.strerror}") from None
    debug_info.remember(data, data)
    return await pods.uploaded(s, hashlib.sha256(data).hexdigest()[:16], data)


async def run_pod(
    s: Session,
    name: str,
    module: str | PathLike[str],
    *,
    node: str = "",
    limits: Mapping[str, str] | None = None,
    env: Mapping[str, str] | None = None,
    annotations: Mapping[str, str] | None = None,
) -> Any:
    """Runs a .wasm file as a pod with the label app=`name`, and returns the Pod once it is Ready.

    It runs on `node`, by default the first of `s.nodes`. `limits` adds to or replaces {"memory": "64Ki"}.
    """
    container = {
        "name": "main",
        "image": await upload(s, module),
        "resources": {"limits": {"memory": "64Ki", **(limits or {})}},
        "env": [{"name": key, "value": value} for key, value in (env or {}).items()],
    }
    spec = {"nodeName": node or s.nodes[0], "containers": [container], "terminationGracePeriodSeconds": 1}
    metadata = {"labels": {"app": name}, "annotations": dict(annotations or {})}
    await s.create("Pod", name, metadata=metadata, spec=spec)
    pod = await s.wait("Pod", name, "to be Ready", lambda pod: is_true(pod, "Ready") or _failure(pod))
    if not is_true(pod, "Ready"):
        raise Unmet(f"pod {name} did not start: {_failure(pod)}")
    return pod


async def deploy(s: Session, folder: str | PathLike[str], *options: str, node: str = "") -> None:
    """Runs `kube32-cli deploy` on a project's folder, and returns once the project runs.

    It runs on `node`, by default the first of `s.nodes`. It is removed after the scenario, which turns its outputs
    off, and the Modules that it has added are deleted after the run.
    """
    path = Path(folder).resolve()
    if not path.is_dir():
        raise CannotRun(f"{folder} is not a folder")
    before = set(map(name_of, await s.items("Module")))
    s.cleanup.push_async_callback(_remove, s, path)
    try:
        await cli(s, "deploy", str(path), "--node", node or s.nodes[0], *options)
    finally:
        s.side.modules |= set(map(name_of, await s.items("Module"))) - before


async def _remove(s: Session, folder: Path) -> None:
    with suppress(Unmet):  # nothing was deployed, or an earlier call has removed it
        await cli(s, "remove", str(folder), "--yes", "--force")


def _failure(pod: Obj) -> str:
    """Why a pod has ended or its container has exited; "" if neither has happened."""
    status = status_of(pod)
    for container in status.get("containerStatuses", ()):
        for state in (container.get("state", {}), container.get("lastState", {})):
            if ended := state.get("terminated"):
                return str(ended.get("message") or f"exit code {ended.get('exitCode')}")
    return str(status.get("message") or status["phase"]) if is_finished(pod) else ""


async def request(s: Session, pod: str, path: str = "/", method: str = "GET", body: Any = None) -> Response:
    """Sends an HTTP request to a pod. A body other than bytes is sent as JSON."""
    headers = (
        OCTETS if isinstance(body, bytes) else None if body is None else {"Content-Type": "application/json"}
    )
    return await s.send(method, f"{s.path('Pod', pod, 'proxy')}/{path.removeprefix('/')}", body, headers)


async def logs(s: Session, pod: str) -> str:
    """The log of a pod's only container."""
    response = await s.send("GET", s.path("Pod", pod, "log"))
    if response.code != 200:
        raise Unmet(f"cannot read the log of pod {pod}: {response}")
    return response.data.decode(errors="replace")


async def migrate(s: Session, pod: str, node: str) -> Any:
    """Live-migrates a pod to a node, and returns the Pod once it is Ready there."""
    spec = {"podName": pod, "action": "Move", "target": {"nodeName": node}}
    created = await s.call(
        "POST", s.path("Checkpoint"), {"metadata": {"generateName": "move-"}, "spec": spec}
    )
    status = (await pods.in_phase(s, "Checkpoint", created["metadata"]["name"], "Completed", "Failed"))[
        "status"
    ]
    if status["phase"] == "Failed":
        raise Unmet(f"migration of pod {pod} to {node} failed: {status.get('message')}")
    return await pods.ready(s, status["newPodName"])
