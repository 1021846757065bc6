"""Explains a host function's K32_ERR_PERM. The port imports it when one occurs."""

_RESOURCES = {
    "gpio": "gpio-{}",
    "adc": "adc1-channel-{}",
    "i2c": "i2c-bus-{}",
    "uart": "uart-{}",
    "rmt_tx": "rmt-tx",
    "display": "tft-display",
}
_DEVICE_FIELDS = {"gpio": "pins", "adc": "adc", "i2c": "i2c", "uart": "uart", "call": "inputs"}


def error(grant: str, arguments: tuple) -> OSError:
    from _k32 import getenv

    if grant == "ipc" and arguments[0][:5] == "mqtt.":
        return OSError(1, f"the pod's annotation kube32.io/mqtt-publish does not grant {arguments[0][5:]}")
    what = _RESOURCES.get(grant, grant).format(*arguments)
    pins = arguments[:1] if grant in ("spi", "strip", "edges") else ()
    if all(isinstance(each, int) for each in arguments):  # a call that sets up a bus
        pins = {"spi": arguments[:3], "i2c": arguments[1:3], "uart": arguments[1:3] + arguments[5:6]}.get(
            grant, pins
        )
    for pin in pins:
        if isinstance(pin, int) and pin >= 0:
            what += f",gpio-{pin}"
    advice = "deploy it with --hardware " + what
    if grant == "call":
        advice = "check SERVICE_CALL and NetworkPolicies"
    if getenv("DEVICE_NAME"):
        advice = f"check '{_DEVICE_FIELDS.get(grant, 'hardware')}' of the Device"
    if grant == "call":  # the node logs why it refuses an outside host, as when a test has no mock
        return OSError(1, "the call is refused: see the pod's log, or " + advice)
    return OSError(1, f"the pod has no permission for {what}: {advice}")


def take_pin(number: int, denial: OSError) -> bool:
    """Takes a pin from the pod's bus. False for the pin of its transmitter, which is always a low output."""
    import _k32

    if f"pin={number}" in _k32.getenv("WIRING_RMT_TX", "").split(","):
        return False
    try:
        if denial.errno == 1:
            return _k32.bus_release(number) == 0
    except OSError:
        pass
    raise denial
