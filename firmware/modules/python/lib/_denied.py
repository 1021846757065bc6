"""Explains a host function's K32_ERR_PERM. The port imports it when one occurs."""

_RESOURCES = {
    "gpio": "gpio-{}",
    "adc": "adc1-channel-{}",
    "i2c": "i2c-bus-{}",
    "uart": "uart-{}",
    "display": "tft-display",
}
_DEVICE_FIELDS = {"gpio": "pins", "adc": "adc", "i2c": "i2c", "uart": "uart", "call": "inputs"}


def error(grant: str, arguments: tuple) -> OSError:
    from _k32 import getenv

    what = _RESOURCES.get(grant, grant).format(*arguments)
    advice = "deploy it with --hardware " + what
    if grant == "call":
        what, advice = (
            "this call",
            "it needs SERVICE_CALL, an allowed address and a NetworkPolicy that matches",
        )
    if getenv("DEVICE_NAME") and grant in _DEVICE_FIELDS:
        advice = f"check '{_DEVICE_FIELDS[grant]}' of the Device"
    return OSError(1, f"the pod has no permission for {what}: {advice}")
