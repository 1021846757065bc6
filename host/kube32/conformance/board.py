"""Steps of the hardware scenarios: a pod that calls host functions on request, on a simulated board."""

import re
import struct
from collections.abc import Awaitable, Callable
from functools import wraps
from typing import Any

from kube32.client.board import RemoteBoard
from kube32.conformance import nodes, pods
from kube32.conformance._conditions import Needs
from kube32.conformance.errors import Skipped
from kube32.conformance.remote_calls import BUFFER, FUNCTIONS, HEAD, MEMORY, MODULE
from kube32.conformance.scenario import Scenario, scenario
from kube32.conformance.session import OCTETS, Session
from kube32.conformance.side import Node, Side
from kube32.contract.hardware import NAMES
from kube32.model.objects import Obj, condition


class Bench:
    """One board in one scenario."""

    def __init__(self, s: Session, node: Node) -> None:
        self.s = s
        self.node = node.name
        self.limits = node.limits
        if node.built_in_board:  # a jumper may also be on a custom board
            self.layout = node.layout
        self.remote = RemoteBoard(s.side.client, node.name)
        self.buffer = b""
        """The pod's buffer after the last call."""
        self._path = s.path("Node", node.name, "proxy") + "/hardware/"

    async def create(
        self,
        name: str,
        resources: str = "",
        *,
        bound: bool = True,
        selector: Obj | None = None,
        **settings: str,
    ) -> None:
        """Creates a pod with resources such as "esp32.io/gpio-1", and annotations such as i2c_device="..."."""
        limits = {"memory": str(MEMORY), **dict.fromkeys(resources.split(), "1")}
        annotations = {f"kube32.io/{key.replace('_', '-')}": value for key, value in settings.items()}
        place: Obj = {
            "nodeName": self.node if bound else "",
            "nodeSelector": {"kubernetes.io/hostname": self.node, **(selector or {})},
            "tolerations": nodes.tolerations(self.s),
        }
        await pods.create_pod(
            self.s, name, annotations, module=MODULE, container={"resources": {"limits": limits}}, **place
        )

    async def start(self, name: str, resources: str = "", **settings: str) -> None:
        """The same, through the scheduler, and waits until it runs."""
        await self.create(name, resources, bound=False, selector=None, **settings)
        await pods.ready(self.s, name)

    async def expect_unschedulable(self, cause: str, resources: str = "", **settings: str) -> None:
        """The scheduler may give other causes first, such as the memory pressure of an earlier scenario."""
        await self.create("unscheduled", resources, bound=False, selector=None, **settings)
        pod = await self.s.wait(
            "Pod",
            "unscheduled",
            f'to be unschedulable because of "{cause}"',
            lambda pod: cause in (condition(pod, "PodScheduled") or {})["message"],
        )
        message = (condition(pod, "PodScheduled") or {})["message"]
        self.s.observe(f"why {resources} is refused", re.findall(r"hardware \((.*?)\)[,.]", message))
        await self.s.delete("Pod", "unscheduled")

    async def delete(self, name: str) -> None:
        """Deletes a pod. The node releases its hardware only after the transfer that is in progress."""
        await self.s.delete("Pod", name)
        owner = f"{self.s.namespace}/{name}"
        await self.s.until(
            f"pod {name} to release its hardware",
            self.remote.state,
            lambda state: owner not in _owners(state),
        )

    async def device(self, name: str, driver: str, **spec: Any) -> None:
        """Creates a Device. The driver's Module is deleted after the scenario, unless it was there."""
        if (await self.s.send("GET", self.s.path("Module", f"driver-{driver}"))).code == 404:
            self.s.delete_afterwards("Module", f"driver-{driver}")
        await self.s.create("Device", name, spec={"driver": driver, "nodeName": self.node, **spec})

    async def delete_device(self, name: str) -> None:
        """Returns when its hardware is released."""
        await self.s.delete("Device", name)
        await self.delete(f"{name}-driver")

    async def call(self, pod: str, function: str, *arguments: int, data: bytes = b"") -> int:
        """Calls a host function with `data` at the address BUFFER."""
        head = HEAD.pack(FUNCTIONS.index(function), *[*arguments, *[0] * 7][:7])
        body = head + data.ljust(MEMORY - BUFFER, b"\0")
        response = await self.s.send("POST", self.s.path("Pod", pod, "proxy") + "/", body, OCTETS)
        self.s.expect(f"HTTP status of the call to {function}", response.code, 200)
        self.buffer = response.data[HEAD.size :]
        return int(struct.unpack_from("<i", response.data)[0])

    async def expect(self, result: int, pod: str, function: str, *arguments: int, data: bytes = b"") -> None:
        """A call that must have this result, and must leave the same buffer on both clusters."""
        step = f"{pod}: {function}{arguments}"
        self.s.expect(f"{self.node}, {step}", await self.call(pod, function, *arguments, data=data), result)
        self.s.observe(step, self.buffer.rstrip(b"\0").hex(" "))

    async def put(self, path: str, body: Any, code: int = 200, *, undo: bytes | None = None) -> Any:
        """Sets an input, and returns the response's body. `undo` is its value after the scenario."""
        if undo is not None:
            self.s.undo_with("PUT", self._path + path, undo)
        return await self.s.compare(
            f"{path} {body!s:.40}", code, "POST" if path == "keys" else "PUT", self._path + path, body
        )

    async def plug(self, parts: dict[str, Obj]) -> None:
        """Connects parts until the scenario ends. Discovery is off meanwhile, because its labels would stay."""
        setting = NAMES.label_i2c_scan
        before = (await self.s.get("Node", self.node))["metadata"]["labels"].get(setting)
        self.s.undo_with("PATCH", self.s.path("Node", self.node), {"metadata": {"labels": {setting: before}}})
        await self.s.patch("Node", self.node, metadata={"labels": {setting: "false"}})
        for name, definition in parts.items():
            self.s.undo_with("DELETE", f"{self._path}parts/{name}")
            await self.put(f"parts/{name}", definition)

    async def expect_pin(self, number: int, **fields: Any) -> None:
        """Observes a pin's state, which must have these fields."""
        pin = next(pin for pin in (await self.remote.state())["pins"] if pin["pin"] == number)
        self.s.expect(f"{self.node}, GPIO {number}", pin, pin | fields)
        self.s.observe(f"GPIO {number}", pin)

    async def expect_warnings(self, *warnings: str) -> None:
        """Checks what the models have noticed, and clears it."""
        self.s.expect(
            f"hardware warnings of node {self.node}", (await self.remote.state())["warnings"], list(warnings)
        )
        await self.remote.request("DELETE", "warnings")


