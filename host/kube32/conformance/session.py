"""One scenario on one cluster: its namespace, requests, observations and cleanup."""

import asyncio
import hashlib
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from contextlib import AsyncExitStack, aclosing, asynccontextmanager, suppress
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any, TypeVar

import orjson

from kube32.client.stream import json_lines
from kube32.conformance import timestamps
from kube32.conformance._evidence.pods import nodes_in
from kube32.conformance._record import record
from kube32.conformance.errors import Unmet
from kube32.conformance.normalize import Normalizer, without
from kube32.conformance.side import Side
from kube32.contract import ABI, NAMES, resource_of
from kube32.model.objects import Obj

T = TypeVar("T")
Headers = Mapping[str, str]
DATA = Path(__file__).parent / "data"
MERGE = {"Content-Type": "application/merge-patch+json"}
STRATEGIC = {"Content-Type": "application/strategic-merge-patch+json"}
OCTETS = {"Content-Type": "application/octet-stream"}
TABLE = {"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"}
_NO_RESPONSE = ABI.answers["no_response"][1]
# They tell a client whether to repeat, redirect or cache a request, and how to treat the response.
_COMPARED_HEADERS = (
    *("Allow", "Cache-Control", "Content-Security-Policy", "Location", "Set-Cookie", "WWW-Authenticate"),
    *("X-Content-Type-Options", NAMES.header_frozen, NAMES.header_not_delivered, NAMES.header_not_here),
)


@dataclass(frozen=True)
class Response:
    """A complete HTTP response."""

    code: int
    headers: Headers
    warnings: list[str]
    data: bytes

    @cached_property
    def body(self) -> Any:
        """The body as JSON, else as text, else its digest."""
        with suppress(ValueError):
            return orjson.loads(self.data)
        with suppress(ValueError):
            return self.data.decode()
        return f"sha256:{hashlib.sha256(self.data).hexdigest()}"

    def __str__(self) -> str:
        said = self.body.get("message", self.body.get("kind")) if isinstance(self.body, dict) else self.body
        return f"{self.code} {said!s:.300}"


@dataclass(frozen=True, slots=True)
class Settings:
    """What all scenarios of a run share. `run` starts the name of every cluster-scoped object that they create."""

    run: str
    folder: Path
    timeout_s: float
    disruptive: bool


