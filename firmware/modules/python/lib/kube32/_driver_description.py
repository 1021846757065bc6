"""GET /describe of a driver. It is written in pieces, because it can be long."""

import _k32
from _k32 import resp_write
from micropython import const

if False:  # for editors
    from types import ModuleType

_USES_SCALED = const(1)  # as in _driver_switch.py


def describe(driver: ModuleType) -> None:
    units, levels, actions = driver._units.copy(), {}, {}
    for name in units:
        fields = (driver._variable("CALIBRATION_", name) or ",,,,,,").split(",", 6)
        if fields[5]:
            levels[fields[5]] = fields[6]
    for name, (_, kinds) in driver._actions.items():
        actions[name] = members = {"action": name}
        for key, kind in kinds.items():
            members[key] = "bool" if kind is bool else "string" if kind is str else "number"
    further = driver._output.describe(units, actions) if driver._output else ""
    units.update(levels)
    _k32.resp_begin(200, "application/json")
    resp_write('{"driver":' + driver._json(_k32.getenv("DEVICE_DRIVER")) + ',"actions":')
    resp_write(driver._json([actions[name] for name in sorted(actions)]))
    for key, members in (("readings", units), ("levels", levels), ("entities", driver._entities)):
        if members or members is units:
            resp_write(',"%s":{' % key)
            for index, name in enumerate(sorted(members)):
                value = members[name]
                if _USES_SCALED and type(value) is dict:
                    value = value.copy()
                    value.pop("scaled", None)
                resp_write(("," if index else "") + driver._json({name: value})[1:-1])
            resp_write("}")
    resp_write(further + "}")
