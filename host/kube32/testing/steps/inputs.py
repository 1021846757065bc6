"""Steps that change what a simulated board or a Python driver measures."""

import asyncio
from collections.abc import Mapping
from functools import partial

from kube32.client import simulated_parts
from kube32.client.api import ApiError
from kube32.client.board import RemoteBoard
from kube32.console.errors import UserError
from kube32.contract import text
from kube32.contract.hardware import PARTS
from kube32.model.objects import Obj, spec_of
from kube32.operations.board import actions, buttons, simulation
from kube32.operations.devices import readings_text
from kube32.testing.cabled.stand_ins import StandIns
from kube32.testing.device_steps import Click
from kube32.testing.not_yet import NotYet
from kube32.testing.plan import Input
from kube32.testing.steps.context import STARTS_S, Context
from kube32.testing.steps.devices import Devices
from kube32.testing.steps.wiring import Wiring
from kube32.testing.streams import Streams

_CLICK_S = 0.3  # of each half of a click on a pin, which a pod must poll and debounce
_Change = Mapping[str, str] | bool
"""The values that a part measures, or whether it is plugged in."""


class Inputs:
    """After a restart, `restore` and `tell_drivers` give each input its last state."""

    def __init__(self, test: Context, devices: Devices, stand_ins: StandIns | None) -> None:
        self._stand_ins = stand_ins
        self._test = test
        self._devices = devices
        self._board = RemoteBoard(test.cluster.client, test.node)
        self._wiring = Wiring(test.cluster.client)
        self._streams = Streams(self._board)
        # The last state of the parts of Python drivers, by Device.
        self._measured: dict[str, dict[str, str]] = {}
        self._plugged: dict[str, bool] = {}
        self._are_drivers_told = False
        self.has_parts = False
        """Whether a step has connected a part, which a physical board lacks for a moment after a restart."""
        self.is_physical = stand_ins is not None

    async def apply(self, action: Input) -> None:
        if await self._change_stand_in(action.part, action.plugs):
            return
        is_device = action.part in self._test.devices and not (action.plugs and action.part in PARTS)
        if is_device:
            await self.change(action.part, action.plugs)
            return
        self._devices.scripted_ports.add(action.port)
        if action.disconnects:
            self._devices.scripted_ports.remove(action.port)
        if await self._streams.take(action):
            return
        board = self._wiring.board(self._test.node) if action.is_wiring else self._board
        await self._test.until(lambda: _apply(action, board))
        if action.is_wiring and (action.plugs or action.connects):
            self.has_parts = True

    async def change(self, target: str, change: _Change) -> None:
        """A change for a Python Device waits until its driver runs."""
        if await self._change_stand_in(target, change):
            return
        board = self._wiring.board(self._devices.node_of(target))
        if not await simulation.is_python_device(board, target, self._test.devices):
            await self.apply(Input(lambda _: self._simulate(target, change)))
            return
        if self._test.bypass.kubelet:
            raise UserError(f"the Python Device {target} cannot be simulated without the control plane", 1)
        if isinstance(change, bool):
            self._plugged[target] = change
        else:
            self._measured.setdefault(target, {}).update(change)
        if self._are_drivers_told:
            await self._tell_driver(target, change)

    async def tell_drivers(self) -> None:
        """Gives the Python drivers the state of their parts, once after each start."""
        if self._stand_ins:
            await self._test.until(partial(self._stand_ins.restore, self._test.cluster), STARTS_S)
        if self._are_drivers_told:
            return
        for name, is_plugged in self._plugged.items():
            await self._tell_driver(name, is_plugged)
        for name, values in self._measured.items():
            await self._tell_driver(name, values)
        self._are_drivers_told = True

    async def plug_devices(self, node: str) -> None:
        """Connects the parts that the Devices describe, on `node` or else on the tested project's board."""
        homes = self._devices.homes
        devices = [device for name, device in self._test.devices.items() if homes.get(name, "") == node]
        board = self._wiring.board(node or self._test.node)

        async def plug(_: RemoteBoard) -> None:
            await simulated_parts.plug(board, devices)

        await self.apply(Input(plug, connects=True))

    async def click(self, click: Click) -> None:
        """A Device's pin is held until its driver has noticed, however busy this computer is."""
        if not click.device:
            for level in ("low", "open"):
                await actions.drive_pin(self._wiring.board(self._test.node), click.pin, level)
                await asyncio.sleep(_CLICK_S)
            return
        spec = spec_of(self._test.devices[click.device])
        for level in buttons.levels_of(self._test.devices[click.device]):
            before = await self._test.until(partial(self._devices.readings, click.device))
            board = self._wiring.board(self._devices.node_of(click.device))
            await actions.drive_pin(board, spec["pins"]["pin"], level)
            await self._test.until(partial(self._changed, click.device, before))

    async def restore(self) -> None:
        """Sets the inputs of the boards after a restart. The Python drivers have restarted too."""
        await self._wiring.restore()
        if self._stand_ins:
            self._stand_ins.note_restart()
        self._are_drivers_told = False

    async def close(self) -> None:
        """Ends the streams."""
        await self._streams.close()

    async def _change_stand_in(self, target: str, change: _Change) -> bool:
        """Returns whether a stand-in on a physical board has taken the change."""
        if not (self._stand_ins and self._stand_ins.resolve(target, change)):
            return False
        await self._test.until(partial(self._stand_ins.change, self._test.cluster, target, change))
        return True

    async def _tell_driver(self, name: str, change: _Change) -> None:
        await self._test.until(partial(self._devices.report, name), STARTS_S)
        await self._simulate(name, change)

    async def _simulate(self, target: str, change: _Change) -> None:
        cluster, devices = self._test.cluster, self._test.devices
        board = self._wiring.board(self._devices.node_of(target))
        if isinstance(change, bool):
            await simulation.connect(cluster, board, target, devices, is_plugged=change)
        else:
            await simulation.measure(cluster, board, target, change, devices)

    async def _changed(self, name: str, before: Obj) -> None:
        if await self._devices.readings(name) == before:
            raise NotYet(f"device {name} did not notice the click: it still has {readings_text(before)}")


async def _apply(action: Input, board: RemoteBoard) -> None:
    try:
        await action.apply(board)
    except ApiError as error:
        if error.has_cause(text.causes.no_listener()):
            raise NotYet(error.message) from None
        raise
