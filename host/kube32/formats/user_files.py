"""A user's file as a value. Within `read_once`, all readers share it, so they see the same content."""

from collections.abc import Callable, Hashable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from functools import cached_property
from pathlib import Path
from typing import Any, TypeVar

import yaml

from kube32.console.errors import UserError, about_file
from kube32.formats import yaml_io
from kube32.formats.text_files import TextError, decode
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import FILE_BYTES

TEXT_BYTES = 1 << 18
"""The limit of devices.yaml."""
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
        self._documents: list[yaml.Node] | None = None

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

    def exceeds(self, limit: int) -> bool:
        """Whether it is a regular file of more bytes."""
        return self._is_regular and isinstance(self._content, bytes) and len(self._content) > limit

    def _bounded(self, limit: int) -> bytes:
        if len(data := self.start(limit + 1)) > limit:
            raise TextError(f"the file exceeds the limit of {limit} bytes", 1)
        return data

    def read_text(self, limit: int) -> str:
        """The text of a source file. Raises UserError."""
        with about_file(self._path):
            return decode(self._bounded(limit))

    def read_yaml(self, limit: int) -> str:
        """The text of a YAML file. Raises UserError."""
        with about_file(self._path):
            return yaml_io.decode(self._bounded(limit))

    def read_documents(self, limit: int) -> list[yaml.Node]:
        """As yaml_io.fields.documents. The file is parsed once. Raises UserError."""
        text = self.read_yaml(limit)
        if self._documents is None:
            self._documents = fields.documents(text, self._path)
        return self._documents

    @cached_property
    def _is_regular(self) -> bool:
        with suppress(OSError):  # the name may be too long
            return self._path.is_file()
        return False

    @cached_property
    def text(self) -> str:
        """That of a regular source file, or "" if it cannot be read."""
        with suppress(UserError):
            return self.read_text(FILE_BYTES) if self._is_regular else ""
        return ""

    @cached_property
    def yaml_text(self) -> str:
        """That of a regular YAML file, or "" if it cannot be read."""
        with suppress(UserError):
            return self.read_yaml(TEXT_BYTES) if self._is_regular else ""
        return ""

    @cached_property
    def documents(self) -> list[yaml.Node] | None:
        """None if a regular file cannot be read as YAML."""
        with suppress(UserError):
            return self.read_documents(TEXT_BYTES) if self._is_regular else []
        return None

    @cached_property
    def fields(self) -> dict[str, yaml.Node]:
        """Those of its first document."""
        return fields.members(next(iter(self.documents or ()), None))

    def nodes(self) -> Iterator[yaml.Node]:
        """All nodes of its documents, also the keys."""
        pending = list(self.documents or ())
        while pending:
            yield (node := pending.pop())
            if isinstance(node, yaml.MappingNode):
                pending += [each for pair in node.value for each in pair]
            elif isinstance(node, yaml.SequenceNode):
                pending += node.value
