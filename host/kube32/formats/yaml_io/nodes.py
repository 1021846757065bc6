"""Composes YAML nodes from the parser's events, and stops at the first exceeded limit.

PyYAML's own composer recurses without a limit, and its C version can overflow the stack.
"""

import io
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from kube32.formats.text_files import REMEDY, TextError
from kube32.formats.yaml_io import scalars

FILE_BYTES = 16 << 20
"""The size limit of a manifest or kubeconfig."""
MAX_DEPTH = 200
MAX_NODES = 50_000
SEQ, MAP = f"{scalars.PREFIX}seq", f"{scalars.PREFIX}map"
LOADER: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


def line_of(place: Any) -> int:
    """The line of a node or event, from 1."""
    return int(place.start_mark.line) + 1


def error_at(place: Any, problem: str) -> TextError:
    """Returns an error with the line of a node or event, and with its file if `compose_all` was given one."""
    file = place.start_mark.name
    return TextError(problem, line_of(place), file if isinstance(file, Path) else None)


class _Decoder(yaml.reader.Reader):
    def check_printable(self, data: str) -> None:
        """Leaves control characters to the parser, because a JSON text may have some of them."""


def decode(data: bytes) -> str:
    """Returns the text as PyYAML decodes it: UTF-8, or UTF-16 with a BOM. Raises TextError."""
    try:
        text: str = _Decoder(data).prefix(len(data) + 1)
    except yaml.reader.ReaderError as error:
        line = data.count(b"\n", 0, error.position) + 1
        raise TextError(f"invalid {error.encoding.upper()}; {REMEDY}", line) from None
    return text.removesuffix("\0").lstrip("\ufeff")


class _Source(io.StringIO):
    """The parser copies `name` into the mark of each event."""

    name: Any = None


@dataclass(slots=True)
class _Tree:
    """A node and its dimensions with all aliases expanded."""

    node: yaml.Node
    nodes: int = 1
    characters: int = 1
    depth: int = 0


class _Composer:
    def __init__(self, text: str, aliases: bool, file: Path | None) -> None:
        source = _Source(text, newline="")
        source.name = file
        self._events: Iterator[Any] = yaml.parse(source, LOADER)
        self._aliases = aliases
        self._anchors: dict[str, _Tree] = {}
        self._nodes = self._expanded = 0

    def documents(self) -> Iterator[yaml.Node]:
        for event in self._events:
            if isinstance(event, yaml.NodeEvent):
                self._anchors.clear()
                yield self._tree(event, 0).node

    def _tree(self, event: Any, depth: int) -> _Tree:
        if isinstance(event, yaml.AliasEvent):
            return self._alias(event, depth)
        self._count(event, 1, depth)
        if isinstance(event, yaml.ScalarEvent):
            tree = _Tree(_scalar(event), characters=len(event.value) + 1)
        else:
            tree = self._collection(event, depth)
        if event.anchor:
            self._anchors[event.anchor] = tree
        return tree

    def _collection(self, start: Any, depth: int) -> _Tree:
        is_map = isinstance(start, yaml.MappingStartEvent)
        kind, tag = (yaml.MappingNode, MAP) if is_map else (yaml.SequenceNode, SEQ)
        tree = _Tree(kind(start.tag or tag, [], start.start_mark, flow_style=start.flow_style))
        items = []
        while not isinstance(event := next(self._events), yaml.CollectionEndEvent):
            child = self._tree(event, depth + 1)
            items.append(child.node)
            tree.nodes += child.nodes
            tree.characters += child.characters
            tree.depth = max(tree.depth, child.depth + 1)
        tree.node.value = list(zip(items[::2], items[1::2], strict=True)) if is_map else items
        return tree

    def _alias(self, event: Any, depth: int) -> _Tree:
        if not self._aliases:
            raise TextError("aliases are not supported")
        tree = self._anchors.get(event.anchor)
        if tree is None:
            raise error_at(event, "undefined or recursive alias; quote a value that starts with *")
        self._expanded += tree.characters
        if self._expanded > FILE_BYTES:
            raise error_at(event, f"aliases expand to more than {FILE_BYTES} characters")
        self._count(event, tree.nodes, depth + tree.depth)
        return tree

    def _count(self, event: Any, nodes: int, depth: int) -> None:
        self._nodes += nodes
        if self._nodes > MAX_NODES:
            raise error_at(event, f"more than {MAX_NODES} keys and values, with aliases expanded")
        if depth > MAX_DEPTH:
            raise error_at(event, f"exceeded maximum nesting depth of {MAX_DEPTH}")


def _scalar(event: Any) -> yaml.ScalarNode:
    tag = scalars.STR if event.tag == "!" else event.tag
    tag = tag or (scalars.STR if event.style else scalars.tag_of(event.value))
    return yaml.ScalarNode(tag, event.value, event.start_mark, style=event.style)


def compose_all(text: str, *, aliases: bool = True, file: Path | None = None) -> list[yaml.Node]:
    """Returns the documents that are not empty. Raises TextError."""
    try:
        return [node for node in _Composer(text, aliases, file).documents() if node.tag != scalars.NULL]
    except yaml.MarkedYAMLError as error:
        raise _syntax_error(text, error) from None
    except yaml.reader.ReaderError as error:
        line = text.count("\n", 0, text.find(chr(error.character))) + 1
        remedy = "" if error.character else f"; {REMEDY}"  # other encodings have NUL bytes
        raise TextError(f"found the control character U+{error.character:04X}{remedy}", line) from None


def _syntax_error(text: str, error: yaml.MarkedYAMLError) -> TextError:
    """Adds the offending character to the parser's message, and names the invisible ones."""
    mark, problem = error.problem_mark, str(error.problem).replace("in this context", "here")
    if mark is None:
        return TextError(problem)
    found = text[mark.index : mark.index + 1]
    if found == "\t":
        problem = "found a tab; indent with spaces"
    elif found and problem.startswith("did not find"):
        problem += f", but found {found!r}"
    else:
        problem = problem.replace("character that", f"character {found!r} that")
    if (at := text.rfind("\xa0", 0, mark.index)) >= 0 and (above := text.count("\n", at, mark.index)) <= 1:
        problem += f"; line {mark.line + 1 - above} has a no-break space"
    return TextError(problem, mark.line + 1)


def compose(text: str, *, aliases: bool = True) -> yaml.Node | None:
    """Returns the only document, or None if there is none. Raises TextError."""
    documents = compose_all(text, aliases=aliases)
    if len(documents) > 1:
        raise error_at(documents[1], "expected one document, found a second")
    return documents[0] if documents else None
