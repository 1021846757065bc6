"""Steps that find the workload's pod, send it requests and read its logs."""

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

from kube32.client.api import ApiError
from kube32.client.transport import TransportError
from kube32.console.errors import UserError
from kube32.model.objects import Obj, controller_of, is_deleting, is_true, name_of, spec_of, status_of
from kube32.operations import rollout
from kube32.testing import logs
from kube32.testing.not_yet import NotYet
from kube32.testing.plan import Request
from kube32.testing.steps.context import Context

LOG_PREFIX = "log: "
_LOG_LINES = 20
_SHOWN_BYTES = 400
# Responses of the API server and of a node to a request that has not reached the pod.
_UNDELIVERED = (b'"kind":"Status"', b'{"error":"unavailable"')


@dataclass(frozen=True, slots=True)
class Response:
    """What a request returned."""

    status: int
    content_type: str
    body: bytes

    def __str__(self) -> str:
        shown = self.body[:_SHOWN_BYTES].decode(errors="replace")
        return f"{self.status} ({self.content_type}) {shown!r}{'...' * (len(self.body) > _SHOWN_BYTES)}"


def python_devices(devices: dict[str, Obj]) -> list[str]:
    """The names of the Devices whose driver is written in Python."""
    return [name for name, device in devices.items() if "python" in spec_of(device)]


class Workload:
    """`shares_name` is whether a Device has the workload's name. `rules` are the names of the rules' pods."""

    def __init__(self, test: Context, rules: Iterable[str], *, shares_name: bool) -> None:
        self._test = test
        self._rules = set(rules)
        self._shares_name = shares_name
        self.last_pod: Obj = {}
        """The pod that is used while the control plane is stopped."""

    async def wait_for_log(self, wanted: str) -> None:
        await self._test.until(partial(self._match_log, wanted))

    async def running_pod(self) -> Obj:
        pod = await self._pod()
        if is_true(pod, "Ready") or status_of(pod).get("phase") == "Succeeded":
            return pod
        causes = [self._test.lines.translate(words, pod) for _, words in rollout.troubles_of(pod)]
        cause = "; ".join(causes) or status_of(pod).get("message") or "the pod is not Ready"
        if status_of(pod).get("phase") == "Failed":
            raise UserError(cause, 1)
        raise NotYet(cause)

    async def request(self, request: Request) -> Response:
        """A request that has reached the pod is repeated only with `eventually`, since it may change state."""
        pod = await self.running_pod()
        path = self._test.pod_path(name_of(pod), "proxy") + request.path
        async with await self._test.cluster.client.raw(
            request.method, path, headers=dict(request.headers), body=request.body, timeout_s=None
        ) as sent:
            response = Response(sent.status, sent.headers.get("Content-Type", ""), await sent.read())
        if response.status >= 400 and any(mark in response.body[:80] for mark in _UNDELIVERED):
            raise NotYet(f"the request did not reach the pod: {response}")
        missing = [repr(part) for part in request.contains if part.encode() not in response.body]
        if response.status == request.status and not missing:
            return response
        expected = " with ".join([f"status {request.status}", *([" and ".join(missing)] * bool(missing))])
        problem = f"expected {expected}, got {response}"
        raise NotYet(problem) if request.eventually else UserError(problem, 1)

    async def log_tail(self) -> list[str]:
        """The last lines of the logs of the pod, the Python drivers and the rules, for the report of a failure."""
        lines = []
        with suppress(NotYet, ApiError, TransportError, TimeoutError):
            lines += [
                LOG_PREFIX + self._test.lines.translate(line.text, pod)
                for pod in await self._logging_pods()
                for line in (await self._log(pod))[-_LOG_LINES:]
            ]
        for name in sorted(self._rules - {self._test.name}):
            with suppress(ApiError, TransportError, TimeoutError):
                log = await self._log({"metadata": {"name": name}})
                lines += [f"log of {name}: {line.text}" for line in log[-_LOG_LINES:]]
        return lines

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

    async def _log(self, pod: Obj) -> list[logs.Line]:
        """The log of the previous container, if there was one, and of the current one."""
        previous = await self._test.monitor.log(pod, previous="true") or []
        current = await self._test.monitor.log(pod) or []
        return list(dict.fromkeys(previous + current))

    async def _logging_pods(self) -> list[Obj]:
        """The workload's pod or that of the rules, and the drivers that are written in Python."""
        names = [
            name
            for name in python_devices(self._test.devices)
            if name != self._test.name or self._shares_name
        ]
        drivers = [{"metadata": {"name": f"{name}-driver"}} for name in names]
        return [await self._pod(), *drivers] if self._test.name else drivers

    async def _match_log(self, wanted: str) -> None:
        """Each line satisfies one wait."""
        found = [
            line for pod in await self._logging_pods() for line in logs.matches(await self._log(pod), wanted)
        ]
        if not found:
            raise NotYet(f"expected log {wanted!r}")
        matched = self._test.monitor.incidents.matched
        new = next((line for line in found if line not in matched), None)
        if new is None:
            raise NotYet(f"the log has {wanted!r} only in lines that earlier steps have matched")
        matched.add(new)
