"""Parses a top-level field of a project's devices.yaml that is more than a text or a boolean."""

from collections.abc import Callable
from typing import TypeVar

import yaml

from kube32.console.findings import Errors
from kube32.project.files import ProjectFiles

T = TypeVar("T")


def parsed(files: ProjectFiles, name: str, parse: Callable[[yaml.Node], T], errors: Errors) -> T | None:
    """None if the setting is absent or invalid. `parse` raises TextError, which is reported with its line."""
    if (setting := files.settings.get(name)) and not setting.problem:
        with errors.tolerated():
            return parse(setting.node)
    return None
