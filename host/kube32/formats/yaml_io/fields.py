"""Reads typed values from YAML nodes, so that every error has a line."""

import math
import reprlib
from collections.abc import Collection

import yaml

from kube32.console import findings
from kube32.formats import yaml_io
from kube32.formats.duration import duration_ms
from kube32.formats.yaml_io.nodes import error_at
from kube32.formats.yaml_io.scalars import NULL, PREFIX
from kube32.rules.model import nearest


def mapping(node: yaml.Node, what: str, known: Collection[str] | None = None) -> dict[str, yaml.Node]:
    """The entries of a mapping. Raises YamlError for a duplicate key, and for one that is not among `known`."""
    if not isinstance(node, yaml.MappingNode) or not node.value:
        fields = f"; the fields are {', '.join(known)}" if known else ""
        raise error_at(node, f"{what} must be a non-empty mapping{fields}")
    found: dict[str, yaml.Node] = {}
    misspelled: dict[str, yaml.Node] = {}
    for key, value in node.value:
        name = text(key, "a field name")
        if known is not None and name not in known:
            error = error_at(
                key, f"unknown field {reprlib.repr(name)} in {what}; the fields are {', '.join(known)}"
            )
            findings.report(error)
            if meant := nearest(name, known):
                misspelled[meant] = value
        elif name in found:
            findings.report(error_at(key, f"duplicate field {reprlib.repr(name)} in {what}"))
        else:
            found[name] = value
    if not (found or misspelled):
        raise error
    return misspelled | found


def text(node: yaml.Node, what: str) -> str:
    """A scalar as it is written: `y`, `007` and `1.50` are text here, not a boolean and numbers."""
    if not isinstance(node, yaml.ScalarNode) or not node.tag.startswith(PREFIX):
        raise error_at(node, f"{what} must be text; put it in quotes")
    if not node.value:
        raise error_at(node, f"{what} is empty; quote text that starts with #")
    return str(node.value)


def texts(node: yaml.Node, what: str) -> list[str]:
    """One text, or a list of them."""
    items = node.value if isinstance(node, yaml.SequenceNode) and node.value else [node]
    return [text(item, what) for item in items]


def flag(node: yaml.Node | None, what: str, default: bool) -> bool:
    """A boolean, or `default` if the field is absent."""
    value = default if node is None else yaml_io.value_of(node)
    if not isinstance(value, bool):
        raise error_at(node, f"{what} must be true or false")
    return value


def number(node: yaml.Node, what: str, least: float, most: float) -> float:
    """A number within a range."""
    try:
        value = float(text(node, what))
    except ValueError:
        value = math.nan
    if not least <= value <= most:
        raise error_at(node, f"{what} must be a number from {least:g} to {most:g}")
    return value


def is_null(node: yaml.Node) -> bool:
    """Whether a key has no value."""
    return bool(node.tag == NULL)


def whole(node: yaml.Node, what: str, least: int, most: int) -> int:
    """A whole number within a range."""
    if not (value := number(node, what, least, most)).is_integer():
        raise error_at(node, f"{what} must be a whole number")
    return int(value)


def seconds(node: yaml.Node, what: str) -> float:
    """A duration with a unit, of up to an hour."""
    if not 0 < (milliseconds := duration_ms(text(node, what)) or 0) <= 3_600_000:
        raise error_at(node, f"{what} must be a duration from 1ms to 1h, such as 500ms or 2s")
    return milliseconds / 1000
