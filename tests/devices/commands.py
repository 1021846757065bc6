"""Commands that several tests send to an output."""

ON, OFF, TOGGLE = {"action": "set", "on": True}, {"action": "set", "on": False}, {"action": "toggle"}
HOLD = {"action": "hold", "on": True, "for_s": 600, "rule": "frost"}


def commands_of(kind):
    """The name of the output of one of drivers.TYPED, and Home Assistant's commands for on and off."""
    _, entity_type, form, _ = kind.split("-")
    if entity_type == "cover":
        return "state", {"action": "open"}, {"action": "stop"}
    name, *levels = ("mode", "heat", "off") if entity_type == "climate" else ("zone", True, False)
    name = "on" if form == "first" else name
    return name, *({"action": "set", name: level} for level in levels)
