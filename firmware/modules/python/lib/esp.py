"""What a board's boot.py usually calls. The node manages the chip."""

LOG_NONE, LOG_ERROR, LOG_WARNING, LOG_INFO, LOG_DEBUG, LOG_VERBOSE = range(6)


def osdebug(uart_no: int | None, level: int = LOG_INFO) -> None:
    """Does nothing, because a pod's log never has the chip's messages."""
