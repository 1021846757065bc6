"""Changes what a simulated board or a Python driver measures."""

from functools import partial

from kube32.client import simulated_parts
from kube32.client.api import ApiError
from kube32.client.board import RemoteBoard
from kube32.console.errors import UserError
from kube32.contract import text
from kube32.contract.hardware import PARTS
from kube32.formats.spelling import unknown
from kube32.operations.board import actions, simulation
from kube32.testing.cabled.stand_ins import StandIns
from kube32.testing.changes import Change
from kube32.testing.not_yet import NotYet
from kube32.testing.rig.board_input import Input
from kube32.testing.rig.context import STARTS_S, Context
from kube32.testing.rig.devices import Devices
from kube32.testing.rig.streams import Streams
from kube32.testing.rig.wiring import Wiring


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

    async def connect(self, part: str, on_board: Input, *, is_plugged: bool) -> None:
        """Plugs or unplugs the part of a Device, or else applies `on_board`."""
        if await self._change_stand_in(part, is_plugged):
            return
        if part in self._test.devices and not (is_plugged and part in PARTS):
            await self.change(part, is_plugged)
        else:
            await self.apply(on_board)

    async def apply(self, action: Input) -> None:
        self._devices.scripted_ports.add(action.port)
        if action.disconnects:
            self._devices.scripted_ports.remove(action.port)
        if await self._streams.take(action):
            return
        board = self._wiring.board(self._test.node) if action.is_wiring else self._board
        await self._test.until(lambda: _apply(action, board))
        if action.is_wiring and action.connects:
            self.has_parts = True

    async def change(self, target: str, change: Change) -> None:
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

    async def plug_devices(self, node: str = "") -> None:
        """Connects the parts that the Devices describe, on `node` or else on the tested project's board."""
        homes = self._devices.homes
        devices = [device for name, device in self._test.devices.items() if homes.get(name, "") == node]
        board = self._wiring.board(node or self._test.node)

        async def plug(_: RemoteBoard) -> None:
            await simulated_parts.plug(board, devices)

        await self.apply(Input(plug, connects=True))

    async def drive(self, node: str, pin: int, level: str) -> None:
        await actions.drive_pin(self._wiring.board(node), pin, level)

    def devices_on(self, node: str) -> list[str]:
        return [name for name in self._test.devices if self._devices.homes.get(name, self._test.node) == node]

    async def note_stop(self, node: str) -> None:
        """The inputs of a board that is about to stop are only remembered, until `restore`."""
        await self._wiring.note_stop(node)

    def is_stopped(self, device: str = "") -> bool:
        """Whether the board of a Device, or else the tested one, is off."""
        return self._devices.homes.get(device, self._test.node) in self._wiring.stopped

    @property
    def has_stopped_board(self) -> bool:
        return bool(self._wiring.stopped)

    async def restore(self, node: str = "") -> None:
        """Sets the inputs of one board, or of all, after a restart."""
        await self._wiring.restore(node)
        self.note_new_drivers()

    def note_new_drivers(self) -> None:
        """Has `tell_drivers` repeat what Python drivers and stand-ins have forgotten."""
        if self._stand_ins:
            self._stand_ins.note_restart()
        self._are_drivers_told = False

    async def close(self) -> None:
        """Ends the streams."""
        await self._streams.close()

    async def _change_stand_in(self, target: str, change: Change) -> bool:
        """Returns whether a stand-in on a physical board has taken the change."""
        if not (self._stand_ins and self._stand_ins.resolve(target, change)):
            return False
        await self._test.until(partial(self._stand_ins.change, self._test.cluster, target, change))
        return True

    async def _tell_driver(self, name: str, change: Change) -> None:
        if self.is_stopped(name):
            return
        await self._test.until(partial(self._devices.report, name), STARTS_S)
        await self._simulate(name, change)

    async def _simulate(self, target: str, change: Change) -> None:
        cluster, devices = self._test.cluster, self._test.devices
        board = self._wiring.board(self._devices.node_of(target))
        if isinstance(change, bool):
            await simulation.connect(cluster, board, target, devices, is_plugged=change)
        else:
            await self._check_known(board, target)
            await simulation.measure(cluster, board, target, change, devices)

    async def _check_known(self, board: RemoteBoard, target: str) -> None:
        """The board's own error would name only its parts."""
        names = [*self._test.devices, *(await board.state()).get("parts", ()), "adc", "uart", "chip"]
        if self._test.devices and target not in names:
            raise UserError(str(unknown("Device or part", target, names)), 1)


async def _apply(action: Input, board: RemoteBoard) -> None:
    try:
        await action.apply(board)
    except ApiError as error:
        if error.has_cause(text.causes.no_listener()):
            raise NotYet(error.message) from None
        raise