def _owners(state: Obj) -> set[str]:
    entries = [entry for entry in (*state["pins"], *state.values()) if isinstance(entry, dict)]
    return {owner for entry in entries for owner in entry.get("owners", ())}


def _boards(side: Side, device: str) -> list[Node]:
    """Never physical ones: anything may be wired to their pins."""
    return [
        node
        for node in side.schedulable
        if node.built_in_board
        and 0 in node.layout.input  # the scenarios use a button on GPIO 0 and the buses' default pins
        and node.layout.i2c.get("0")
        and node.hardware["simulated"]
        and device in node.hardware
        and side.subject in ("", node.name)
    ]


def on_each_board(
    device: str = "pins", **conditions: Any
) -> Callable[[Callable[[Bench], Awaitable[None]]], Scenario]:
    """Makes a scenario that runs on every simulated board with a device. The models must notice no misuse."""

    def make(steps: Callable[[Bench], Awaitable[None]]) -> Scenario:
        @wraps(steps)
        async def run(s: Session) -> None:
            for node in _boards(s.side, device):
                bench = Bench(s, node)
                state = await bench.remote.state()
                if owners := _owners(state):
                    raise Skipped(
                        f"the simulated hardware of node {node.name} is in use by {', '.join(sorted(owners))}"
                    )
                if state["parts"] or state["warnings"]:
                    raise Skipped(
                        f"the simulated hardware of node {node.name} has attached parts or warnings"
                    )
                await steps(bench)
                for pod in await s.items("Pod"):
                    await bench.delete(pod["metadata"]["name"])
                await bench.expect_warnings()

        return scenario(
            on_node=True,
            _visits_each_board=True,
            only_if=Needs(
                f"a simulated board with {device}; it never uses a physical board's pins",
                lambda side: bool(_boards(side, device)),
            ),
            **conditions,
        )(run)

    return make
