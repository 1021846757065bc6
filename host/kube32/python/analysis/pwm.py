"""Counts the PWM outputs that a program certainly uses, and finds their frequencies."""

import ast
from collections.abc import Collection

from kube32.python.analysis.values import Call, Handle

_DEFAULT_HZ = 5000  # of machine.PWM


def outputs_of(calls: Collection[tuple[str, Call]]) -> tuple[int, frozenset[int]]:
    """Leaves out what is uncertain: all outputs if it may release one, and the frequencies if it may change one."""
    live = [(name, call) for name, call in calls if call.is_live]
    methods = {name for name, call in live if call.arguments or name == "?.deinit"}
    if "?.deinit" in methods:
        return 0, frozenset()
    device_pins = [call for name, call in live if name == "kube32.driver.pin"]
    pins, frequencies = set[object](), set[int]()
    for call in (call for name, call in live if name == "machine.PWM"):
        given = {each.key if isinstance(each, Handle) else each for each in call.get(0, "dest")}
        pins |= {each for each in given if type(each) is int}
        inner = set(ast.walk(call.node))
        for pin in (pin for pin in device_pins if pin.node in inner):
            pins |= {each for each in pin.get(0, "name") or {"pin"} if isinstance(each, str)}
        frequencies |= {each for each in call.get(1, "freq") or {_DEFAULT_HZ} if type(each) is int}
    if methods & {"?.freq", "?.init"} or len(frequencies) > len(pins):
        frequencies.clear()
    return len(pins), frozenset(frequencies)
