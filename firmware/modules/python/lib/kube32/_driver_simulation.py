"""Stands in for the part of a driver on a simulated board, for `kube32-cli board set`, `unplug` and `plug`."""

import json

if False:  # for editors
    from types import ModuleType


_values, _is_plugged = {}, True
_read_part = None


def apply(driver: ModuleType, change: str) -> None:
    """The change is JSON: readings, or whether the part is plugged in."""
    global _is_plugged, _read_part
    if not _read_part:
        _read_part = driver.reader
    change = json.loads(change)
    if type(change) is bool:
        _is_plugged = change
    else:
        for name, text in change.items():
            _values[name] = _value(text, driver.entities.get(name, {}))
    driver.excused = (OSError,) if _values and _is_plugged else ()
    driver.reader, driver.due_ms = _read, 0
    driver.tick()
    print("the part is simulated")


def _value(text: str, declared: dict) -> object:
    if not declared.get("scaled"):
        return json.loads(text)
    from kube32._calibration import _fixed

    return _fixed(text) // _fixed(f"1e-{declared.get('decimals', 0)}")


def _read() -> dict | None:
    if not _is_plugged:
        raise OSError(19)
    try:
        if hasattr(values := _read_part(), "send"):
            from kube32._driver_async import result_of

            values = result_of(values)
    except Exception:
        if not _values:
            raise
        values = None
    return (values or {}) | _values if _values else values
