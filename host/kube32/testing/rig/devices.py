"""Reads and operates the Devices of a test, and waits for its rules."""

import orjson

from kube32.client.api import ApiError
from kube32.client.devices import RemoteDevice
from kube32.client.transport import TransportError
from kube32.console.errors import UserError
from kube32.contract.devices import NO_READING
from kube32.model.devices import problem_of, readings_of
from kube32.model.objects import Obj, spec_of, status_of
from kube32.operations.device_actions import send_action
from kube32.operations.devices import readings_text
from kube32.testing.conditions import Expect
from kube32.testing.not_yet import NotYet
from kube32.testing.rig.context import Context


class Devices:
    """`homes` has the node of each Device that is not on the tested project's board."""

    def __init__(self, test: Context, homes: dict[str, str]) -> None:
        self._test = test
        self.homes = homes
        self.scripted_ports: set[int] = set()
        """The serial ports whose part a step has scripted."""

    def node_of(self, name: str) -> str:
        """The node of a Device, or else the tested board. Raises UserError if that node is out of reach."""
        if name not in self.homes:
            return self._test.node
        if self._test.bypass.kubelet:
            raise UserError(
                f"{name} is on another board, which a test reaches only through the control plane", 1
            )
        return self.homes[name]

    async def report(self, name: str) -> Obj:
        try:
            return await self.remote(name).report()
        except (ApiError, TransportError) as error:
            device = None if self._test.bypass.kubelet else await self._test.cluster.found("Device", name)
            raise NotYet(f"device {name}: {status_of(device or {}).get('message') or error}") from None

    async def first_report(self, name: str) -> None:
        """An error counts too, since a test may leave a part unplugged. A later step may send the first bytes."""
        is_waiting = (await self.report(name)).get("error") == NO_READING
        if is_waiting and not self._only_listens(name):
            raise NotYet(f"device {name}: {NO_READING}")

    async def readings(self, name: str) -> Obj:
        if not (report := await self.report(name))["ok"]:
            raise NotYet(f"device {name}: {problem_of(report)}")
        return readings_of(report)

    async def rules_run(self, name: str) -> None:
        """The rules must have seen each healthy Device, or they would miss its first change."""
        path = self._test.pod_path(name, "proxy") + "/"
        async with await self._test.cluster.client.raw("GET", path) as response:
            body = await response.read()
        if response.status != 200 or not (state := orjson.loads(body))["ready"]:
            raise NotYet("the rules have not started")
        for device in state["unavailable"]:
            if (await self.report(device))["ok"]:
                raise NotYet(f"the rules have no reading of {device}")

    async def expect(self, expect: Expect) -> None:
        if not expect.holds(readings := await self.readings(expect.device)):
            lacks = "" if expect.reading in readings else f", and no reading named {expect.reading}"
            raise NotYet(f"device {expect.device} has {readings_text(readings)}{lacks}")

    async def operate(self, name: str, words: list[str]) -> None:
        try:
            await send_action(self.remote(name.partition(".")[0]), name, words)
        except UserError as error:
            raise UserError(str(error), 1) from None

    def remote(self, name: str) -> RemoteDevice:
        name, _, output = name.partition(".")
        self.node_of(name)  # raises if it is out of reach
        device: Obj = {"metadata": {"namespace": self._test.cluster.namespace, "name": name}}
        if self._test.bypass.kubelet:  # the driver cannot be looked up without the control plane
            device["status"] = {"podName": f"{name}-driver"}
        return RemoteDevice(self._test.cluster.client, device, output)

    def _only_listens(self, name: str) -> bool:
        """Whether a Device waits for a serial part that the setup has not scripted."""
        uart = spec_of(self._test.devices[name]).get("uart")
        return uart is not None and uart.get("port", 1) not in self.scripted_ports
