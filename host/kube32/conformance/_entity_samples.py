"""A driver's description with each type of entity, invalid declarations, and more entities than the limit."""

from kube32.model.objects import Obj

_TEXTS = ("color", "effect", "mode", "fan_mode", "program", "blower_preset", "label", "note", "no_options")
_SWITCHES = ("on", "lock", "drain", "blower", "ionizer")
_NUMBERS = ("brightness_pct", "position_pct", "target_c", "timer_h", "delay_s")
_SETTABLE = (
    dict.fromkeys(_TEXTS, "string") | dict.fromkeys(_SWITCHES, "bool") | dict.fromkeys(_NUMBERS, "number")
)

DESCRIPTION: Obj = {
    "readings": {
        **dict.fromkeys((*_TEXTS, "state", "activity"), "text"),
        **dict.fromkeys((*_SWITCHES, "read_only"), "bool"),
        **dict.fromkeys(_NUMBERS, "%"),
        "temperature_c": "C",
        "used_m3": "m³",
        "level_l": "L",
        **{f"register_with_a_rather_long_name_{number}": "V" for number in range(44)},
    },
    "actions": [
        {"action": "set", **_SETTABLE},
        *({"action": name} for name in ("toggle", "open", "close", "stop", "reboot")),
    ],
    "dimmable": ["blower"],
    "entities": {
        "on": {"type": "light"},
        "effect": {"type": "select", "options": ["none", "{{ 1 }}"]},
        "state": {"type": "cover", "class": "blind"},
        "mode": {"type": "climate", "options": ["off", "cool"]},
        "target_c": {"type": "number", "min": 16, "max": 30, "step": 0.5},
        "fan_mode": {"type": "select", "options": ["low", "high"]},
        "lock": {"type": "switch", "category": "config", "command_topic": "elsewhere"},
        "drain": {"type": "valve", "class": "water"},
        "blower": {"type": "fan"},
        "blower_preset": {"type": "select", "options": ["day"]},
        "timer_h": {"type": "number", "min": 0, "max": 24, "step": "x"},
        "program": {"type": "select", "options": ["$", "@"]},
        "label": {"type": "text", "max": 20},
        "reboot": {"type": "button", "class": "restart"},
        "used_m3": {"class": "gas", "total": True, "decimals": 3},
        "level_l": {"total": False},
        "read_only": {"type": "switch"},
        "no_options": {"type": "select", "options": [1]},
        "activity": ["sensor"],
    },
}
