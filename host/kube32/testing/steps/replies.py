"""The replies with which the steps `uart`, `i2c` and `spi` script a part."""

import yaml

from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing import script
from kube32.testing.rig.board_input import Input
from kube32.testing.steps.on_board import put


def read(given: dict[str, yaml.Node], bus: str, number: int) -> tuple[str, Input]:
    """Returns the end of the step's summary, and its input. An empty mapping disconnects the part."""
    replies = script.read_replies(given, HARDWARE_LIMITS.uart_buffer_bytes if bus == "uart" else 0)
    body = script.encode_replies(replies)
    if len(body) > script.REPLIES_BYTES:
        raise error_at(
            given["replies"],
            f"the requests and replies can have about {script.REPLIES_BYTES // 2} bytes together",
        )
    return f"with {len(replies)} replies", put(f"{bus}-peers", number, body, is_wiring=True)
