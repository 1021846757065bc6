"""The one reader of fields, for a project's files and for board files. Each error has its file and line.

Kubernetes manifests are read as kubectl reads them instead: see `values`.
"""

import math
import re
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import yaml

from kube32.console.errors import about_file
from kube32.console.findings import FIRST_ERROR, Errors
from kube32.formats.duration import duration_ms
from kube32.formats.spelling import nearest, quoted, suggestion
from kube32.formats.yaml_io import scalars
from kube32.formats.yaml_io.nodes import compose_all, error_at
from kube32.formats.yaml_io.values import Convert, value_of

_MOST_DIGITS = 100
_ZERO_PADDED = re.compile(r"[-+]?0[0-9]{1,18}")


def documents(source: str, file: Path) -> list[yaml.Node]:
    """The documents that are not empty, with merge keys replaced by the entries that they name."""
    with about_file(file):
        return [_merged(root) for root in compose_all(source, file=file)]


def only(found: Sequence[yaml.Node]) -> yaml.Node | None:
    """The only one of a file's documents, or None if it is empty."""
    if len(found) > 1:
        raise error_at(found[1], "expected one document, found a second")
    return found[0] if found else None


def _merged(node: yaml.Node) -> yaml.Node:
    if isinstance(node, yaml.SequenceNode):
        merged_items = [_merged(item) for item in node.value]
        return yaml.SequenceNode(node.tag, merged_items, node.start_mark, flow_style=node.flow_style)
    if isinstance(node, yaml.MappingNode):
        return yaml.MappingNode(node.tag, _pairs_of(node), node.start_mark, flow_style=node.flow_style)
    return node


def _pairs_of(node: yaml.MappingNode) -> list[tuple[yaml.Node, yaml.Node]]:
    """A mapping's own keys take precedence, and then those of its earlier sources."""
    taken = {str(key.value) for key, _ in node.value}
    pairs = []
    for key, entry in node.value:
        if key.tag != scalars.MERGE:
            pairs.append((key, _merged(entry)))
            continue
        for source in entry.value if isinstance(entry, yaml.SequenceNode) else [entry]:
            if not isinstance(source, yaml.MappingNode):
                raise error_at(key, "the merge key << needs a mapping or a list of mappings")
            added = [pair for pair in _pairs_of(source) if str(pair[0].value) not in taken]
            taken.update(str(name.value) for name, _ in added)
            pairs += added
    return pairs


def members(node: yaml.Node | None) -> dict[str, yaml.Node]:
    """The values of a mapping by their keys, or {} for anything else. It checks nothing."""
    return {str(key.value): entry for key, entry in node.value} if isinstance(node, yaml.MappingNode) else {}


def keys(node: yaml.Node | None) -> dict[str, yaml.Node]:
    """As `members`, with the nodes of the keys. A value can start on a later line than its key."""
    return {str(key.value): key for key, _ in node.value} if isinstance(node, yaml.MappingNode) else {}


def child(node: yaml.Node | None, *path: str) -> yaml.Node | None:
    """The value at a path of keys, if there is one."""
    for name in path:
        node = members(node).get(name)
    return node


def mapping(
    node: yaml.Node,
    what: str,
    known: Collection[str] | None = None,
    hints: Mapping[str, str] | None = None,
    *,
    errors: Errors = FIRST_ERROR,
) -> dict[str, yaml.Node]:
    """The entries of a mapping. Reports each duplicate key, and each that is not among `known`.

    A misspelled field's value is returned under the name that was probably meant, so that it is checked too.
    `hints` has the messages for unknown fields that users are known to try.
    """
    if not isinstance(node, yaml.MappingNode):
        listed = f" with the fields {', '.join(known)}" if known else ""
        raise error_at(node, f"{what} must be a mapping{listed}")
    found: dict[str, yaml.Node] = {}
    misspelled: dict[str, yaml.Node] = {}
    error = None
    for key, entry in node.value:
        name = text(key, "a field name")
        if name in found:
            errors.report(error_at(key, f"duplicate field {quoted(name)} in {what}"))
        elif known is None or name in known:
            found[name] = entry
        elif hints and name in hints:
            errors.report(error := error_at(key, hints[name]))
        elif node.flow_style and is_null(entry) and not entry.value:
            raise error_at(key, f"unexpected {quoted(name)}; inside braces, quote a text that has commas")
        else:
            advice = suggestion(name, known, "fields")
            errors.report(error := error_at(key, f"unknown field {quoted(name)} in {what}; {advice}"))
            if meant := nearest(name, known):
                misspelled[meant] = entry
    if error and not (found or misspelled):  # the caller would also report its required fields as missing
        raise error
    return misspelled | found


