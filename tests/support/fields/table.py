"""The reviewed tables beside this file, which name the code that gives each field its effect.

A table maps an object type to its fields, and those to their evidence. A key may have several names.
A reader is FILE:DEFINITION, which must use the field's name as a key. FILE:DEFINITION:KEY must use KEY instead,
and is for code that handles the field as part of a whole. Code that only validates a field is no reader, unless
the field asks for that validation.
"""

from functools import cache
from pathlib import Path

from tests.support.fields.sources import definitions

from kube32.formats import yaml_io


@cache
def evidence(table):
    """The entry of each (type, field)."""
    rows = yaml_io.load(Path(__file__).with_name(f"{table}.yaml").read_text(encoding="utf-8"))
    return {
        (owner, field): entry
        for owners, fields in rows.items()
        for owner in owners.split()
        for names, entry in fields.items()
        for field in names.split()
    }


def doubt(root, reader, field):
    """Why `reader`, which is below `root`, is no evidence for the field; "" if it is."""
    file, name, *other_key = reader.split(":")
    key = other_key[0] if other_key else field
    if not (root / file).is_file():
        return f"{file} does not exist"
    keys = definitions(root / file).get(name)
    if keys is None:
        return f"{file} does not define {name}"
    return "" if key in keys else f"{name} in {file} does not use the key {key}"
