"""The steps that a test can have, by their names."""

from collections.abc import Callable
from functools import partial
from pathlib import Path

import yaml

from kube32.testing.action import START, STOP, Action
from kube32.testing.steps import (
    advance,
    board,
    click,
    clock,
    control_plane,
    device,
    encoder,
    i2c,
    migrate,
    mock,
    mqtt,
    peer,
    pin,
    plug,
    power_cut,
    press,
    pulse,
    redeploy,
    request,
    restart,
    screenshot,
    send,
    signal,
    sleep,
    spi,
    stays,
    uart,
    wait,
)
from kube32.testing.steps import set as set_step
from kube32.testing.steps import type as type_step

READERS: dict[str, Callable[[yaml.Node, Path], tuple[str, Action]]] = {
    "request": request.read,
    "type": type_step.read,
    "press": press.read,
    "pin": pin.read,
    "set": set_step.read,
    "plug": plug.read,
    "unplug": plug.read_unplug,
    "wait": wait.read,
    "screenshot": screenshot.read,
    "click": click.read,
    "device": device.read,
    "pulse": pulse.read,
    "sleep": sleep.read,
    "advance": advance.read,
    "stays": stays.read,
    "clock": clock.read,
    "mock": mock.read,
    "mqtt": mqtt.read,
    "peer": peer.read,
    "send": send.read,
    "uart": uart.read,
    "i2c": i2c.read,
    "spi": spi.read,
    "signal": signal.read,
    "encoder": encoder.read,
    "power-cut": power_cut.read,
    "redeploy": redeploy.read,
    "stop-board": partial(board.read, board.STOP_BOARD),
    "start-board": partial(board.read, board.START_BOARD),
}
"""Each takes a step's value and the project's folder, and returns its summary and its action. It raises UserError."""

WORDS: dict[str, Action] = {
    "migrate": migrate.Migrate(),
    "restart": restart.Restart(),
    "power-cut": power_cut.PowerCut(),
    "redeploy": redeploy.Redeploy(),
    "stop-control-plane": control_plane.ControlPlane(STOP),
    "start-control-plane": control_plane.ControlPlane(START),
}
"""The steps that need no value."""
