"""What to do about a module that a pod does not have."""

_INSTALLABLE = {
    "abc", "argparse", "base64", "bisect", "cbor2", "colorsys", "contextlib", "copy", "datetime", "fnmatch",
    "functools", "hmac", "html", "inspect", "itertools", "keyword", "logging", "nrf24l01", "operator", "pprint",
    "sdcard", "ssd1306", "stat", "string", "traceback", "types", "unittest", "uuid", "warnings",
}  # fmt: skip
_ALTERNATIVES = {
    "http urllib flask": "use kube32.route for a server and requests for a client, or a MicroPython library",
    "paho mqtt_as umqttsimple": "use the built-in umqtt.simple, or kube32.mqtt",
    "_onewire": "delete the project's onewire.py, because onewire is built in",
    "threading": "use asyncio, or _thread",
    "bluetooth ubluetooth aioble espnow": "a pod has no radio of its own: use kube32.publish or kube32.mqtt",
    "pyb stm rp2 microbit pycom": "this code is for another chip: use a version for the ESP32, which imports machine",
    "board busio digitalio analogio": "this code is for CircuitPython: use a MicroPython version",
    "mip upip": "install packages on this computer, with kube32-cli install",
    "webrepl_setup": "use kube32-cli repl",
    "vfs btree": "use open on a volume, or kube32.state",
}


def advice_for(module: str) -> str:
    """The alternative to a top-level module."""
    if module in _INSTALLABLE:
        return f"get it from micropython-lib: kube32-cli install {module}"
    general = "copy a MicroPython version of it into the project, or get one with kube32-cli install"
    return next((advice for names, advice in _ALTERNATIVES.items() if module in names.split()), general)
