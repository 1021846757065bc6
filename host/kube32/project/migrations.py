"""Judges `defaults`, with which the projects of earlier releases chose their behavior."""

from kube32.console.errors import UserError
from kube32.console.findings import Errors

_CURRENT_DEFAULTS = "0.8.0"  # it is in many projects, and has no effect
_BROKER_STEP = 'add "broker: cluster" to devices.yaml if umqtt must keep using the cluster\'s broker'
_UPGRADE_STEPS = {
    "0.5.0": _BROKER_STEP,
    "0.4.0": f"{_BROKER_STEP}, delete a boot.py that must not run, give each UART a timeout, "
    "pass freq=100000 to an I2C bus that needs it, and set max-age-s: 0 for readings that must not expire",
}


def check_defaults(subject: str, value: str, errors: Errors) -> None:
    """Reports a line or a label that asks for another behavior than today's. `subject` names it."""
    if step := _UPGRADE_STEPS.get(value):
        advice = f"remove it, and {step}. CHANGELOG.md lists all upgrade steps"
        errors.report(UserError(f"{subject} selects the behavior of {value}, which is gone; {advice}"))
    elif value != _CURRENT_DEFAULTS:
        errors.report(UserError(f"{subject} selects nothing, because all projects behave alike; remove it"))
