"""The step `uart`, which scripts the part at a serial port."""

from dataclasses import replace
from pathlib import Path

import yaml

from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing import script
from kube32.testing.rig.board_input import Input
from kube32.testing.steps import replies
from kube32.testing.steps.on_board import SCRIPTED, OnBoard, put


def read(node: yaml.Node, _: Path) -> tuple[str, OnBoard]:
    given = fields.mapping(node, "uart", ("port", "replies", "send", "every", "format"))
    last = HARDWARE_LIMITS.uart_ports - 1
    port = fields.whole(given["port"], "port", 1, last) if "port" in given else 1
    if ("send" in given) == ("replies" in given):
        raise error_at(node, "uart needs either replies or send")
    summary, scripted = _replying(given, port) if "replies" in given else _sending(given, port)
    return summary, OnBoard(scripted, not_on_cable=SCRIPTED)


def _replying(given: dict[str, yaml.Node], port: int) -> tuple[str, Input]:
    if "every" in given:
        raise error_at(given["every"], "every applies only to send")
    words, scripted = replies.read(given, "uart", port)
    return f"port {port} {words}", replace(scripted, port=port, disconnects=not given["replies"].value)


def _sending(given: dict[str, yaml.Node], port: int) -> tuple[str, Input]:
    data = script.read_bytes(given["send"], given)
    summary = f"{len(data)} bytes to port {port}"
    sending = put("uart", port, data, is_wiring="every" in given)
    if "every" not in given:
        return summary, sending
    every_s = fields.seconds(given["every"], "every")
    return f"{summary} every {every_s:g}s", replace(sending, port=port, every_s=every_s)
