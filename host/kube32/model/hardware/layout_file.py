"""The JSON file that gives k32node the layouts of a custom board (firmware/platform/posix/node/layout_file.cpp)."""

import json
from collections.abc import Iterable

from kube32.model.hardware.layout import Layout

_ONE_PER_POD = -1


def encode(layouts: Iterable[Layout]) -> bytes:
    """The content of the file for `k32node --hardware-file`."""
    return json.dumps({"layouts": {layout.name: _fields(layout) for layout in layouts}}).encode()


def _fields(layout: Layout) -> dict[str, object]:
    return {
        "label": layout.label,
        "offer": layout.offer,
        "capabilities": ",".join(layout.capabilities),
        "capacity": [{"name": name, "count": count} for name, count in layout.capacity(_ONE_PER_POD).items()],
        "free": layout.free,
        "input": layout.input,
        "pulled_up": layout.pulled_up,
        "parts": layout.parts,
    }
