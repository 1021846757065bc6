"""The options with which a user lifts one kind of refusal of `deploy` or `rules apply`."""

from collections.abc import Callable

import click

from kube32.deploy.consents import Consent

_HELP = {
    Consent.SAME_PROJECT: "Confirm that this folder is a copy of the deployed project that has its name.",
    Consent.TAKE_OVER: "Change or replace objects that belong to another project or rules file.",
    Consent.OVERWRITE_SECRET: "Overwrite the values of a Secret that deploy did not create.",
    Consent.BREAK_DEPENDENTS: "With --prune, also delete what other rules, drivers or programs use.",
    Consent.LOSE_VALUES: "Continue without the setpoints, totals and saved state that cannot be kept.",
    Consent.LOSE_FILES: "Move the program without the files that cannot be copied.",
}


def consent_options[F: Callable[..., object]](*consents: Consent) -> Callable[[F], F]:
    """Adds a flag for each consent. The command gets them as keyword arguments, which `given` converts."""

    def add(command: F) -> F:
        for consent in reversed(consents):
            option = click.option(consent.value, is_flag=True, help=_HELP[consent])
            command = option(command)
        return command

    return add


def given(flags: dict[str, bool]) -> frozenset[Consent]:
    """The consents whose flags are set."""
    return frozenset(Consent[name.upper()] for name, is_set in flags.items() if is_set)
