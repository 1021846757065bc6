"""How a run or a scenario ends early."""

from kube32.console.errors import UserError


class CannotRun(UserError):
    """The comparison is impossible, so there is no verdict. str() is one line for the user."""


class Unmet(Exception):
    """A cluster did not meet an expectation on which the rest of the scenario depends."""


class Skipped(Exception):
    """A cluster lacks something that the scenario needs."""
