"""The board's keyboard. A key is a character, or a name such as "Enter", "Up" or "Ctrl+s"."""

import _k32

if False:  # for editors
    from collections.abc import Callable

_NAMES = {8: "Backspace", 9: "Tab", 10: "Enter", 17: "Up", 18: "Down", 19: "Left", 20: "Right", 27: "Esc"}


def read() -> str | None:
    """The next key that was pressed, or None."""
    if (event := _k32.key_event()) is None:
        return None
    key = _NAMES.get(event & 0xFF) or chr(event & 0xFF)
    for bit, name in ((0x1000, "Alt+"), (0x800, "Opt+"), (0x400, "Ctrl+")):
        if event & bit:
            key = name + key
    return key


def on_key(handler: Callable[[str], object]) -> Callable[[str], object]:
    """Decorates the function that gets each key."""
    from kube32 import _call, every

    @every(0.03)
    def poll() -> None:
        while key := read():
            _call(handler, key)

    return handler
