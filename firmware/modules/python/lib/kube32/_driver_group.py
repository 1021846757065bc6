"""Takes the place of the main output in a driver that has named outputs or features, and has the same functions."""

import sys

from micropython import const

from kube32 import driver
from kube32._driver_switch import outputs

_USES_DIMMABLE = const(1)  # as in _driver_switch.py

features = set_named = None  # set by the modules that implement them


def start() -> None:
    for output in outputs.values():
        if features and not output._has_started:
            features.restore(output)
        output.start()
    if features:
        features.save()


def observe(values: dict) -> None:
    for output in outputs.values():
        output.observe(values)


def command(name: str, members: dict) -> tuple[int, str] | None:
    result = name == "set" and set_named and set_named(members)
    for output in outputs.values():
        result = result or output.command(name, members)
    return features.command(members, result) if features and name == "set" else result


def failure() -> str:
    return next(filter(None, [output.failure() for output in outputs.values()]), "")


def add_level(report: dict) -> None:
    for output in outputs.values():
        output.add_level(report)
    if features and "output" in report:
        features.add_to(report["output"])


def describe(units: dict, actions: dict) -> str:
    for output in outputs.values():
        output.describe(units, actions)
    names = sorted(set(outputs) - {"on"})
    further = ',"outputs":' + driver._json(names) if set_named else ""
    if _USES_DIMMABLE and (dimmable := [name for name in names if outputs[name].dimmable]):
        further += ',"dimmable":' + driver._json(dimmable)
    return further


driver._output = sys.modules[__name__]
