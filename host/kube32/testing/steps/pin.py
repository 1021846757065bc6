"""The step `pin`, which drives GPIOs or leaves them open."""

import re
from pathlib import Path

import yaml

from kube32.client.board import RemoteBoard
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.operations.board import actions
from kube32.testing.rig.board_input import Input
from kube32.testing.steps.on_board import OnBoard
from kube32.testing.written import entries


def read(node: yaml.Node, _: Path) -> tuple[str, OnBoard]:
    levels = {pin: fields.text(level, "a level") for pin, level in entries(node, "pin").items()}
    if not all(
        re.fullmatch("[0-9]{1,2}", pin) and to in (*actions.LEVELS, "open") for pin, to in levels.items()
    ):
        raise error_at(node, "pin must map GPIO numbers to low, high or open, such as {0: low}")

    async def apply(board: RemoteBoard) -> None:
        for pin, level in levels.items():
            await actions.drive_pin(board, int(pin), level)

    summary = " ".join(f"{pin}={level}" for pin, level in levels.items())
    return summary, OnBoard(Input(apply), tuple(map(int, levels)))
