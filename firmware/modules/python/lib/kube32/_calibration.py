"""Applies a Device's spec.calibration, which the control plane passes as variables."""

from kube32.driver import _variable


def calibrate(values: dict, name: str, are_units: bool) -> None:
    """Corrects one reading in place. With `are_units`, only adds the unit of an additional reading."""
    *numbers, added, unit = _variable("CALIBRATION_", name).split(",", 6)
    value = values[name]
    if are_units:
        if added:
            values[added] = unit
        return
    if type(value) not in (int, float):
        return
    if valid := _variable("VALID_", name):
        first, second = map(float, valid.split(","))
        if (value - first) * (value - second) > 0:
            raise ValueError("a reading is outside its valid range: check the sensor and its wires")
    offset, from1, from2, to1, to2 = map(float, numbers)
    value = offset + to1 + (value - from1) * (to2 - to1) / (from2 - from1)
    if unit == "%" or (not added and name.endswith("_pct")):
        value = min(max(value, 0), 100)
    values[added or name] = round(value, 3)
