"""Remembers the last state of each simulated input, because a restart resets the simulated boards."""

from dataclasses import dataclass, field

import orjson

from kube32.client.api import ApiClient
from kube32.client.board import RemoteBoard
from kube32.model.objects import Obj


@dataclass(slots=True)
class _Part:
    """`definition` is empty for a part that the board has by itself."""

    definition: Obj = field(default_factory=dict)
    changes: Obj = field(default_factory=dict)

    def update(self, fields: Obj) -> None:
        """A value becomes part of the definition, so that the part never returns with its default."""
        if "address" in fields:
            self.definition, self.changes = fields, {}
            return
        values = self.definition.get("values", {})
        for name, value in fields.items():
            if name in values:
                values[name]["value"] = value
            else:
                self.changes[name] = value

    def bodies(self) -> list[bytes]:
        return [orjson.dumps(fields) for fields in (self.definition, self.changes) if fields]


_States = dict[tuple[str, ...], bytes | _Part]
"""The key is the name of a node, followed by the path of one of its inputs."""


class Wiring:
    """The inputs keep the order of their first change, so a multiplexer is restored before the parts behind it."""

    def __init__(self, client: ApiClient) -> None:
        self._client = client
        self._states: _States = {}
        self._layouts: dict[str, Obj] = {}
        self.stopped: set[str] = set()
        """The nodes that are off."""

    def board(self, node: str) -> RemoteBoard:
        """A board whose inputs `restore` sets again. Its state tells which parts it has, but not their values."""
        return _RememberingBoard(self._client, node, self._states, self._layouts, self.stopped)

    async def note_stop(self, node: str) -> None:
        await self.board(node).state()  # later inputs must find their parts
        self.stopped.add(node)

    async def restore(self, only: str = "") -> None:
        """Gives each input of all nodes, or of one, its last state, so that no program sees an earlier one."""
        self.stopped.discard(only)
        for (node, *path), state in self._states.items():
            if only not in ("", node):
                continue
            for body in state.bodies() if isinstance(state, _Part) else [state]:
                await RemoteBoard(self._client, node).request("PUT", *path, body=body)


class _RememberingBoard(RemoteBoard):
    def __init__(
        self, client: ApiClient, node: str, states: _States, layouts: dict[str, Obj], stopped: set[str]
    ) -> None:
        super().__init__(client, node)
        self._node = node
        self._states = states
        self._layouts = layouts
        self._stopped = stopped

    async def state(self, after: int | None = None) -> Obj:
        """A model sets a sensor thousands of times, and each time looks up its part."""
        if self._node not in self._layouts:
            self._layouts[self._node] = await super().state()
        return self._layouts[self._node]

    async def request(
        self, method: str, *path: str, body: bytes | None = None, after: int | None = None
    ) -> bytes:
        is_deferred = method == "PUT" and self._node in self._stopped
        response = b"" if is_deferred else await super().request(method, *path, body=body, after=after)
        if method == "PUT" and body is not None:
            self._remember(path, body)
        return response

    def _remember(self, path: tuple[str, ...], body: bytes) -> None:
        key = (self._node, *path)
        if path[0] != "parts":
            self._states[key] = body
        elif isinstance(part := self._states.setdefault(key, _Part()), _Part):
            fields = orjson.loads(body)
            part.update(fields)
            if part.definition is fields:
                self._layouts.pop(self._node, None)
