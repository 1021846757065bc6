"""Of the pods that hold the keyboard, one has the keys and the screen. Alt+Tab passes them to the next.

firmware/src/hardware/focus.cpp does the same.
"""

import time
from collections import deque
from collections.abc import Callable

from kube32.contract import ABI
from kube32.contract.hardware import HARDWARE_LIMITS

SWITCH_KEY = ABI.constants["K32_MOD_ALT"] | ABI.constants["K32_KEY_TAB"]
# After this time without a read, the keys for an app no longer delay a switch.
_UNRESPONSIVE_S = 2.0


class Focus:
    """An app is a pod's allocation. `keys` is the board's queue. The caller holds the board's lock."""

    def __init__(self, keys: deque[int], clear_screen: Callable[[], None]) -> None:
        self._keys = keys
        self._clear_screen = clear_screen
        self._apps: list[object] = []
        self._current: object = None
        self._read_at = 0.0
        self._has_switched = False  # the first key in the queue is the one that gave the app its turn

    def add(self, app: object) -> None:
        """A new app starts with the focus."""
        self._apps.append(app)
        self._keys.clear()
        self._give(app, has_switched=False)

    def remove(self, app: object) -> None:
        """An app that inherits the focus gets the switch key, so that it redraws."""
        if app is self._current:
            self._keys.clear()
            heir = self._next()
            self._give(None if heir is app else heir, has_switched=True)
            self._keys.extend([SWITCH_KEY] * (heir is not app))
        self._apps = [other for other in self._apps if other is not app]

    def is_hidden(self, app: object) -> bool:
        """Whether it holds the keyboard, and another pod has the keys and the screen."""
        return app is not self._current and any(app is other for other in self._apps)

    def read(self, app: object) -> int | None:
        """The app's next key event. It also acts on the key that switches apps."""
        keys = self._keys
        if app is self._current:
            self._read_at = time.monotonic()
        elif time.monotonic() - self._read_at >= _UNRESPONSIVE_S:
            if self._has_switched:
                self._has_switched = False
                keys.popleft()
            if SWITCH_KEY in keys or len(keys) >= HARDWARE_LIMITS.key_queue:
                while keys and keys[0] != SWITCH_KEY:
                    keys.popleft()
        if len(self._apps) > 1 and not self._has_switched and keys and keys[0] == SWITCH_KEY:
            self._give(self._next(), has_switched=True)  # the key stays in the queue for the next app
        if app is not self._current:
            return None
        self._has_switched = False
        return keys.popleft() if keys else None

    def _next(self) -> object:
        at = next(at for at, app in enumerate(self._apps) if app is self._current)
        return self._apps[(at + 1) % len(self._apps)]

    def _give(self, app: object, *, has_switched: bool) -> None:
        if self._current is not None and app is not None:
            self._clear_screen()
        self._current, self._read_at, self._has_switched = app, time.monotonic(), has_switched
