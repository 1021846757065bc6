"""Finds the time zone in a project's files. Nothing here fails on a faulty one: its reader reports that."""

from pathlib import Path
from zoneinfo import ZoneInfo

import yaml

from kube32.console import findings
from kube32.formats.text_files import TextError
from kube32.formats.user_files import UserFile, file_at
from kube32.rules import reader


class StandIn(ZoneInfo):
    """Takes the place of an invalid zone."""


def zone_in(file: UserFile) -> ZoneInfo | None:
    """The top-level `timezone` of a YAML file."""
    return _zone_of(file.fields["timezone"]) if "timezone" in file.fields else None


def _zone_of(node: yaml.Node) -> ZoneInfo | None:
    """While findings are collected, an invalid zone gets a stand-in, so that it is not also reported as missing."""
    try:
        return reader._zone(node)
    except TextError:
        return StandIn("UTC") if findings.is_collecting() else None


def zone_beside(rules: Path) -> ZoneInfo | None:
    """That of the devices.yaml in the folder of a rules file."""
    file = file_at(rules.parent / "devices.yaml")
    if file.documents is None and "timezone" in file.yaml_text and findings.is_collecting():
        return StandIn("UTC")
    return zone_in(file)
