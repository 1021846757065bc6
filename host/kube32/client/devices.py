"""Reads and operates a Device through its driver's HTTP API (docs/guide/devices.md)."""

import asyncio
from http import HTTPStatus
from urllib.parse import quote

import orjson

from kube32.client.api import ApiClient, ApiError
from kube32.contract import resource_of, text
from kube32.contract.devices import REPORTS
from kube32.contract.outputs import reason_text
from kube32.model.devices import parse_report
from kube32.model.entities import state_of
from kube32.model.objects import Obj, controller_of, key_of, name_of, namespace_of, status_of

_TIMEOUT_S, _POLL_S = 10.0, 0.1


class RemoteDevice:
    """The methods raise ApiError, or OSError if the cluster does not respond. Only `act` needs pods/proxy."""

    def __init__(self, client: ApiClient, device: Obj, output: str = "") -> None:
        """With `output`, it stands for that one of the description's `outputs`, as a switch."""
        self._path = f"outputs/{quote(output, safe='')}" if output else ""
        self._client = client
        self._device = device

    async def report(self) -> Obj:
        """The response to GET /, which has an error instead of readings if the part does not answer."""
        return self._report_in(*await self._send("GET", self._path))

    async def description(self) -> Obj:
        """`readings` has the unit of each reading, and `actions` the members of each action by its name.

        It also has `ranges`, `classes` and `entities`, by name, and the lists `outputs`, `dimmable` and
        `features`, if the driver does.
        """
        status, body = await self._send("GET", "describe")
        if status not in (HTTPStatus.OK, HTTPStatus.NOT_FOUND):
            raise ApiError.from_status(status, body, {})
        try:
            found = orjson.loads(body)
        except orjson.JSONDecodeError:
            found = None
        found = found if isinstance(found, dict) else {}
        readings, actions = found.get("readings"), found.get("actions")
        description: Obj = {
            "readings": readings if isinstance(readings, dict) else {},
            "actions": {
                str(action["action"]): {key: kind for key, kind in action.items() if key != "action"}
                for action in (actions if isinstance(actions, list) else [])
                if isinstance(action, dict) and "action" in action
            },
            **{
                key: [*map(str, found[key])]
                for key in ("outputs", "dimmable", "features")
                if isinstance(found.get(key), list)
            },
            **{
                key: found[key]
                for key in ("ranges", "classes", "entities")
                if isinstance(found.get(key), dict)
            },
        }
        for name in description.get("dimmable", ()):  # a driver omits these, because its buffer is small
            description["readings"][f"{name}_brightness_pct"] = "%"
            description["actions"].setdefault("set", {})[f"{name}_brightness_pct"] = "0-100"
        return description

    async def act(self, action: Obj) -> Obj:
        """Sends an action once. The report has an error if the driver refuses it or the part does not answer.

        It has `done` if an output has carried the action out although the Device's readings fail.
        An "on" that waits for its interlock is followed until it has taken effect or was dropped.
        """
        status, body = await self._send("POST", self._path, orjson.dumps(action))
        report = self._report_in(status, body)
        if status == HTTPStatus.ACCEPTED and (waiting := await self._waiting_outputs(report)):
            for output in waiting:
                if cause := await output._why_not_turned_on():
                    return {"ok": False, "error": cause}
            status, report = HTTPStatus.OK, await self.report()
        is_done = status == HTTPStatus.OK and not report["ok"] and isinstance(report.get("output"), dict)
        return report | {"done": True} if is_done else report

    async def _waiting_outputs(self, response: Obj) -> list["RemoteDevice"]:
        """The response to a command for several outputs has only the main one's reason."""
        found = [self] if response.get("reason") == "waiting" else []
        for name in () if self._path else (await self.description()).get("outputs", ()):
            output = self._output(name)
            if (await output.report()).get("reason") == "waiting":
                found.append(output)
        return found

    async def _why_not_turned_on(self) -> str:
        """Returns "" once a waiting output has been turned on, also if its time limit has ended since."""
        for _ in range(round(_TIMEOUT_S / _POLL_S)):
            report = await self.report()
            if report.get("reason") != "waiting":
                break
            await asyncio.sleep(_POLL_S)
        if state_of(report).get("on") or report.get("reason") == "limit":
            return ""
        return reason_text(report) or "it was not turned on"

    def _output(self, name: str) -> "RemoteDevice":
        return RemoteDevice(self._client, self._device, "" if name == "on" else name)

    def _report_in(self, status: int, body: bytes) -> Obj:
        if report := parse_report(body):
            return report
        if status == HTTPStatus.OK and len(body) > REPORTS["max_bytes"]:
            cause = f"the driver's response has {len(body)} bytes, and the limit is {REPORTS['max_bytes']}"
            return {"ok": False, "error": cause}
        if status == HTTPStatus.OK:
            return {"ok": False, "error": 'the driver\'s response is not a JSON object with "ok"'}
        raise ApiError.from_status(status, body, {})

    async def _send(self, method: str, path: str, body: bytes | None = None) -> tuple[int, bytes]:
        # Not through the Service, which may belong to something else with the same name.
        pod = status_of(self._device).get("podName") or await self._new_driver()
        target = f"{resource_of('Pod').object_path(namespace_of(self._device), pod, 'proxy')}/{path}"
        headers = {"Content-Type": "application/json"} if body else None
        answer = await self._request(method, target, headers, body)
        if method == "GET" and path in ("", "describe") and answer[0] == HTTPStatus.FORBIDDEN:
            target = resource_of("Device").object_path(*key_of(self._device), "readings")
            second = await self._request(method, target + "?describe=true" * bool(path))
            return answer if second[0] == HTTPStatus.FORBIDDEN else second
        return answer

    async def _new_driver(self) -> str:
        """The name of the driver, while the Device's status lacks it. Raises ApiError if another pod has it."""
        name = f"{name_of(self._device)}-driver"
        try:
            pod = await self._client.find("Pod", name, namespace_of(self._device))
        except ApiError as error:
            if error.code != HTTPStatus.FORBIDDEN:
                raise
            pod = None
        if pod and (controller_of(pod) or {}).get("kind") != "Device":
            status = {
                "reason": "ServiceUnavailable",
                "message": text.devices.name_taken(kind="Pod", name=name),
            }
            raise ApiError.from_status(HTTPStatus.SERVICE_UNAVAILABLE, status)
        return name

    async def _request(
        self, method: str, target: str, headers: dict[str, str] | None = None, body: bytes | None = None
    ) -> tuple[int, bytes]:
        response = await self._client.raw(method, target, headers=headers, body=body, timeout_s=_TIMEOUT_S)
        async with response:
            return response.status, await response.read()
