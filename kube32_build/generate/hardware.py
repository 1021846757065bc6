"""The firmware's hardware headers: the contract's limits, font and keys, and the pin tables of a board."""

import json
from collections.abc import Callable, Iterable
from typing import Any

from kube32.boards import catalog
from kube32.contract import hardware
from kube32.model.hardware.parts import normalized
from kube32_build.generate.templating import environment


def render(board: catalog.Board, literal: Callable[[str], str]) -> dict[str, str]:
    """File name -> content. The build for Linux can simulate every built-in board."""
    context = {
        "contract": hardware,
        "layouts": list(catalog.layouts().values() if board.chip == "host" else board.hardware),
        "parts": {name: json.dumps(normalized(name, part)) for name, part in hardware.PARTS.items()},
        "vars": vars,
        "literal": literal,
        "bits": _bits,
        "initializer": _initializer,
    }
    jinja = environment()
    return {
        name: jinja.get_template(f"{name}.j2").render(context) for name in ("hardware.hpp", "layouts.hpp")
    }


def _bits(pins: Iterable[int]) -> str:
    return " | ".join(f"bit({pin})" for pin in pins) or "0"


def _initializer(value: Any) -> str:
    if isinstance(value, dict):
        return "{" + ", ".join(f".{key} = {_initializer(each)}" for key, each in value.items()) + "}"
    if isinstance(value, list):
        return "{" + ", ".join(map(str, value)) + "}"
    return f"Chip::{value}" if isinstance(value, str) else json.dumps(value)
