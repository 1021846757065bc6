"""The step `wait`. Each of its conditions has a module in `waits`."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from pathlib import Path

import yaml

from kube32.formats.yaml_io.nodes import error_at
from kube32.testing.conditions import length_ms
from kube32.testing.steps.waits import board, incident, log, mock, mqtt, peer, pin, reading
from kube32.testing.steps.waits.base import Wait
from kube32.testing.written import entries

_CONDITIONS: dict[str, Callable[[yaml.Node], tuple[str, Wait]]] = {
    "text": partial(board.read, "text"),
    "pin": pin.read,
    "led": partial(board.read, "led"),
    "strip": partial(board.read, "strip"),
    "spi": partial(board.read, "spi"),
    "log": log.read,
    "reading": reading.read,
    "mock": mock.read,
    "mqtt": mqtt.read,
    "peer": peer.read,
    "exception": incident.read_exception,
    "exit": incident.read_exit,
}


def read(node: yaml.Node, _: Path) -> tuple[str, Wait]:
    given = entries(node, "wait", (*_CONDITIONS, "within"))
    within = given.pop("within", None)
    if not given:
        raise error_at(node, "wait needs a condition beside within, such as {pin: 15=high, within: 6h}")
    (kind, value), *others = given.items()
    if others:
        raise error_at(others[0][1], "wait takes one condition; use a step for each")
    summary, action = _CONDITIONS[kind](value)
    if within is None:
        return summary, action
    return summary, replace(action, within_ms=length_ms(within, "within"), within=within.value)
