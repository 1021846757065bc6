"""The help of a program with many commands."""

from collections.abc import Mapping, Sequence
from typing import Any

import click

from kube32.console.program import Program


class InSections(Program):
    """Help lists the commands under the headings of `sections`, and then the others."""

    def __init__(self, *arguments: Any, sections: Mapping[str, Sequence[str]], **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._sections = sections

    def _by_heading(self) -> dict[str, list[str]]:
        found = {
            title: [name for name in names if name in self.commands]
            for title, names in self._sections.items()
        }
        named = {name for names in found.values() for name in names}
        return found | {"Other commands": [name for name in self.commands if name not in named]}

    def list_commands(self, ctx: click.Context) -> list[str]:
        """As click.Group.list_commands."""
        return [name for names in self._by_heading().values() for name in names]

    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """As click.Group.format_commands."""
        width = max(map(len, self.commands))
        for title, names in self._by_heading().items():
            shown = [(name, self.commands[name]) for name in names if not self.commands[name].hidden]
            if rows := [
                (name.ljust(width), each.get_short_help_str(formatter.width - 6 - width))
                for name, each in shown
            ]:
                with formatter.section(title):
                    formatter.write_dl(rows)
