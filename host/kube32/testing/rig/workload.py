"""Finds the pod of a test's workload, and sends it requests."""

from dataclasses import dataclass
from typing import Any

import orjson

from kube32.client.api import ApiError
from kube32.client.transport import TransportError
from kube32.console.errors import UserError
from kube32.contract import resource_of
from kube32.model.objects import (
    Obj,
    controller_of,
    is_deleting,
    is_true,
    name_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.operations import rollout
from kube32.operations.users import ask
from kube32.testing.not_yet import NotYet
from kube32.testing.rig.context import Context

_SHOWN_BYTES = 400
# Responses of the API server and of a node to a request that has not reached the pod.
_UNDELIVERED = (b'"kind":"Status"', b'{"error":"unavailable"')


@dataclass(frozen=True, slots=True)
class Response:
    """What a request returned."""

    status: int
    content_type: str
    body: bytes

    @property
    def text(self) -> str:
        return self.body.decode(errors="replace")

    def json(self) -> Any:
        return orjson.loads(self.body)

    def __str__(self) -> str:
        shown = self.body[:_SHOWN_BYTES].decode(errors="replace")
        return f"{self.status} ({self.content_type}) {shown!r}{'...' * (len(self.body) > _SHOWN_BYTES)}"


def python_devices(devices: dict[str, Obj]) -> list[str]:
    """The names of the Devices whose driver is written in Python."""
    return [name for name, device in devices.items() if "python" in spec_of(device)]


class Workload:
    """`shares_name` is whether a Device has the workload's name."""

    def __init__(self, test: Context, *, shares_name: bool) -> None:
        self._test = test
        self._shares_name = shares_name
        self.last_pod: Obj = {}
        """The pod that is used while the control plane is stopped."""

    async def running_pod(self) -> Obj:
        pod = await self._pod()
        if is_true(pod, "Ready") or status_of(pod).get("phase") == "Succeeded":
            return pod
        causes = [self._test.lines.translate(words, pod) for _, words in rollout.troubles_of(pod)]
        cause = "; ".join(causes) or status_of(pod).get("message") or "the pod is not Ready"
        if status_of(pod).get("phase") == "Failed":
            raise UserError(cause, 1)
        raise NotYet(cause)

    async def confirm_start(self) -> None:
        """Raises NotYet until the pod's node runs it. After a restart, its status may still be that of the last run."""
        pod = await self.running_pod()
        if status_of(pod).get("phase") == "Succeeded":
            return
        path = resource_of("Node").object_path("", node_of(pod), "proxy") + "/stats"
        try:
            running = (await ask(self._test.cluster, "GET", path))["pods"]
        except (ApiError, TransportError) as error:
            raise NotYet(str(error)) from None
        if all(each["uid"] != uid_of(pod) for each in running):
            raise NotYet(f"node {node_of(pod)} has not started the pod")

    async def request(self, method: str, path: str, headers: dict[str, str], body: bytes | None) -> Response:
        """Raises NotYet if the request has not reached the pod."""
        pod = await self.running_pod()
        url = self._test.pod_path(name_of(pod), "proxy") + path
        async with await self._test.cluster.client.raw(
            method, url, headers=headers, body=body, timeout_s=None
        ) as sent:
            response = Response(sent.status, sent.headers.get("Content-Type", ""), await sent.read())
        if response.status >= 400 and any(mark in response.body[:80] for mark in _UNDELIVERED):
            raise NotYet(f"the request did not reach the pod: {response}")
        return response

    async def _pod(self) -> Obj:
        """The workload's pod; of several, the first by name that has not failed."""
        if self._test.bypass.kubelet and self.last_pod:
            return self.last_pod
        pods = (await self._test.cluster.client.list("Pod", self._test.cluster.namespace)).items
        ours = [
            pod
            for pod in pods
            if self._test.name in (name_of(pod), (controller_of(pod) or {}).get("name"))
            and not is_deleting(pod)
        ]
        if self._shares_name:
            ours = [pod for pod in ours if name_of(pod) != f"{self._test.name}-driver"]
        if not ours:
            raise NotYet(f"{self._test.name} has no pod")
        return min(ours, key=lambda pod: (status_of(pod).get("phase") == "Failed", name_of(pod)))
