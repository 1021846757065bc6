"""Tells DEVICE.OUTPUT from DEVICE.NAMESPACE."""

import requests


def url_of(name: str) -> str:
    """Raises OSError while neither responds, because a stopped Device must not decide the meaning."""
    device, _, rest = name.partition(".")
    if "." in rest or ":" in rest or "/" in rest:
        return f"http://{name}/"
    try:
        url = f"http://{name}.svc/"  # without the suffix, the node would also look for an outside host
        requests.get(url)
    except OSError as error:
        if error.errno not in (2, 22):  # ENOENT, EINVAL
            raise
        if rest in ("lan", "local"):  # a host in the local network
            return f"http://{name}/"
        url = f"http://{device}/" + ("" if rest == "on" else "outputs/" + rest)
        if requests.get(url).status_code == 404:
            raise OSError(f"{device} has no output {rest}")
    return url
