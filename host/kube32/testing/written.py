"""Converts between the YAML of a test and Python's data, so that every step has one reader."""

import math
from collections.abc import Mapping
from datetime import timedelta
from pathlib import Path
from typing import Any

import yaml

from kube32.console.findings import Place
from kube32.formats.yaml_io import fields, scalars
from kube32.formats.yaml_io.nodes import MAP, SEQ, error_at

type Data = Any
"""Mappings, lists and scalars."""


def entries(node: yaml.Node, what: str, known: tuple[str, ...] | None = None) -> dict[str, yaml.Node]:
    """Returns those of a mapping without which a step would do nothing. Raises TextError."""
    if not (found := fields.mapping(node, what, known)):
        raise error_at(node, f"{what} must be a non-empty mapping")
    return found


def data_of(node: yaml.Node) -> Data:
    """Returns a node's content, with each scalar as it is written. A key without a value has None."""
    if isinstance(node, yaml.MappingNode):
        return {key.value: data_of(value) for key, value in node.value}
    if isinstance(node, yaml.SequenceNode):
        return [data_of(item) for item in node.value]
    return None if fields.is_null(node) and not node.value else node.value


def node_of(data: Data, place: Place) -> yaml.Node:
    """Returns the node that a file would have at that place. Raises UserError for a type that YAML lacks."""
    file: Any = place.file
    mark = yaml.Mark(file, 0, place.line - 1, 0, None, 0)

    def convert(item: Data) -> yaml.Node:
        if isinstance(item, Mapping):
            return yaml.MappingNode(
                MAP, [(convert(key), convert(value)) for key, value in item.items()], mark
            )
        if isinstance(item, list | tuple):
            return yaml.SequenceNode(SEQ, [convert(each) for each in item], mark)
        if item is None:
            return yaml.ScalarNode(scalars.NULL, "", mark)
        return yaml.ScalarNode(scalars.STR, _text_of(item, place), mark)

    return convert(data)


def _text_of(scalar: object, place: Place) -> str:
    if isinstance(scalar, bool):
        return str(scalar).lower()
    if isinstance(scalar, bytes | bytearray):
        return scalar.hex(" ")
    if isinstance(scalar, timedelta):
        return duration(scalar)
    if isinstance(scalar, str | Path) or hasattr(scalar, "__float__"):
        return str(scalar)
    raise place.error(
        f"a step takes texts, numbers, bytes, lists and mappings, and no {type(scalar).__name__}"
    )


def duration_text(length_ms: int) -> str:
    """Returns an exact duration, such as 1h5m0.5s."""
    minutes, rest_ms = divmod(abs(length_ms), 60_000)
    hours, minutes = divmod(minutes, 60)
    parts = (
        f"{count:g}{unit}" for count, unit in ((hours, "h"), (minutes, "m"), (rest_ms / 1000, "s")) if count
    )
    return "-" * (length_ms < 0) + ("".join(parts) or "0s")


def duration(length: object) -> str:
    """Returns the text for a number of seconds or a timedelta. It leaves anything else to a step's reader."""
    seconds = length.total_seconds() if isinstance(length, timedelta) else length
    if isinstance(seconds, int | float) and math.isfinite(seconds):
        return duration_text(round(1000 * seconds))
    return str(length)


class _Dumper(yaml.SafeDumper):
    """The readers take each scalar as it is written, so a text that looks like a number needs no quotes."""


_Dumper.yaml_implicit_resolvers = {}


def line_of_yaml(data: Data) -> str:
    """Returns data whose scalars are all texts as one line."""
    written = yaml.dump([data], Dumper=_Dumper, default_flow_style=True, sort_keys=False, width=1 << 30)
    return written.strip()[1:-1]
