"""The client of the node's VM daemon: kairon-runtime, or another with the same routes."""

import shlex
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from http import HTTPStatus
from pathlib import Path
from typing import Any

import aiohttp
import orjson

from kairon.kinds import files, tokens
from kube32.client.http import error_line
from kube32.client.objects import Obj

EXEC = "qga/exec"
_TIMEOUT_S = 60
# An hour for the program, and one for the guest's agent.
_LONGEST_EXEC_S = 7300
_GONE = "none"


class RuntimeFault(Exception):
    """The daemon refused or failed. str() is its reason."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


@dataclass(frozen=True, slots=True)
class Record:
    """A machine as the daemon has it, with what was added while it ran. `status` is "none" if there is none, and a live
    migration has it if it is `held`. One that has brought it here is `session`, from node `source`.
    """

    id: str = ""
    name: str = ""
    status: str = _GONE
    guest_ip: str = ""
    error: str = ""
    request: Obj = field(default_factory=dict)
    held: bool = False
    session: str = ""
    source: str = ""
    vcpus: int = 0
    memory_mib: int = 0
    machine_type: str = ""
    accelerator: str = ""
    tap_name: str = ""
    cpu_model: str = ""
    cpu_controls: tuple[str, ...] = ()
    stall: str = ""
    forced_off: str = ""
    storage_error: str = ""
    cpu_vendor: str = ""
    has_uefi: bool = False
    warning: str = ""
    # None if that is unknown.
    link_down: bool | None = False
    limits_error: str = ""

    @property
    def state(self) -> str:
        """The key in power.yaml. A stalled guest runs for a moment at each retry."""
        return "stalled" if self.stall and self.status in ("running", "paused") else self.status

    @classmethod
    def of(cls, body: Obj) -> "Record":
        """Reads an answer."""
        words = {name: str(body.get(name) or "") for name in ("id", "name", "status", "guest_ip", "error")}
        request = body.get("request") or {}
        now = body.get("hardware") or request
        cpus = int(now.get("vcpus") or 0) + int(now.get("plugged_vcpus") or 0)
        mib = int(now.get("memory_mib") or 0) + sum(now.get("plugged_memory_mib") or ())
        arrived = body.get("arrived") or {}
        return cls(
            **words,
            request=request,
            warning=str(body.get("warning") or ""),
            link_down=body.get("link_down", False),
            limits_error=str(body.get("limits_error") or ""),
            stall=str(body.get("stall") or ""),
            forced_off=str(body.get("forced_off") or ""),
            storage_error=str(body.get("storage_error") or ""),
            cpu_vendor=str(body.get("cpu_vendor") or ""),
            tap_name=str(body.get("tap_name") or ""),
            held=bool(body.get("migration")),
            session=str(arrived.get("session") or ""),
            source=str(arrived.get("peer") or ""),
            vcpus=cpus,
            memory_mib=mib,
            machine_type=str(now.get("machine_type") or ""),
            accelerator=str(now.get("accelerator") or ""),
            has_uefi=any(disk.get("kind") == "nvram" for disk in now.get("disks") or ()),
            cpu_model=str(now.get("cpu_model") or ""),
            cpu_controls=tuple(now.get("cpu_controls") or ()),
        )


class Runtime:
    """The daemon at `url`. `token` is a file with its bearer token.

    All calls raise RuntimeFault if it refuses, OSError or TimeoutError if it does not answer.
    """

    def __init__(self, url: str, token: Path) -> None:
        self._url = url.rstrip("/")
        self._token = token
        self._session: aiohttp.ClientSession | None = None

    def _open(self) -> aiohttp.ClientSession:
        if self._session is None or self._session.closed:
            timeout = aiohttp.ClientTimeout(total=_TIMEOUT_S, sock_connect=5)
            self._session = aiohttp.ClientSession(
                timeout=timeout, connector=aiohttp.TCPConnector(limit=0), raise_for_status=_check_status
            )
        return self._session

    def _headers(self) -> dict[str, str]:
        try:
            token = tokens.read(self._token)
        except (OSError, ValueError) as error:
            raise ConnectionError(
                f"cannot read the token of kairon-runtime ({files.why(error)}): start the runtime, "
                "and run kairon-node as the same user and with the same --root"
            ) from None
        return {"Authorization": f"Bearer {token}"}

    async def _call(self, method: str, path: str, body: Obj | None = None, **query: str) -> Any:
        data = None if body is None else orjson.dumps(body)
        headers = self._headers() | ({"Content-Type": "application/json"} if body is not None else {})
        patience_s = _LONGEST_EXEC_S if path.endswith(f"/{EXEC}") else _TIMEOUT_S
        limit = aiohttp.ClientTimeout(total=patience_s, sock_connect=5)
        try:
            async with self._open().request(
                method, f"{self._url}{path}", data=data, headers=headers, params=query, timeout=limit
            ) as response:
                content = await response.read()
        except aiohttp.ClientError as error:
            raise ConnectionError(
                f"kairon-runtime at {self._url} is not responding: {error_line(error)}"
            ) from error
        return orjson.loads(content) if content else None

    def command(self, method: str, record: Record) -> str:
        """A curl command to run on the node, where kaironctl has no subcommand. It never contains the token."""
        header = f'-H "Authorization: Bearer $(cat {shlex.quote(str(self._token))})"'
        return f"curl -X {method} {header} {self._url}/v1/vms/{record.id}"

    async def ready(self) -> bool:
        """Whether the daemon can run machines."""
        try:
            await self._call("GET", "/readyz")
        except RuntimeFault, OSError:
            return False
        return True

    async def capabilities(self) -> Obj:
        """Returns what the daemon offers for migrations and snapshots."""
        found: Obj = await self._call("GET", "/v1/runtime/capabilities")
        return found

    async def withhold_cpu_controls(self, names: list[str]) -> None:
        """Sets the speculation controls that guests do not get when they next boot."""
        await self._call("PUT", "/v1/runtime/cpu-controls", {"withheld": names})

    async def all(self) -> list[Record]:
        """Returns every machine."""
        found = await self._call("GET", "/v1/vms")
        return [Record.of(item) for item in found["items"]]

    async def find(self, name: str) -> Record:
        """Returns the machine of this name."""
        found = await self._call("GET", "/v1/vms", name=name)
        return next((Record.of(item) for item in found["items"] if item.get("name") == name), Record())

    async def create(self, request: Obj) -> Record:
        """Makes and starts a machine; the same one if it is there already."""
        path = "/v1/sandboxes" if "sandbox" in request else "/v1/vms"
        try:
            return Record.of(await self._call("POST", path, request))
        except TimeoutError:
            # The daemon may still be copying or converting the image.
            if (record := await self.find(request["name"])).id:
                return record
            raise

    async def templates(self) -> list[Record]:
        """Returns the name and request of every sandbox template."""
        if "sandbox" not in await self.capabilities():
            return []
        return [Record.of(item) for item in (await self._call("GET", "/v1/templates"))["items"]]

    async def power(self, record: Record, verb: str) -> Record:
        """Does start, stop, pause or resume."""
        return Record.of(await self._call("POST", f"/v1/vms/{record.id}/{verb}"))

    async def delete(self, record: Record, session: str = "", *, force: bool = False) -> Record:
        """Ends a machine and deletes its own disk. `session`: the live migration by which its guest has left.

        `force` skips the guest's shutdown: a stale copy must not write to volumes that another node uses.
        """
        query = {"session": session} if session else {}
        if force or session:
            query["timeout_seconds"] = "0"
        else:
            query["report"] = "1"
        try:
            answer = await self._call("DELETE", f"/v1/vms/{record.id}", None, **query) or {}
            return Record(forced_off=str(answer.get("forced_off") or ""))
        except RuntimeFault as fault:
            if fault.status != HTTPStatus.NOT_FOUND:
                raise
        return Record()

    async def get(self, record: Record, path: str) -> Obj:
        """Any other GET about a machine, such as `stats`. Returns {} if the runtime does not offer it."""
        try:
            return await self._call("GET", f"/v1/vms/{record.id}/{path}") or {}
        except RuntimeFault as fault:
            if fault.status not in (HTTPStatus.NOT_FOUND, HTTPStatus.NOT_IMPLEMENTED):
                raise
            return {}

    async def post(self, record: Record, path: str, body: Obj | None = None) -> Obj:
        """Any other POST about a machine, such as `resources` or `EXEC`."""
        return await self._call("POST", f"/v1/vms/{record.id}/{path}", body or {}) or {}

    @asynccontextmanager
    async def stream(self, method: str, path: str, **options: Any) -> AsyncIterator[aiohttp.ClientResponse]:
        """Yields the successful response to any request below /v1/, without a time limit. `options` are aiohttp's."""
        limit = aiohttp.ClientTimeout(total=None, sock_connect=5)
        try:
            async with self._open().request(
                method, f"{self._url}/v1/{path}", headers=self._headers(), timeout=limit, **options
            ) as response:
                yield response
        except aiohttp.ClientError as error:
            raise ConnectionError(
                f"kairon-runtime at {self._url} is not responding: {error_line(error)}"
            ) from error

    @asynccontextmanager
    async def serial(
        self, record: Record, path: str = "serial"
    ) -> AsyncIterator[aiohttp.ClientWebSocketResponse]:
        """Opens the machine's serial console, or the WebSocket at `path`, in raw bytes."""
        url = f"{self._url}/v1/vms/{record.id}/{path}"
        try:
            async with self._open().ws_connect(url, headers=self._headers()) as socket:
                yield socket
        except aiohttp.WSServerHandshakeError as error:
            raise RuntimeFault(
                HTTPStatus.BAD_GATEWAY,
                f"the response from {url} (HTTP {error.status}) is not a WebSocket handshake: "
                "check that this is the address of kairon-runtime",
            ) from error
        except aiohttp.ClientError as error:
            raise ConnectionError(
                f"kairon-runtime at {self._url} is not responding: {error_line(error)}"
            ) from error

    async def close(self) -> None:
        """Closes the connections."""
        if self._session is not None:
            await self._session.close()


async def _check_status(response: aiohttp.ClientResponse) -> None:
    """Raises RuntimeFault. As a session hook, it also sees the body of a refused WebSocket handshake."""
    if not response.ok:
        raise RuntimeFault(response.status, _reason(response.status, await response.read()))


def _reason(status: int, content: bytes) -> str:
    try:
        reason = orjson.loads(content).get("error")
    except orjson.JSONDecodeError, AttributeError:
        reason = content.decode("utf-8", "replace").strip()[:500]
    return str(reason or f"kairon-runtime responded with HTTP {status} and no reason: see its log")
