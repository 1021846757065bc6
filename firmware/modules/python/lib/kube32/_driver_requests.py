"""The less frequent requests to a driver. They are loaded when the first one arrives."""

import json


def metrics(device: str, readings: dict | None) -> str:
    text = 'kube32_device_up{device="%s"} %d\n' % (device, readings is not None)
    for name, value in (readings or {}).items():
        if isinstance(value, (bool, int, float)):
            text += 'kube32_device_reading{device="%s",reading="%s"} %s\n' % (device, name, value + 0)
    return text


def act(actions: dict, method: bytes, body: bytes) -> None:
    """Raises ValueError for an invalid request."""
    if method != b"POST":
        raise ValueError("use GET or POST")
    members = json.loads(body)
    name = members.pop("action", None) if isinstance(members, dict) else None
    if name not in actions:
        raise ValueError("the actions are: " + (", ".join(sorted(actions)) or "none"))
    function, kinds = actions[name]
    for key, value in members.items():
        if key not in kinds:
            raise ValueError(f"{name} has no member {key}")
        if type(value) in (int, float) and kinds[key] in (int, float) and kinds[key](value) == value:
            members[key] = kinds[key](value)
        elif type(value) is not kinds[key]:
            raise ValueError(f"{key} must be of type {kinds[key].__name__}")
    function(**members)
