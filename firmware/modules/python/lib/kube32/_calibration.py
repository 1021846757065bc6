"""Scales a reading, and applies spec.calibration. It computes with integers, because a float has only 7 digits."""

from micropython import const

if False:  # for editors
    from types import ModuleType

_PLACES = const(18)


class _Decimal:
    """A number that is printed with all its digits, also as JSON."""

    def __init__(self, value: int, places: int) -> None:
        digits = "0" * (places + 1) + str(abs(value))
        point = len(digits) - places
        whole, fraction = digits[:point].lstrip("0") or "0", digits[point:].rstrip("0") or "0"
        self._text = ("-" if value < 0 else "") + whole + "." + fraction

    def __repr__(self) -> str:
        return self._text


def _fixed(text: str) -> int:
    """A number in units of the last of _PLACES."""
    mantissa, _, exponent = text.lower().partition("e")
    whole, _, fraction = mantissa.partition(".")
    shift = _PLACES + int(exponent or 0) - len(fraction)
    return int(whole + fraction) * 10 ** max(shift, 0) // 10 ** max(-shift, 0)


def calibrate(driver: ModuleType, values: dict, name: str) -> None:
    """Corrects one reading in place."""
    kind, declared = type(values[name]), driver.entities.get(name, {})
    if kind not in (int, float):
        return
    if declared.get("scaled"):
        values[name] = _Decimal(round(values[name]), declared.get("decimals", 0))
    if not (entry := driver.variable("CALIBRATION_", name)):
        return
    *numbers, added, unit = entry.split(",", 6)
    value = _fixed(repr(values[name]))
    if valid := driver.variable("VALID_", name):
        first, second = map(_fixed, valid.split(","))
        if (value - first) * (value - second) > 0:
            raise ValueError("a reading is outside its valid range: check the sensor and its wires")
    offset, from1, from2, to1, to2 = map(_fixed, numbers)
    value = offset + to1 + (value - from1) * (to2 - to1) // (from2 - from1)
    thousandths = (value // _fixed("0.0005") + 1) // 2
    if unit == "%" or (not added and name.endswith("_pct")):
        thousandths = min(max(thousandths, 0), 100000)
    values[added or name] = _Decimal(thousandths, 3)
