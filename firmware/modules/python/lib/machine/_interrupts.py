"""Holds back the callbacks of pins and timers."""

is_disabled = False


def disable_irq() -> bool:
    """Returns the argument for `enable_irq`. The node can still interrupt the pod."""
    global is_disabled
    before, is_disabled = is_disabled, True
    return before


def enable_irq(state: bool) -> None:
    """Restores the state from before `disable_irq`."""
    global is_disabled
    is_disabled = state
