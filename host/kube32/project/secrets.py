"""Turns secrets.yaml into a Secret for the program, the drivers and the page. No message may quote the file."""

import base64
import hashlib
import json
import re
import secrets
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import Any

import yaml

from kube32.console.errors import UserError
from kube32.contract import NAMES
from kube32.formats.text_files import TextError
from kube32.formats.user_files import file_at
from kube32.formats.yaml_io import fields
from kube32.formats.yaml_io.nodes import error_at
from kube32.formats.yaml_io.scalars import PREFIX
from kube32.model.needs import config_names
from kube32.model.objects import Obj, annotation, name_of, spec_of
from kube32.page.format import PASSWORD_VARIABLE
from kube32.page.objects import Password
from kube32.project import drivers, manifests
from kube32.project.files import SECRETS
from kube32.project.wanted import Wanted

FILE = SECRETS
REVISION = NAMES.ann_secret_revision
"""Changes with the values, so that their readers restart. It is random, because a hash would reveal weak passwords.

A Secret has its first revision, and then ",KEY=REVISION" for each key that has changed since.
"""
_DRIVER_PREFIXES = ("CONFIG_", "PIN_")  # of the variables that the driver library reads
_FILE_BYTES = 16 << 10
_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]{0,252}")


def read(file: Path) -> dict[str, str]:
    """The values as typed. Raises UserError."""
    text = file_at(file).read_yaml(_FILE_BYTES)
    try:
        documents = fields.documents(text, file)
    except TextError as error:
        problem = "invalid YAML; write NAME: 'VALUE' on each line"  # the parser's message may quote the file
        raise TextError(problem, error.line, file) from None
    if not all(isinstance(document, yaml.MappingNode) for document in documents):
        raise UserError("write NAME: 'VALUE' on each line", file=file)
    pairs = [pair for document in documents for pair in document.value]
    return values_of(pairs, text)


def values_of(pairs: list[tuple[Any, Any]], text: str) -> dict[str, str]:
    """The entries of a mapping in the `text` of a file. Raises UserError."""
    values: dict[str, str] = {}
    for key, value in pairs:
        if not isinstance(key, yaml.ScalarNode) or not _NAME.fullmatch(key.value):
            raise error_at(key, 'a name has letters, digits and "_", and does not start with a digit')
        if key.value in values:
            raise error_at(key, "this name is already defined")
        if isinstance(value, yaml.CollectionNode) and not value.flow_style:
            raise error_at(key, "values cannot be nested; write NAME: 'VALUE' on each line")
        is_text = isinstance(value, yaml.ScalarNode) and value.tag.startswith(PREFIX)
        has_mark = text.startswith(("&", "!"), value.start_mark.index)  # YAML would drop the first word
        if (
            has_mark
            or not is_text
            or not (value.value or getattr(value, "style", None))
            or "\0" in value.value
        ):
            raise error_at(key, "the value must be text; put it in single quotes")
        values[key.value] = value.value
    return values


def name_for(project: str) -> str:
    """The name of a new project's Secret."""
    return f"{project}-secrets"


def encoded(values: dict[str, str]) -> dict[str, str]:
    """As in a Secret's data."""
    return {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}


def manifest(name: str, data: dict[str, str], before: Obj) -> Obj:
    """The Secret, with the revision of the stored one."""
    metadata = {"name": name, "annotations": {REVISION: annotation(before, REVISION) or "0"}}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": data}


def _revisions(secret: Obj) -> tuple[str, dict[str, str]]:
    first, *entries = (annotation(secret, REVISION) or "0").split(",")
    return first, {entry.partition("=")[0]: entry for entry in entries}


def next_revision(before: Obj, data: dict[str, str]) -> str:
    """That of the stored Secret `before`, or {}, once it has this data."""
    token = secrets.token_hex(4)
    if not before:
        return token
    first, entries = _revisions(before)
    for key, _ in before.get("data", {}).items() ^ data.items():
        entries[key] = f"{key}={token}"
    return ",".join([first, *sorted(entries.values())])


def revision_for(secret: Obj, keys: set[str]) -> str:
    first, entries = _revisions(secret)
    changes = sorted(entries[key] for key in keys & entries.keys())
    return hashlib.sha256(",".join([first, *changes]).encode()).hexdigest()[:8] if changes else first


def refers_to(obj: Obj, name: str) -> bool:
    """Whether a valid Device, pod or workload uses the Secret."""
    if obj["kind"] == "Device":
        return bool(spec_of(obj).get("secret", {}).get("name") == name)
    return name in config_names(manifests.pod_of(obj) or {}, "Secret")


def readers(wanted: Wanted, name: str, keys: Collection[str]) -> Iterator[tuple[Obj, set[str]]]:
    """The program and the own drivers that may read one of the keys, each with those keys."""
    for obj in wanted.objects:
        is_program = wanted.program is not None and obj is wanted.program.main
        if not (is_program or drivers.has_own_driver(obj)):
            continue
        variables, spec = wanted.variables_of(obj), json.dumps(spec_of(obj))
        if variables is None or json.dumps(name) in spec:
            used = set(keys)
        else:
            prefixes = _DRIVER_PREFIXES if obj["kind"] == "Device" else ()
            used = {
                key for key in keys if key in variables or key.startswith(prefixes) or f"$({key})" in spec
            }
        if used:
            yield obj, used


def attach(wanted: Wanted, secret: Obj) -> None:
    """Gives its readers the Secret as environment variables."""
    name, present = name_of(secret), secret.get("data", {}).keys()
    if wanted.page and wanted.has_private_page and PASSWORD_VARIABLE in present:
        wanted.page.password = Password(name, revision_for(secret, {PASSWORD_VARIABLE}))
    for obj, keys in readers(wanted, name, present | _revisions(secret)[1].keys()):
        if keys.isdisjoint(present):
            continue
        revision = revision_for(secret, keys)
        if obj["kind"] == "Device":
            obj["spec"].setdefault("secret", {"name": name, "revision": revision})
        elif wanted.program and (pod := manifests.pod_of(obj)):
            container, source = (
                manifests.container_of(pod, wanted.program.name),
                {"secretRef": {"name": name}},
            )
            sources = container.get("envFrom") or []
            if isinstance(sources, list) and source not in sources:
                container["envFrom"] = [*sources, source]
            pod["metadata"]["annotations"][REVISION] = revision
