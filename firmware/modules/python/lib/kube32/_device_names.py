"""Resolves a name with a dot: DEVICE.NAMESPACE, DEVICE.OUTPUT, DEVICE.all, or a host that acts as a Device."""

import json

from kube32._devices import fetch

_urls = {}


def _get(url: str) -> bytes:
    """Empty if nothing has that address."""
    try:
        status, data = fetch(url)
    except OSError as error:
        if error.errno not in (2, 22, 40):  # ENOENT, EINVAL, and ELOOP for the program's own Service
            raise
        return b""
    return b"" if status == 404 else data


def send(target: object, action: dict | None) -> dict[str, object]:
    """For a Device object. A host is never remembered, because a Device that is stopped may have been meant."""
    name = target.name
    device, _, rest = name.partition(".")
    if "." in rest or ":" in rest or "/" in rest:
        url = f"http://{name}/"
    elif name in _urls:
        url = _urls[name]
    elif _get(url := f"http://{name}.svc/"):  # without the suffix, the node would also look for a host
        _urls[name] = url
    elif rest == "all":
        return _send_to_all(target, action)
    elif b'"ok"' in _get(url := _output_url(device, rest)):
        _urls[name] = url
    elif rest == "on" or b'"ok"' not in _get(url := f"http://{name}/"):  # no other host gets a command
        raise OSError(f"{device} is not running or has no output {rest}")
    return target._call(url, action)


def _output_url(device: str, output: str) -> str:
    return f"http://{device}/" + ("" if output == "on" else "outputs/" + output)


def _outputs_of(device: str) -> list[str]:
    """The parsed description might not fit the heap."""
    text = _get(f"http://{device}/describe")
    names = ["on"] * (b'"action":"toggle"' in text and b'"on":"bool"' in text)
    if (start := text.find(b'"outputs":[')) >= 0:
        names += json.loads(text[text.find(b"[", start) : text.find(b"]", start) + 1])
    if not names:
        raise OSError(f"{device} is not running or has no outputs")
    return names


def _send_to_all(group: object, action: dict | None) -> dict[str, object]:
    """Returns the level of each output. An "off" goes to each, also after one has failed."""
    if action and (action["action"] != "set" or action.get("on") is not False):
        raise OSError("it takes only on=False; name each output that is to be turned on")
    device, levels, failure = group.name.partition(".")[0], {}, None
    for name in _outputs_of(device):
        try:
            levels[name] = group._call(_output_url(device, name), action)["on"]
        except (OSError, ValueError) as error:
            failure = failure or OSError(f"{name}: {error}")
    if failure:
        raise failure
    return levels
