"""A user's file as a value. Within `read_once`, all readers share it, so they see the same content."""

from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from functools import cached_property
from pathlib import Path
from typing import Any, TypeVar

import yaml

from kube32.formats.text_files import TextError, decode
from kube32.formats.yaml_io.nodes import FILE_BYTES, compose_all
from kube32.formats.yaml_io.scalars import MERGE

TEXT_BYTES = 1 << 18
"""The limit of devices.yaml."""
_MERGED_LEVELS = 3  # down to a Device's fields; below them, yaml_io.value_of merges as kubectl does
T = TypeVar("T")

_shared: ContextVar[dict[Hashable, Any] | None] = ContextVar("user_files", default=None)


@contextmanager
def read_once() -> Iterator[None]:
    """For one command. An inner use shares the values of the outer one."""
    outer = _shared.get()
    token = _shared.set({} if outer is None else outer)
    try:
        yield
    finally:
        _shared.reset(token)


def shared(key: Hashable, make: Callable[[], T]) -> T:
    """The one value for a key within `read_once`, and a new one outside it."""
    if (values := _shared.get()) is None:
        return make()
    if key not in values:
        values[key] = make()
    value: T = values[key]
    return value


def file_at(path: Path) -> "UserFile":
    """The file is opened when its content is first needed."""
    return shared(path.absolute(), lambda: UserFile(path))


class UserFile:
    """The methods raise for a faulty file. The properties never do, so that they can tell what any file is."""

    def __init__(self, path: Path) -> None:
        self._path = path

    @cached_property
    def _content(self) -> bytes | OSError:
        try:
            with self._path.open("rb") as stream:
                return stream.read(FILE_BYTES + 1)
        except OSError as error:
            return error

    def start(self, count: int) -> bytes:
        """The first bytes of a file or pipe. Raises OSError."""
        if isinstance(self._content, OSError):
            raise self._content
        return self._content[:count]

    def read_text(self, limit: int) -> str:
        """As text_files.read_text. Raises TextError, OSError."""
        if len(data := self.start(limit + 1)) > limit:
            raise TextError(f"the file exceeds the limit of {limit} bytes")
        return decode(data)

    @cached_property
    def text(self) -> str:
        """The start of a regular file in any encoding, or ""."""
        with suppress(OSError, ValueError):
            if self._path.is_file():
                with suppress(TextError):
                    return self.read_text(TEXT_BYTES)
                return self.start(TEXT_BYTES).replace(b"\0", b"").decode("ascii", "ignore")
        return ""

    @cached_property
    def documents(self) -> list[yaml.Node] | None:
        """None if its `text` is not YAML."""
        with suppress(TextError):
            return documents_in(self.text)
        return None

    @cached_property
    def fields(self) -> dict[str, yaml.Node]:
        """Those of its first document."""
        return members_of(next(iter(self.documents or ()), None))

    def nodes(self) -> Iterator[yaml.Node]:
        """All nodes of its documents, also the keys."""
        pending = list(self.documents or ())
        while pending:
            yield (node := pending.pop())
            if isinstance(node, yaml.MappingNode):
                pending += [each for pair in node.value for each in pair]
            elif isinstance(node, yaml.SequenceNode):
                pending += node.value


def members_of(node: yaml.Node | None) -> dict[str, yaml.Node]:
    """The values of a mapping by their keys, or {} for anything else."""
    return {str(key.value): value for key, value in node.value} if isinstance(node, yaml.MappingNode) else {}


def documents_in(text: str) -> list[yaml.Node]:
    """As compose_all, with the entries of merged mappings in place of the upper merge keys. Raises YamlError."""
    return [_merged(root, _MERGED_LEVELS) for root in compose_all(text)]


def _merged(node: yaml.Node, levels: int) -> yaml.Node:
    if not (levels and isinstance(node, yaml.MappingNode)):
        return node
    pairs = [(key, _merged(value, levels - 1)) for key, value in _pairs_of(node)]
    return yaml.MappingNode(node.tag, pairs, node.start_mark, flow_style=node.flow_style)


def _pairs_of(node: yaml.MappingNode) -> list[tuple[yaml.Node, yaml.Node]]:
    """A mapping's own keys take precedence, and then those of its earlier sources."""
    taken = {str(key.value) for key, _ in node.value}
    pairs = []
    for key, value in node.value:
        sources = value.value if isinstance(value, yaml.SequenceNode) else [value]
        if key.tag != MERGE or not all(isinstance(source, yaml.MappingNode) for source in sources):
            pairs.append((key, value))
            continue
        for source in sources:
            added = [pair for pair in _pairs_of(source) if str(pair[0].value) not in taken]
            taken.update(str(name.value) for name, _ in added)
            pairs += added
    return pairs
