"""Holds back the callbacks of pins and timers."""

import _k32


def disable_irq() -> bool:
    """Returns the argument for `enable_irq`. The node can still interrupt the pod."""
    return _k32.disable_irq(True)


def enable_irq(state: bool) -> None:
    """Restores the state from before `disable_irq`."""
    _k32.disable_irq(state)
