"""Observes what `kubectl get -o wide` prints."""

import re

from kube32.conformance.session import TABLE, Session
from kube32.model.objects import Obj

_VOLATILE = ("Age", "Last Seen", "First Seen", "Duration", "Expires")
_YOUNG = re.compile(r"(\d+[ms])+|<unknown>")


async def observe_table(s: Session, kind: str, name: str, *ignored: str) -> Obj:
    """Observes the columns and an object's row, except for durations and `ignored`. Returns the cells by column."""
    table = await s.call("GET", s.path(kind, name), headers=TABLE)
    columns = table["columnDefinitions"]
    cells = {column["name"]: cell for column, cell in zip(columns, table["rows"][0]["cells"], strict=True)}
    if "Age" in cells and s.namespace in s.path(kind, name):  # the scenario has created the object
        s.expect(
            f"age {cells['Age']} of {kind} {name} is that of a new object",
            bool(_YOUNG.fullmatch(cells["Age"])),
        )
    stable = {title: cell for title, cell in cells.items() if title not in (*_VOLATILE, *ignored)}
    s.observe(f"table of {kind}", {"columns": columns, "cells": stable})
    return cells
