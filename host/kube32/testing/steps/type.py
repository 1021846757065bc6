"""The step `type`, which types text on the board's keyboard."""

from pathlib import Path

import yaml

from kube32.formats.yaml_io import fields
from kube32.operations.board import actions
from kube32.testing.rig.board_input import Input
from kube32.testing.steps.on_board import OnBoard


def read(node: yaml.Node, _: Path) -> tuple[str, OnBoard]:
    text = fields.text(node, "type")
    codes = actions.codes_of(text)
    return text, OnBoard(Input(lambda board: board.type(codes), is_wiring=False))
