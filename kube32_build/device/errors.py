"""What can go wrong with a board at a serial port: one sentence, and an exit code that scripts can tell apart."""

from enum import IntEnum


class Exit(IntEnum):
    """The exit codes of the verbs that use a serial port (docs/guide/flashing.md)."""

    INPUT = 2
    """The command, a file or this computer's set-up is wrong. No board was touched."""
    PORT = 3
    """No board, several boards, or a port that cannot be opened. No board was changed."""
    BOARD = 4
    """Another board than the one that was meant, or one that does not answer. Nothing was written."""
    BROKEN_OFF = 5
    """Writing began and did not end."""
    NOT_SEEN = 6
    """Written and verified, but the board was not seen to run."""
