"""Reads the field `page` of devices.yaml (docs/reference/projects.md#the-page)."""

import re
import reprlib
from dataclasses import dataclass, field
from pathlib import Path

import yaml

from kube32.console.errors import UserError
from kube32.console.findings import FIRST_ERROR, Errors, Place
from kube32.contract.data import load
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.page.format import MAX_PASSWORD_BYTES, MAX_SERIES, MIN_PASSWORD_BYTES, PASSWORD_VARIABLE
from kube32.page.objects import Password
from kube32.project import top_fields
from kube32.project.files import ProjectFiles

MISSING_PASSWORD = (
    f"the page needs a password; add {PASSWORD_VARIABLE}: 'VALUE' to secrets.yaml, "
    'or write "page: public" for a read-only page without one'
)
_FIELD = "page"
_SERIES = re.compile(r"[a-z0-9-]+(\.[\w-]+)?", re.ASCII)


@dataclass(slots=True)
class PageSettings:
    """`port` is as objects.service takes it. `history` is None for the default.

    The planner sets `password` once it knows the project's Secret.
    """

    place: Place = field(compare=False)
    is_public: bool = False
    port: int | None = 0
    node: str = ""
    history: list[str] | None = None
    zone: str = ""
    password: Password | None = None
    hosts: tuple[str, ...] = ()


def read(files: ProjectFiles, errors: Errors = FIRST_ERROR) -> PageSettings | None:
    """None if the project has no page. Raises UserError."""
    return top_fields.parsed(
        files, _FIELD, lambda node: _settings(node, files.settings[_FIELD].place, errors), errors
    )


def _settings(node: yaml.Node, place: Place, errors: Errors) -> PageSettings | None:
    if not isinstance(node, yaml.MappingNode):
        if node.value == "public":
            return PageSettings(place, is_public=True)
        if (is_wanted := fields.boolean_in(node)) is None:
            raise error_at(node, "page must be true, false, public, or a mapping such as {port: 30080}")
        return PageSettings(place) if is_wanted else None
    known = load("project.yaml")["fields"][_FIELD]["anyOf"][-1]["properties"]
    given = fields.mapping(node, _FIELD, known, errors=errors)
    settings = PageSettings(place, fields.flag(given.get("public"), "public", False))
    if "port" in given:
        settings.port = fields.whole(
            given["port"], "port", known["port"]["minimum"], known["port"]["maximum"]
        )
    if "node" in given:
        settings.node = fields.text(given["node"], "node")
    if "history" in given:
        settings.history = _history(given["history"])
    return settings


def _history(node: yaml.Node) -> list[str]:
    for entry in fields.sequence(node, "history", MAX_SERIES, "[air.temperature_c, heater]"):
        if not _SERIES.fullmatch(fields.text(entry, "an entry of history")):
            raise error_at(entry, f"{reprlib.repr(entry.value)} is neither DEVICE nor DEVICE.READING")
    return [entry.value for entry in node.value]


def check_password(secrets: dict[str, str], file: Path) -> None:
    """Raises UserError, which never quotes it. A missing one may be in the deployed Secret."""
    if (password := secrets.get(PASSWORD_VARIABLE)) is None:
        return
    has_line_break = bool({"\r", "\n"}.intersection(password))
    if len(password) < MIN_PASSWORD_BYTES or len(password.encode()) > MAX_PASSWORD_BYTES or has_line_break:
        raise UserError(
            f"{PASSWORD_VARIABLE} must be one line of at least {MIN_PASSWORD_BYTES} characters "
            f"and at most {MAX_PASSWORD_BYTES} bytes",
            file=file,
        )
