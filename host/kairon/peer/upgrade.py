"""Brings the journal that an earlier release stored up to date, when the server opens it."""

from contextlib import suppress

from kairon.peer.journal import Journal, Session


def upgrade(journal: Journal[Session]) -> None:
    """Removes each session's hardware, which has passwords."""
    for session in journal.all():
        if session.hardware is not None:
            with suppress(OSError):
                journal.put(session.model_copy(update={"hardware": None}))
