"""Leaves `over_s` out of a command for a driver that does not declare it."""

from kube32._devices import fetch

# The URLs of the drivers that can fade, and of those for which the note has been printed.
_fading = set()
_noted = set()


def adapted(name: str, url: str, action: dict | None) -> dict | None:
    """A driver that cannot fade is asked each time, because an upgrade may replace it. Raises OSError."""
    if not action or "over_s" not in action or url in _fading:
        return action
    if url.endswith("/"):  # and not that of a named output
        status, data = fetch(url + "describe")
        if status != 200:  # the command then reports the failure
            return action
        if b'"over_s"' in data:
            _fading.add(url)
            return action
    if url not in _noted:
        _noted.add(url)
        print(f"note: the driver of {name} cannot fade, so it switches at once")
    return {key: value for key, value in action.items() if key != "over_s"}