class Session:
    """`observe` and `compare` record what both clusters must agree on; `expect` states what each must do."""

    def __init__(self, side: Side, settings: Settings, namespace: str) -> None:
        self.side = side
        self.settings = settings
        self.namespace = namespace
        self.folder = settings.folder / side.label / namespace
        self.nodes = [node.name for node in side.schedulable]
        self.normalize = Normalizer(settings.run)
        self.observations: dict[str, Any] = {}
        self.optional: set[str] = set()
        self.failures: list[str] = []
        self.cleanup = AsyncExitStack()
        self.started_s = time.time()
        self.compares_headers = False
        self._has_lost_request = False  # whether a pod has left one without a response, as a crash does
        self._pod_nodes: set[str] = set()  # where the responses have shown this scenario's pods to run

    def observe(self, step: str, value: Any, *, optional: bool = False) -> None:
        """Records a JSON value for the comparison. An optional one is compared if both clusters record it."""
        label = step = step.replace(self.settings.run, "conformance")
        count = 1
        while label in self.observations:
            count += 1
            label = f"{step} ({count})"
        self.observations[label] = self.normalize(value)
        if optional:
            self.optional.add(label)

    def expect(self, step: str, found: Any, expected: Any = True) -> None:
        """Fails the scenario unless the values are equal, but lets it continue."""
        if found != expected:
            self.failures.append(f"{step}: expected {expected!r:.400}, got {found!r:.400}")

    def path(self, kind: str, name: str = "", subresource: str = "") -> str:
        """The URL path of a collection, object or subresource in the scenario's namespace."""
        resource = resource_of(kind)
        if name:
            return resource.object_path(self.namespace, name, subresource)
        return resource.collection_path(self.namespace)

    async def send(
        self, method: str, path: str, body: Any = None, headers: Headers | None = None
    ) -> Response:
        """Any request. A body other than bytes is sent as JSON; a PATCH is a merge patch by default."""
        if body is not None:
            headers = {
                **(MERGE if method == "PATCH" else {"Content-Type": "application/json"}),
                **(headers or {}),
            }
            body = body if isinstance(body, bytes) else orjson.dumps(body)
        if method != "GET":
            await self._save_record()
        try:
            async with await self.side.client.raw(
                method, path, headers=headers, body=body, timeout_s=self.settings.timeout_s
            ) as got:
                response = Response(
                    got.status, got.headers, got.headers.getall("Warning", []), await got.read()
                )
        except OSError as error:
            raise Unmet(f"{method} {path:.200}: {str(error) or 'no response'}") from None
        self._has_lost_request |= response.data == _NO_RESPONSE
        is_own = self.namespace and self.namespace in path and "/proxy" not in path
        if is_own and response.headers.get("Content-Type", "").startswith("application/json"):
            wrong = set(timestamps.implausible(response.data, self.started_s))
            self.failures += sorted(wrong.difference(self.failures))
            if method == "GET" and b"ontainerStatuses" in response.data:
                self._pod_nodes |= nodes_in(response.body)
        return response

    def undo_with(self, method: str, path: str, body: Any = None) -> None:
        """Sends this request after the scenario, or in a later run if this one is killed. Call it before the change."""
        self.cleanup.push_async_callback(self.send, method, path, body)
        self._note_undo(method, path, body)

    def delete_afterwards(self, kind: str, name: str) -> None:
        """Deletes an object after the scenario, and waits until it is gone. Call it before the object is created."""
        self.cleanup.push_async_callback(self.delete, kind, name)
        has_recorded_name = resource_of(kind).namespaced or name.startswith(self.settings.run)
        if not has_recorded_name:
            self._note_undo("DELETE", self.path(kind, name))

    def _note_undo(self, method: str, path: str, body: Any = None) -> None:
        """Adds a request to the run's record, which is saved before the next change."""
        if (
            self.side._record is not None
            and (undo := record.Undo(method, path, body)) not in self.side._record.undo
        ):
            self.side._record.undo.append(undo)

    async def _save_record(self) -> None:
        """Raises Unmet, so that no change is made without its record."""
        if self.side._record is not None:
            try:
                await self.side._record.save()
            except record.FAILURES as error:
                raise Unmet(
                    f"cannot record a change in {record.NAMESPACE}: {str(error) or 'no response'}"
                ) from None

    def _shared_manifest(self, kind: str, name: str, **fields: Any) -> Obj:
        """A ConfigMap or Secret in kube-system, with the label by which a later run knows it from the user's."""
        return manifest(kind, name, metadata={"labels": {record.RUN_LABEL: self.settings.run}}, **fields)

    async def call(self, method: str, path: str, body: Any = None, headers: Headers | None = None) -> Any:
        """A request that must succeed. Returns its body."""
        response = await self.send(method, path, body, headers)
        if response.code >= 300:
            raise Unmet(f"{method} {path}: {response}")
        return response.body

    async def compare(
        self,
        step: str,
        code: int | None,
        method: str,
        path: str,
        body: Any = None,
        headers: Headers | None = None,
        *,
        ignore: tuple[str, ...] = (),
    ) -> Any:
        """A request whose response is observed. Returns its body."""
        response = await self.send(method, path, body, headers)
        self.observe_response(step, code, response, ignore)
        return response.body

    def observe_response(
        self, step: str, code: int | None, response: Response, ignore: tuple[str, ...] = ()
    ) -> None:
        """Observes a response without the keys in `ignore`, and expects `code` (None: any below 500)."""
        if response.code >= 500 if code is None else response.code != code:
            self.failures.append(f"{step}: expected {code or 'no server error'}, got {response}")
        seen = {
            "code": response.code,
            "type": response.headers.get("Content-Type", "").partition(";")[0] if response.data else "",
            "retry-after": response.headers.get("Retry-After"),
            "warnings": response.warnings,
            "body": response.body,
        }
        self.observe(step, without(seen, *ignore) if ignore else seen)
        if self.compares_headers:
            self.observe(f"{step}: headers", {name: name in response.headers for name in _COMPARED_HEADERS})

    async def create(self, kind: str, name: str, **fields: Any) -> Any:
        """Creates an object. One that is not in the namespace is deleted after the scenario."""
        if not resource_of(kind).namespaced:
            self.delete_afterwards(kind, name)
        if kind == "Device":
            await self._note_driver(fields.get("spec", {}))
        return await self.call("POST", self.path(kind), manifest(kind, name, **fields))

    async def _note_driver(self, spec: Obj) -> None:
        """The control plane adds the Module of a built-in driver. It is deleted after the run, unless it was there."""
        module = f"driver-{spec.get('driver')}"
        if not spec.get("image") and (await self.send("GET", self.path("Module", module))).code == 404:
            self.side.modules.add(module)

    async def get(self, kind: str, name: str) -> Any:
        return await self.call("GET", self.path(kind, name))

    async def items(self, kind: str, query: str = "") -> Any:
        return (await self.call("GET", self.path(kind) + query))["items"]

    async def patch(self, kind: str, name: str, **fields: Any) -> Any:
        return await self.call("PATCH", self.path(kind, name), fields)

    async def delete(self, kind: str, name: str) -> None:
        """Deletes an object if it exists, and waits until it is gone."""
        response = await self.send("DELETE", self.path(kind, name))
        if response.code not in (200, 202, 404, 409):
            raise Unmet(f"cannot delete {kind} {name}: {response}")
        await self.gone(kind, name)

    async def until(self, what: str, read: Callable[[], Awaitable[T]], holds: Callable[[T], Any] = bool) -> T:
        """Polls until `holds` is true of a result, and returns it. A missing key or item counts as false."""
        now = asyncio.get_running_loop().time
        deadline, pause_s = now() + self.settings.timeout_s, 0.02
        while True:
            found = await read()
            with suppress(LookupError):
                if holds(found):
                    return found
            if now() > deadline:
                last = without(found, "metadata", "spec")
                raise Unmet(f"timed out waiting for {what}; last seen: {last!s:.1500}")
            await asyncio.sleep(pause_s)
            pause_s = min(pause_s * 1.6, 0.5)

    async def wait(self, kind: str, name: str, what: str, holds: Callable[[Any], Any]) -> Any:
        """Waits until an object exists and `holds` is true of it."""

        async def read() -> Any:
            response = await self.send("GET", self.path(kind, name))
            return response.body if response.code == 200 else str(response)

        return await self.until(
            f"{kind} {name} {what}", read, lambda obj: isinstance(obj, dict) and holds(obj)
        )

    async def gone(self, kind: str, name: str) -> None:
        path = self.path(kind, name)
        await self.until(
            f"the removal of {kind} {name}", lambda: self.send("GET", path), lambda r: r.code == 404
        )

    async def event(self, name: str, reason: str) -> Any:
        """Waits for an Event about an object, and returns the first."""
        query = f"?fieldSelector=involvedObject.name={name},reason={reason}"
        return (await self.until(f"the Event {reason} of {name}", lambda: self.items("Event", query)))[0]

    @asynccontextmanager
    async def watch(self, path: str, headers: Headers | None = None) -> AsyncIterator[AsyncIterator[Obj]]:
        """Opens a watch and yields its events."""
        async with asyncio.timeout(self.settings.timeout_s):
            response = await self.side.client.raw("GET", path, headers=headers, timeout_s=None)
        async with response, aclosing(json_lines(response, self.settings.timeout_s)) as events:
            await self.side.client.check(response)
            yield events


def manifest(kind: str, name: str, **fields: Any) -> Obj:
    """An object with its type and name."""
    metadata = {"name": name, **fields.pop("metadata", {})}
    return {"apiVersion": resource_of(kind).api_version, "kind": kind, "metadata": metadata, **fields}
