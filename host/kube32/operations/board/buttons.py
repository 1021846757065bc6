"""Presses the keys of a board, and the button Devices of a simulated one."""

import asyncio
from collections.abc import Sequence

from kube32.client.board import RemoteBoard
from kube32.client.cluster import Cluster
from kube32.client.devices import RemoteDevice
from kube32.console.errors import UserError
from kube32.model.entities import state_of
from kube32.model.objects import Obj, name_of, spec_of
from kube32.operations.board import actions
from kube32.operations.board.simulation import device_named
from kube32.rules.catalog import known

_NOTICE_S, _POLL_S = 10.0, 0.02


def _is_button(device: Obj) -> bool:
    return spec_of(device).get("driver") == "button" and not spec_of(device).get("image")


def levels_of(device: Obj) -> tuple[str, str]:
    """What drives the pin of a button while it is pressed, and after its release."""
    config = known(device).config
    active, inactive = ("high", "low") if config.get("active") == "high" else ("low", "high")
    return active, inactive if config.get("pull") == "none" else "open"


async def press_all(cluster: Cluster, node: str, names: Sequence[str]) -> None:
    """Presses buttons and keys in order, or none if a name is wrong. Raises UserError, ApiError."""
    board = RemoteBoard(cluster.client, node)
    devices: dict[str, Obj] = {}
    for name in set(names):
        devices |= await device_named(cluster, node, name)
    buttons = {name: device for name, device in devices.items() if _is_button(device)}
    strokes = {name: _stroke_of(name, node) for name in names if name not in buttons}
    for name in names:
        if name in buttons:
            await _click(board, RemoteDevice(cluster.client, buttons[name]), buttons[name])
        else:
            await actions.press(board, [strokes[name]])


def _stroke_of(name: str, node: str) -> bytes:
    try:
        return actions.stroke_of(name)
    except UserError as error:
        raise UserError(f"node {node} has no button of this name, and {error}") from None


async def _click(board: RemoteBoard, driver: RemoteDevice, device: Obj) -> None:
    """Presses and releases a button, each time until its driver reports it. Raises UserError, ApiError."""
    name, pin = name_of(device), spec_of(device)["pins"]["pin"]
    if not (await board.state()).get("simulated"):
        raise UserError(f"the button {name} is on a physical board, whose pins cannot be simulated", 1)
    if await _is_pressed(driver, name):
        raise UserError(f"the button {name} is already pressed; release it with the subcommand set", 1)
    pressed, released = levels_of(device)
    try:
        await actions.drive_pin(board, pin, pressed)
        await _until(driver, name, is_pressed=True)
    finally:
        await actions.drive_pin(board, pin, released)
    await _until(driver, name, is_pressed=False)


async def _is_pressed(driver: RemoteDevice, name: str) -> bool:
    report = await driver.report()
    if not report["ok"]:
        raise UserError(f"the button {name} has no reading: {report.get('error')}", 1)
    readings = state_of(report)
    if "open" in readings:  # a contact, which is active while it is closed
        return not readings["open"]
    return bool(readings.get("pressed") or readings.get("detected"))


async def _until(driver: RemoteDevice, name: str, *, is_pressed: bool) -> None:
    try:
        async with asyncio.timeout(_NOTICE_S):
            while await _is_pressed(driver, name) != is_pressed:  # noqa: ASYNC110
                await asyncio.sleep(_POLL_S)
    except TimeoutError:
        change = "press" if is_pressed else "release"
        raise UserError(f"the button {name} did not report the {change} within {_NOTICE_S:g} s", 1) from None
