"""Binds the placeholders of the contract's messages to the arguments that C++ passes, by name.

C++ has no keyword arguments, so message_arguments.yaml lists each message's parameters. A message can then be reworded
with its placeholders in any order.
"""

import string
from functools import cache
from pathlib import Path

from kube32.console.errors import UserError
from kube32.contract.data import load, load_file
from kube32.contract.texts import sections

FILE = Path(__file__).with_suffix(".yaml")
_HEADER = """\
# The order in which C++ passes the values of each message that has several placeholders.
# `make format` adds new messages. Change a line only together with the message's C++ callers.
"""


def placeholders(message: str) -> list[str]:
    """The names of a message's placeholders, in order of first appearance."""
    return list(dict.fromkeys(name for _, name, _, _ in string.Formatter().parse(message) if name))


@cache
def _listed() -> dict[str, list[str]]:
    return dict(load_file(FILE))


def parameters(key: str, message: str) -> list[str]:
    """The C++ parameters of the message `section.name`. Raises UserError if they differ from its placeholders."""
    found = placeholders(message)
    listed = _listed().get(key, found)
    if sorted(listed) != sorted(found):
        raise UserError(
            f"{key} has the placeholders {', '.join(found) or '(none)'}, but C++ passes {', '.join(listed)}; "
            f"update {FILE} and the callers"
        )
    return listed


def render() -> str:
    """The content of the file, with new messages added and deleted ones removed."""
    messages = {f"{area}.{name}": line for area, lines in sections().items() for name, line in lines.items()}
    messages |= {f"events.{name}": row["message"] for name, row in load("messages.yaml")["events"].items()}
    rows = {key: parameters(key, message) for key, message in sorted(messages.items())}
    return _HEADER + "".join(
        f"{key}: [{', '.join(names)}]\n" for key, names in rows.items() if len(names) > 1
    )
