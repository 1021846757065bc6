"""The step `i2c`, which scripts the part at an address."""

from pathlib import Path

import yaml

from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing.steps import replies
from kube32.testing.steps.on_board import SCRIPTED, OnBoard


def read(node: yaml.Node, _: Path) -> tuple[str, OnBoard]:
    given = fields.mapping(node, "i2c", ("address", "replies", "format"))
    if not given.keys() >= {"address", "replies"}:
        raise error_at(
            node, 'i2c needs an address and replies, such as {address: 0x44, replies: {"e0 00": "66 5c"}}'
        )
    try:
        address = int(fields.text(given["address"], "address"), 0)
    except ValueError:
        address = 0
    if not 0x08 <= address <= 0x77:
        raise error_at(given["address"], "address must be 0x08 to 0x77")
    words, scripted = replies.read(given, "i2c", address)
    return f"{address:#04x} {words}", OnBoard(scripted, not_on_cable=SCRIPTED)
