"""Accepts kaironctl's global options after the subcommand too, as kubectl does."""

from dataclasses import replace
from itertools import islice
from pathlib import Path

import click

_FIELDS = {
    "-n": "namespace",
    "--namespace": "namespace",
    "--context": "context",
    "--kubeconfig": "kubeconfig",
}


class Subcommand(click.Command):
    """Moves global options into the context's Target. The arguments of exec's guest program are left alone."""

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        if ctx.resilient_parsing:  # shell completion has no Target
            return super().parse_args(ctx, args)
        with_value = {
            name for p in self.params if isinstance(p, click.Option) and not p.is_flag for name in p.opts
        }
        words, kept, positional = iter(args), [], 0
        for word in words:
            name, separator, attached = word.partition("=")
            if name.startswith("-n") and name != "-n":
                name, separator, attached = "-n", "=", word[2:]
            if name in _FIELDS:
                value = attached if separator else next(words, None)
                if value is None:
                    raise click.BadOptionUsage(name, f"Option '{name}' requires an argument.", ctx)
                ctx.obj = replace(
                    ctx.obj, **{_FIELDS[name]: Path(value) if name == "--kubeconfig" else value}
                )
                continue
            kept += [word, *islice(words, int(word in with_value))]
            positional += not word.startswith("-")
            if word == "--" or (ctx.ignore_unknown_options and positional > 1):
                break
        return super().parse_args(ctx, [*kept, *words])
