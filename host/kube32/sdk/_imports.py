"""Looks into a project's files to tell what they are. Nothing here fails on a faulty one: its reader reports that."""

from contextlib import suppress
from pathlib import Path

import yaml

from kube32.formats.text_files import TextError, read_text
from kube32.formats.yaml_io.nodes import compose_all

TEXT_BYTES = 1 << 18


def text_of(file: Path) -> str:
    """The start of a regular file in any encoding, or ""."""
    with suppress(OSError, ValueError):
        if file.is_file():
            with suppress(TextError):
                return read_text(file, TEXT_BYTES)
            with file.open("rb") as stream:
                return stream.read(TEXT_BYTES).replace(b"\0", b"").decode("ascii", "ignore")
    return ""


def top_level(file: Path) -> dict[str, yaml.Node]:
    """The fields of a YAML file's first document."""
    with suppress(TextError):
        for root in compose_all(text_of(file))[:1]:
            if isinstance(root, yaml.MappingNode):
                return {str(key.value): value for key, value in root.value}
    return {}


def setting(file: Path, key: str) -> str:
    """A top-level text of a YAML file, or ""."""
    node = top_level(file).get(key) if key in text_of(file) else None
    return str(node.value) if isinstance(node, yaml.ScalarNode) else ""
