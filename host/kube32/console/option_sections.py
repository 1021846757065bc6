"""The help of a command with many options."""

from collections.abc import Mapping, Sequence
from typing import Any

import click


class OptionSections(click.Command):
    """Help first lists the options that `sections` does not name, and then the others under their headings."""

    def __init__(self, *arguments: Any, sections: Mapping[str, Sequence[str]], **options: Any) -> None:
        super().__init__(*arguments, **options)
        self._headings = {flag: title for title, flags in sections.items() for flag in flags}

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """As click.Command.format_options."""
        rows: dict[str, list[tuple[str, str]]] = {
            title: [] for title in ("Options", *self._headings.values())
        }
        for parameter in self.get_params(ctx):
            record = parameter.get_help_record(ctx) if isinstance(parameter, click.Option) else None
            if record is not None:
                flag = max(parameter.opts, key=len)
                rows[self._headings.get(flag, "Options")].append(record)
        for title, records in rows.items():
            if records:
                with formatter.section(title):
                    formatter.write_dl(records)
