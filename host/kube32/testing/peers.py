"""The steps `uart`, `i2c` and `spi`, which script the part at the other end."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from pathlib import Path

import yaml

from kube32.client.board import RemoteBoard
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.testing import script as testing_script

_SCRIPT_BYTES = 4096


@dataclass(frozen=True, slots=True)
class Exchange:
    """What a step does to the board. Replies are wiring, and so apply again after a restart.

    `port` is the serial port whose part it scripts or `disconnects`. With `every_s`, it is repeated.
    """

    summary: str
    apply: Callable[[RemoteBoard], Awaitable[None]]
    is_wiring: bool
    port: int = 0
    disconnects: bool = False
    every_s: float = 0


def read_uart(node: yaml.Node, _: Path) -> Exchange:
    """Raises TextError."""
    given = fields.mapping(node, "uart", ("port", "replies", "send", "every", "format"))
    last = HARDWARE_LIMITS.uart_ports - 1
    port = fields.whole(given["port"], "port", 1, last) if "port" in given else 1
    if ("send" in given) == ("replies" in given):
        raise error_at(node, "uart needs either replies or send")
    if "replies" in given:
        if "every" in given:
            raise error_at(given["every"], "every applies only to send")
        exchange = _replies(given, "uart", port, f"port {port}")
        return replace(exchange, port=port, disconnects=not given["replies"].value)
    data = testing_script.read_bytes(given["send"], given)

    async def send(board: RemoteBoard) -> None:
        await board.request("PUT", "uart", str(port), body=data)

    summary = f"{len(data)} bytes to port {port}"
    if "every" not in given:
        return Exchange(summary, send, is_wiring=False)
    every_s = fields.seconds(given["every"], "every")
    return Exchange(f"{summary} every {every_s:g}s", send, is_wiring=True, port=port, every_s=every_s)


def read_i2c(node: yaml.Node, _: Path) -> Exchange:
    """Raises TextError."""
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
    return _replies(given, "i2c", address, f"{address:#04x}")


def read_spi(node: yaml.Node, _: Path) -> Exchange:
    """Raises TextError."""
    given = fields.mapping(node, "spi", ("cs", "replies", "format"))
    if not given.keys() >= {"cs", "replies"}:
        raise error_at(node, 'spi needs cs and replies, such as {cs: 10, replies: {"d0": "60"}}')
    pin = fields.whole(given["cs"], "cs", 0, HARDWARE_LIMITS.pin_count - 1)
    return _replies(given, "spi", pin, f"on pin {pin}")


def _replies(given: dict[str, yaml.Node], bus: str, number: int, summary: str) -> Exchange:
    """An empty mapping disconnects the peer."""
    replies = testing_script.read_replies(given, HARDWARE_LIMITS.uart_buffer_bytes if bus == "uart" else 0)
    script = "\n".join(f"{request.hex()}:{reply.hex()}" for request, reply in replies.items()).encode()
    if len(script) > _SCRIPT_BYTES:
        raise error_at(
            given["replies"], f"the requests and replies can have about {_SCRIPT_BYTES // 2} bytes together"
        )

    async def connect(board: RemoteBoard) -> None:
        await board.request("PUT", f"{bus}-peers", str(number), body=script)

    return Exchange(f"{summary} with {len(replies)} replies", connect, is_wiring=True)
