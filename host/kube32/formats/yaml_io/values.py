"""Converts YAML to JSON values as kubectl does: keys become strings, and the last duplicate key wins."""

import base64
import math
import struct
from collections.abc import Callable
from decimal import Decimal
from typing import Any

import orjson
import yaml

from kube32.formats.text_files import TextError
from kube32.formats.yaml_io.nodes import MAP, SEQ, compose, compose_all, error_at
from kube32.formats.yaml_io.scalars import BOOL, FLOAT, INT, MERGE, NULL, PREFIX, STR, Scalar, resolve

Convert = Callable[[str, yaml.ScalarNode], Any]
"""Overrides how the non-null scalars of collections are read. It gets the key, or "" in a list, and the node."""

_TYPES: dict[str, tuple[type, ...]] = {NULL: (type(None),), BOOL: (bool,), INT: (int,), FLOAT: (float, int)}
_STRINGS = (STR, MERGE, f"{PREFIX}timestamp")


def load(text: str, *, aliases: bool = True, convert: Convert | None = None) -> Any:
    """Returns the only document, or None. Raises TextError."""
    if found := _json(text):
        return found
    node = compose(text, aliases=aliases)
    return None if node is None else value_of(node, convert)


def load_all(text: str) -> list[Any]:
    """Returns the documents that are not empty. Raises TextError."""
    return [found] if (found := _json(text)) else [value_of(node) for node in compose_all(text)]


def not_yaml(error: TextError) -> str:
    """Formats an error for a message that starts with the file name."""
    return f"not YAML (line {error.line}): {error.message}" if error.line else error.message


def _json(text: str) -> Any:
    """Returns a JSON object, else None. The YAML parser rejects JSON's escapes for characters such as emoji."""
    if not text.lstrip().startswith("{"):
        return None
    try:
        found = orjson.loads(text)
        orjson.dumps(found)  # fails if nested too deeply
    except orjson.JSONDecodeError, orjson.JSONEncodeError:
        return None
    return found


def value_of(node: yaml.Node, convert: Convert | None = None) -> Any:
    """Returns the value of a node. Raises TextError."""
    if isinstance(node, yaml.MappingNode) and node.tag == MAP:
        return _mapping(node, convert)
    if isinstance(node, yaml.SequenceNode) and node.tag == SEQ:
        return [_entry("", item, convert) for item in node.value]
    value = _scalar(node)
    if isinstance(value, float) and value.is_integer() and abs(value) < 2**63:
        return int(Decimal(repr(value)))  # Go writes 1.0 as 1, so it is valid in an integer field
    return value


def _mapping(node: yaml.MappingNode, convert: Convert | None) -> dict[str, Any]:
    found: dict[str, Any] = {}
    for key, value in node.value:
        if key.tag == MERGE:
            for source in reversed(value.value) if isinstance(value, yaml.SequenceNode) else [value]:
                if not isinstance(source, yaml.MappingNode):
                    raise error_at(key, "the merge key << needs a mapping or a list of mappings")
                found.update(_mapping(source, convert))
        else:
            name = _key(key)
            found[name] = _entry(name, value, convert)
    return found


def _entry(key: str, node: yaml.Node, convert: Convert | None) -> Any:
    if convert and isinstance(node, yaml.ScalarNode) and node.tag != NULL:
        return convert(key, node)
    return value_of(node, convert)


def _key(node: yaml.Node) -> str:
    value = _scalar(node) if isinstance(node, yaml.ScalarNode) else None
    if value is None:
        raise error_at(node, "a key must be a string, number or boolean; quote it")
    if isinstance(value, float):
        return _float_key(value)
    return value if isinstance(value, str) else str(value).lower()


def _float_key(value: float) -> str:
    """Kubernetes names such a key by the shortest digits that give the same 32-bit float."""
    try:
        bits = struct.pack("<f", value)
        single = struct.unpack("<f", bits)[0]
        digits = next(n for n in range(1, 10) if struct.pack("<f", float(f"{single:.{n}g}")) == bits)
    except OverflowError:
        return ".inf" if value > 0 else "-.inf"
    return f"{single:.{digits - 1}e}" if abs(single) >= 1e6 else f"{float(f'{single:.{digits}g}'):.9g}"


def _scalar(node: yaml.Node) -> Scalar:
    text = node.value
    if isinstance(text, str):
        if node.tag in _STRINGS:
            return text
        if node.tag == f"{PREFIX}binary":
            try:
                return base64.b64decode("".join(text.split()), validate=True).decode()
            except ValueError:
                raise error_at(node, "a !!binary value must be UTF-8 text in base64") from None
        value = resolve(text)
        if isinstance(value, float) and not math.isfinite(value):
            raise error_at(node, f"JSON cannot represent the number {text}; quote it")
        if isinstance(value, float) and abs(value) >= 2**63 and text.lstrip("+-").isdigit():
            raise error_at(node, "an integer exceeds 64 bits and would be rounded; quote it")
        if type(value) in _TYPES.get(node.tag, ()):
            return value
    raise error_at(node, "unsupported tag for this value; quote a value that starts with !")
