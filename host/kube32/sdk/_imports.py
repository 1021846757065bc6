"""Looks into a project's files to tell what they are. Nothing here fails on a faulty one: its reader reports that."""

from pathlib import Path

import yaml

from kube32.formats._user_files import file_at


def text_of(file: Path) -> str:
    """The start of a regular file in any encoding, or ""."""
    return file_at(file).text


def top_level(file: Path) -> dict[str, yaml.Node]:
    """The fields of a YAML file's first document."""
    return file_at(file).fields
