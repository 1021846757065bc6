"""The texts that both implementations print, from messages.yaml: `text.answers.busy(pod="web", limit=4)`.

C++ has them under the same names (`text::answers::busy`). texts.pyi tells editors and mypy the names, fields and words;
`make format` writes it.
"""

from importlib.resources import files
from types import SimpleNamespace
from typing import Any

from kube32.contract.data import load

# A key of `events` in messages.yaml.
EventName = str


def areas() -> dict[str, dict[str, str]]:
    """The sections that have a file of their own in messages/, and with it a C++ header of their own."""
    names = sorted(file.name for file in files("kube32.contract").joinpath("messages").iterdir())
    return {name.removesuffix(".yaml"): load(f"messages/{name}") for name in names if name.endswith(".yaml")}


def sections() -> dict[str, dict[str, str]]:
    """Section -> name -> text with {fields}: the areas, and the sections of messages.yaml that hold only texts."""
    return areas() | {
        section: entries
        for section, entries in load("messages.yaml").items()
        if isinstance(entries, dict) and all(isinstance(line, str) for line in entries.values())
    }


class Texts(SimpleNamespace):
    """Each section is an attribute, each text a function that fills in the fields."""

    def __call__(self, section: str, name: str, /, **fields: Any) -> str:
        """A text whose name is known only at run time; mypy cannot check it."""
        words: str = getattr(getattr(self, section), name)(**fields)
        return words


text = Texts(
    **{
        section: SimpleNamespace(**{name: line.format for name, line in entries.items()})
        for section, entries in sections().items()
    }
)
