"""Finds the time zone in a project's files. Nothing here fails on a faulty one: its reader reports that."""

from pathlib import Path
from zoneinfo import ZoneInfo

from kube32.formats.text_files import TextError
from kube32.formats.user_files import UserFile, file_at
from kube32.rules import reader


class StandIn(ZoneInfo):
    """Takes the place of an invalid zone."""


def zone_in(file: UserFile, *, stands_in: bool = False) -> ZoneInfo | None:
    """The top-level `timezone` of a YAML file.

    With `stands_in`, an invalid zone gets a stand-in, so that it is not also reported as missing.
    """
    if file.documents is None and "timezone" in file.yaml_text:
        return StandIn("UTC") if stands_in else None
    try:
        return reader.read_zone(file.fields["timezone"]) if "timezone" in file.fields else None
    except TextError:
        return StandIn("UTC") if stands_in else None


def zone_beside(rules: Path, *, stands_in: bool = False) -> ZoneInfo | None:
    """That of the devices.yaml in the folder of a rules file."""
    return zone_in(file_at(rules.parent / "devices.yaml"), stands_in=stands_in)
