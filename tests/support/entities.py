"""A Python driver with each type of entity, which reports whatever it is set to."""

APPLIANCE = """\
from kube32 import driver

values = {"lock": False, "timer_h": 1, "program": "eco", "label": "", "speed_pct": 30, "preset": "day"}
values |= {"mode": "off", "target_c": 20.0, "fan_mode": "low", "position_pct": 0, "ionizer": False}
driver.action("set", **{name: type(value) for name, value in values.items()})(lambda **new: values.update(new))
values |= {"state": "closed", "used_m3": 1431649718, "resets": 0}
values |= {"register_with_a_rather_long_name_%d" % number: 1000000 + number for number in range(45)}
units = {name: {bool: "bool", str: "text"}.get(type(value), "") for name, value in values.items()}
driver.readings(**(units | {"used_m3": "m³"}))(lambda: values)
driver.output(lambda on: None)
driver.action("open")(lambda: values.update(state="opening"))
driver.action("stop")(lambda: values.update(state="open", position_pct=40))
driver.action("close")(lambda: values.update(state="closed", position_pct=0))
driver.action("reset")(lambda: values.update(resets=values["resets"] + 1))

driver.entity("on", "fan")
driver.entity("preset", "select", options=["day", "night"])
driver.entity("lock", "switch", "outlet", category="config")
driver.entity("timer_h", "number", min=0, max=24, step=1)
driver.entity("program", "select", options=["eco", '<b>"dry"'])
driver.entity("label", "text", max=20)
driver.entity("reset", "button", "restart")
driver.entity("used_m3", "sensor", "gas", total=True, decimals=3, scaled=True)
driver.entity("state", "cover", "blind")
driver.entity("mode", "climate", options=["off", "cool"])
driver.entity("target_c", "number", min=16, max=30, step=0.5)
driver.entity("fan_mode", "select", options=["low", "high"])
driver.entity("absent", "switch")
"""
