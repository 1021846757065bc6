"""Errors for pods, and for whoever sets a board's inputs."""

from kube32.contract import ABI, text

DENIED, IO, AGAIN, FAULT, BUSY, NODEV, INVALID, TIMEOUT = (
    ABI.errors[f"K32_ERR_{name}"]
    for name in ("PERM", "IO", "AGAIN", "FAULT", "BUSY", "NODEV", "INVAL", "TIMEOUT")
)


class InputError(Exception):
    """`reason` is one of the kubelet's refusals, and `cause_name` one of `text.causes` or empty."""

    def __init__(self, reason: str, message: str, cause_name: str = "") -> None:
        super().__init__(message)
        self.cause_name = cause_name
        self.reason = reason


def no_input(name: str) -> InputError:
    """The board has no such pin, channel or part."""
    return InputError("NotFound", text.hardware.no_input(input=name))


def bad_input(name: str, rule: str) -> InputError:
    """A value is out of range."""
    return InputError("BadRequest", text.hardware.bad_input(input=name, rule=rule))
