"""The GPIOs that at least one known board gives to pods."""

from functools import cache
from pathlib import Path

from kube32.boards import catalog


def offered(*, as_outputs: bool) -> frozenset[int]:
    """The user's own boards count too."""
    return _offered(catalog.user_folder(), as_outputs)


@cache
def _offered(own: Path | None, as_outputs: bool) -> frozenset[int]:
    # The commands that use a faulty board or folder report it.
    layouts = (catalog.readable_layouts(own) or catalog.layouts()).values()
    outputs = frozenset(pin for layout in layouts for pin in layout.free)
    return outputs if as_outputs else outputs.union(*(layout.input for layout in layouts))
