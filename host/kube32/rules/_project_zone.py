"""Finds the time zone in a project's files. Nothing here fails on a faulty one: its reader reports that."""

from contextlib import suppress
from pathlib import Path
from zoneinfo import ZoneInfo

import yaml

from kube32.formats import _findings
from kube32.formats.text_files import TextError, read_text
from kube32.formats.yaml_io.nodes import compose_all
from kube32.rules import reader

_FILE_BYTES = 1 << 18


class StandIn(ZoneInfo):
    """Takes the place of an invalid zone."""


def zone_in(text: str) -> ZoneInfo | None:
    """The top-level `timezone` of a YAML text."""
    with suppress(TextError):
        for root in compose_all(text)[:1] if "timezone" in text else ():
            for key, value in root.value if isinstance(root, yaml.MappingNode) else ():
                if key.value == "timezone":
                    return _zone_of(value)
    return None


def _zone_of(node: yaml.Node) -> ZoneInfo | None:
    """While findings are collected, an invalid zone gets a stand-in, so that it is not also reported as missing."""
    try:
        return reader._zone(node)
    except TextError:
        return StandIn("UTC") if _findings.is_collecting() else None


def zone_beside(rules: Path) -> ZoneInfo | None:
    """That of the devices.yaml in the folder of a rules file."""
    file = rules.parent / "devices.yaml"
    with suppress(TextError, OSError):
        if file.is_file():
            return zone_in(read_text(file, _FILE_BYTES))
    return None
