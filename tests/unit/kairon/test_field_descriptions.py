"""`kubectl explain` and the field reference have a text for every field."""

from pathlib import Path

import pytest
import yaml

from kairon import kinds

pytestmark = pytest.mark.tier("medium")


CRDS = sorted(Path(kinds.__file__).with_name("crds").glob("*.yaml"))


def undescribed(schema, path):
    if not schema.get("description"):
        yield path
    for name, field in schema.get("items", schema).get("properties", {}).items():
        yield from undescribed(field, f"{path}.{name}")


@pytest.mark.parametrize("crd", CRDS, ids=lambda path: path.stem)
def test_every_field_is_described(crd):
    (version,) = yaml.safe_load(crd.read_text())["spec"]["versions"]
    missing = set(undescribed(version["schema"]["openAPIV3Schema"], ""))
    assert missing <= {".apiVersion", ".kind", ".metadata"}
