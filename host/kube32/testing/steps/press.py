"""The step `press`, which presses keys or the board's button."""

from functools import partial
from pathlib import Path

import yaml

from kube32.formats.yaml_io import fields
from kube32.operations.board import actions
from kube32.testing.rig.board_input import Input
from kube32.testing.steps.on_board import OnBoard


def read(node: yaml.Node, _: Path) -> tuple[str, OnBoard]:
    names = fields.texts(node, "press")
    strokes = [actions.stroke_of(name) for name in names]
    pins = (0,) if actions.BUTTON in strokes else ()
    return " ".join(names), OnBoard(Input(partial(actions.press, strokes=strokes), is_wiring=False), pins)
