"""Turns secrets.yaml into a Secret for the program and the drivers. No message here may quote the file."""

import base64
import re
import secrets
from contextlib import suppress
from pathlib import Path

import yaml

from kube32.cli import drivers, manifests
from kube32.cli.errors import CliError
from kube32.cli.projects._wanted import Wanted
from kube32.contract import NAMES
from kube32.formats.objects import Obj, annotation
from kube32.formats.text_files import TextError, read_text
from kube32.formats.yaml_io.nodes import compose_all
from kube32.formats.yaml_io.scalars import PREFIX

FILE = "secrets.yaml"
REVISION = NAMES.ann_secret_revision
"""Changes with the values, so that their users restart. It is random, because a hash would reveal weak passwords."""
_FILE_BYTES = 16 << 10
_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]{0,252}")


def read(file: Path) -> dict[str, str] | None:
    """The values as typed. None for a file with nested values, which is meant for another tool. Raises CliError."""
    try:
        text = read_text(file, _FILE_BYTES)
    except OSError as error:
        raise CliError(f"{file}: {error.strerror}") from None
    except TextError:
        raise CliError(f"{file}: it must be UTF-8 text of at most {_FILE_BYTES} bytes") from None
    try:
        documents = compose_all(text)
    except TextError as error:
        raise CliError(f"{file}:{error.line or 1}: invalid YAML; write NAME: 'VALUE' on each line") from None
    if not all(isinstance(document, yaml.MappingNode) for document in documents):
        raise CliError(f"{file}: write NAME: 'VALUE' on each line")
    pairs = [pair for document in documents for pair in document.value]
    if any(
        isinstance(value, yaml.CollectionNode) and (not value.flow_style or key.value == "metadata")
        for key, value in pairs
    ):
        return None
    values: dict[str, str] = {}
    for key, value in pairs:
        place = f"{file}:{key.start_mark.line + 1}"
        if not isinstance(key, yaml.ScalarNode) or not _NAME.fullmatch(key.value):
            raise CliError(f'{place}: a name has letters, digits and "_", and does not start with a digit')
        if key.value in values:
            raise CliError(f"{place}: this name is already defined")
        is_text = isinstance(value, yaml.ScalarNode) and value.tag.startswith(PREFIX)
        has_mark = text.startswith(("&", "!"), value.start_mark.index)  # YAML would drop the first word
        if has_mark or not is_text or not (value.value or value.style) or "\0" in value.value:
            raise CliError(f"{place}: the value must be text; put it in single quotes")
        values[key.value] = value.value
    return values


def is_exposed(file: Path) -> bool:
    """Whether the file is in a git repository, and no .gitignore on the way mentions it."""
    for folder in file.resolve().parents:
        with suppress(OSError, TextError):
            if "secret" in read_text(folder / ".gitignore", 1 << 20):
                return False
        if (folder / ".git").exists():
            return True
    return False


def name_for(project: str) -> str:
    """The name of a new project's Secret."""
    return f"{project}-secrets"


def encoded(values: dict[str, str]) -> dict[str, str]:
    """As in a Secret's data."""
    return {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}


def manifest(name: str, values: dict[str, str], before: Obj) -> Obj:
    """The Secret. It keeps the revision of the stored one, `before`, unless the values differ."""
    data = encoded(values)
    revision = annotation(before, REVISION) if before.get("data", {}) == data else None
    metadata = {"name": name, "annotations": {REVISION: revision or secrets.token_hex(4)}}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data}


def attach(wanted: Wanted, name: str, revision: str) -> None:
    """Gives the program and the project's own drivers the Secret as environment variables."""
    for device in filter(drivers.has_own_driver, wanted.objects):
        device["spec"].setdefault("secret", {"name": name, "revision": revision})
    if wanted.program and (pod := manifests.pod_of(wanted.program.main)):
        container, source = manifests.container_of(pod, wanted.program.name), {"secretRef": {"name": name}}
        sources = container.get("envFrom") or []
        if isinstance(sources, list) and source not in sources:
            container["envFrom"] = [*sources, source]
        pod["metadata"]["annotations"][REVISION] = revision
