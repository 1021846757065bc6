"""The exception with which a step asks to be tried again."""


class NotYet(Exception):
    """An expectation is not met, but may be later."""
