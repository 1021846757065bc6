"""A node's `hardware` endpoint, through the API server (docs/reference/hardware.md)."""

import asyncio
from collections.abc import AsyncGenerator
from http import HTTPStatus
from urllib.parse import quote

import orjson

from kube32.client.api import ApiClient, ApiError
from kube32.contract import KUBELET, NAMES, resource_of, text
from kube32.contract.hardware import ARROW_LETTERS, HARDWARE_LIMITS
from kube32.model.hardware.screen import Screen, monochrome
from kube32.model.objects import Obj

_RETRY_S = 1.0
_NO_MEMORY_LIMIT_S = 30.0
# A board that lacks the memory for a TLS handshake looks unreachable. One that is off should be reported soon.
_UNREACHABLE_LIMIT_S = 3.0


def part_screens(state: Obj) -> dict[str, Screen]:
    """What the displays among a simulated board's parts show, by part name. Connected ones come first."""
    parts = sorted(state.get("parts", {}).items(), key=lambda entry: entry[1]["state"] == "absent")
    return {
        name: monochrome(shown["width"], shown["height"], bytes.fromhex(shown["pixels"]))
        for name, part in parts
        if (shown := part.get("screen"))
    }


class RemoteBoard:
    """Every method raises ApiError with the node's words."""

    def __init__(self, client: ApiClient, node: str) -> None:
        self._client = client
        self._proxy = resource_of("Node").object_path("", quote(node, safe=""), "proxy")
        self.retry_limit_s: float | None = None
        """Replaces the default time for which an undelivered request is retried."""
        self.retried_error: ApiError | None = None
        """Why the current request is being retried."""

    async def request(
        self, method: str, *path: str, body: bytes | None = None, after: int | None = None
    ) -> bytes:
        """Returns the response's body. A request that did not reach the node is retried for a limited time."""
        endpoint = KUBELET["hardware"]
        url, query = self._proxy + endpoint.path(*path), endpoint.query(after=after)
        loop = asyncio.get_running_loop()
        failed_at: float | None = None
        while True:
            async with await self._client.raw(method, url, query=query, body=body, timeout_s=180) as response:
                try:
                    await self._client.check(response)
                except ApiError as error:
                    failed_at = loop.time() if failed_at is None else failed_at
                    is_undelivered = NAMES.header_not_delivered in response.headers and not error.is_not_found
                    if not is_undelivered or loop.time() - failed_at >= self._retry_limit_for(error):
                        raise
                    self.retried_error = error
                else:
                    self.retried_error = None
                    return await response.read()
            await asyncio.sleep(_RETRY_S)

    def _retry_limit_for(self, error: ApiError) -> float:
        if self.retry_limit_s is not None:
            return self.retry_limit_s
        return _NO_MEMORY_LIMIT_S if error.has_cause(text.causes.out_of_memory()) else _UNREACHABLE_LIMIT_S

    async def state(self, after: int | None = None) -> Obj:
        """With `after`, the node waits a moment for a state with another change number."""
        found: Obj = orjson.loads(await self.request("GET", after=after))
        return found

    async def states(self) -> AsyncGenerator[Obj, None]:
        """The state now, at each change, and at least once a second."""
        after = None
        while True:
            yield (state := await self.state(after))
            after = state["change"]

    async def screen(self, state: Obj) -> Screen:
        """The pixels now: of the board's own display, or else of its first display part. `state` says which."""
        if "display" not in state and (attached := part_screens(state)):
            name = next(iter(attached))
            return part_screens(await self.state()).get(name, attached[name])
        pixels = await self.request("GET", "screen")
        return Screen(state["display"]["width"], state["display"]["height"], pixels)

    async def screens(self, state: Obj) -> dict[str, Screen]:
        """The display parts as in `state`, and the board's own display under the empty name."""
        attached = part_screens(state)
        return attached if attached and "display" not in state else {"": await self.screen(state), **attached}

    async def type(self, codes: bytes) -> None:
        """Returns when the last key is in the node's queue."""
        for at in range(0, len(codes), HARDWARE_LIMITS.key_queue):
            await self.request("POST", "keys", body=codes[at : at + HARDWARE_LIMITS.key_queue])

    async def press(self, stroke: bytes) -> None:
        """Presses one key: a code, optionally after a modifier prefix."""
        try:
            await self.request("POST", "keys", body=stroke)
        except ApiError as error:
            if error.code != HTTPStatus.BAD_REQUEST or len(stroke) != 1 or stroke[0] not in ARROW_LETTERS:
                raise
            await self.type(bytes([ARROW_LETTERS[stroke[0]]]))  # firmware without k32_key_event
