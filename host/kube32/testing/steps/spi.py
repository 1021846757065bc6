"""The step `spi`, which scripts the part at a chip select."""

from pathlib import Path

import yaml

from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing.steps import replies
from kube32.testing.steps.on_board import SCRIPTED, OnBoard


def read(node: yaml.Node, _: Path) -> tuple[str, OnBoard]:
    given = fields.mapping(node, "spi", ("cs", "replies", "format"))
    if not given.keys() >= {"cs", "replies"}:
        raise error_at(node, 'spi needs cs and replies, such as {cs: 10, replies: {"d0": "60"}}')
    pin = fields.whole(given["cs"], "cs", 0, HARDWARE_LIMITS.pin_count - 1)
    words, scripted = replies.read(given, "spi", pin)
    return f"on pin {pin} {words}", OnBoard(scripted, not_on_cable=SCRIPTED)