def sequence(node: yaml.Node, what: str, most: int | None = None, example: str = "") -> list[yaml.Node]:
    """The items of a list, of which there may be `most`."""
    if not isinstance(node, yaml.SequenceNode):
        raise error_at(node, f"{what} must be a list{example and f', such as {example}'}")
    if most is not None and len(node.value) > most:
        raise error_at(node.value[most], f"{what} has more than {most} entries")
    return list(node.value)


def items(node: yaml.Node, what: str, most: int | None = None, example: str = "") -> list[yaml.Node]:
    """As `sequence`, but a single scalar stands for a list of one."""
    if isinstance(node, yaml.ScalarNode) and not is_null(node):
        return [node]
    return sequence(node, what, most, example)


def is_null(node: yaml.Node) -> bool:
    """Whether a key has no value."""
    return bool(node.tag == scalars.NULL)


def _written(node: yaml.Node) -> str:
    """A scalar's text, or "" for anything else."""
    is_scalar = isinstance(node, yaml.ScalarNode) and node.tag.startswith(scalars.PREFIX)
    return str(node.value).strip() if is_scalar else ""


def text(node: yaml.Node, what: str) -> str:
    """A scalar as it is written: `y`, `007` and `1.50` are text here, not a boolean and numbers."""
    if not isinstance(node, yaml.ScalarNode) or not node.tag.startswith(scalars.PREFIX):
        raise error_at(node, f"{what} must be text; put it in quotes")
    if not node.value:
        raise error_at(node, f"{what} is empty; quote text that starts with #")
    return str(node.value)


def texts(node: yaml.Node, what: str) -> list[str]:
    """One text, or a list of at least one."""
    found = node.value if isinstance(node, yaml.SequenceNode) and node.value else [node]
    return [text(item, what) for item in found]


def choice(node: yaml.Node, what: str, choices: Sequence[str]) -> str:
    """One of a few words."""
    if (word := _written(node)) not in choices:
        listed = " or ".join(filter(None, (", ".join(choices[:-1]), choices[-1])))
        raise error_at(node, f"{what} must be {listed}")
    return word


def boolean_in(node: yaml.Node) -> bool | None:
    """The value of true, yes, on or their opposites, in any case and also in quotes. None for anything else."""
    found = scalars.resolve(_written(node).lower())
    return found if isinstance(found, bool) else None


def flag(node: yaml.Node | None, what: str, default: bool) -> bool:
    """A boolean, or `default` if the field is absent."""
    found = default if node is None else boolean_in(node)
    if found is None:
        raise error_at(node, f"{what} must be true or false")
    return found


def number_in(node: yaml.Node) -> int | float | None:
    """The value of a number, also in quotes, or None. A whole one is an int, and leading zeros are decimal."""
    if len(written := _written(node)) > _MOST_DIGITS:
        return None
    with suppress(ValueError):
        if math.isfinite(found := float(written)):
            return int(found) if found.is_integer() else found
    with suppress(ValueError):
        return int(written, 0)
    return None


def number(node: yaml.Node, what: str, least: float, most: float) -> float:
    """A number within a range."""
    if (found := number_in(node)) is None or not least <= found <= most:
        raise error_at(node, f"{what} must be a number from {least} to {most}")
    return float(found)


def whole(node: yaml.Node, what: str, least: int, most: int) -> int:
    """A whole number within a range."""
    if not isinstance(found := number_in(node), int) or not least <= found <= most:
        raise error_at(node, f"{what} must be a whole number from {least} to {most}")
    return found


def seconds(node: yaml.Node, what: str) -> float:
    """A duration with a unit, of up to an hour."""
    if not 0 < (milliseconds := duration_ms(text(node, what)) or 0) <= 3_600_000:
        raise error_at(node, f"{what} must be a duration from 1ms to 1h, such as 500ms or 2s")
    return milliseconds / 1000


def scalar(_key: str, node: yaml.ScalarNode) -> Any:
    """The value of a scalar whose type is not known. YAML 1.1 would read `pin: 010` as GPIO 8."""
    return int(node.value) if not node.style and _ZERO_PADDED.fullmatch(node.value) else value_of(node)


def value(node: yaml.Node, convert: Convert = scalar) -> Any:
    """A field of any structure as JSON, for a caller that validates it against a schema."""
    return value_of(node, convert)
