"""What a pod's annotations say about its calls: how often it ticks, how long one takes, how large a request is."""

from dataclasses import dataclass

from kube32.contract import ABI, NAMES, Limits, text
from kube32.formats.duration import parse_ms
from kube32.formats.quantity import to_int
from kube32.model.objects import Obj, annotation

_MOST = ABI.limits
_OFF = ("off", "0")


@dataclass(frozen=True, slots=True)
class CallRules:
    """What a node lets each call of a pod do. `timeout_ms` None: it may take for ever."""

    timeout_ms: int | None
    request_bytes: int = _MOST["request_bytes"]


def rules_of(pod: Obj, limits: Limits) -> CallRules:
    """The rules for a pod. What an annotation says wrongly counts as not said: the API server refuses it."""
    timeout_ms: int | None = limits.pod_call_timeout_ms
    request_bytes = _MOST["request_bytes"]
    try:
        if budget := annotation(pod, NAMES.ann_execution_budget):
            timeout_ms = budget_ms(budget, limits)
        if size := annotation(pod, NAMES.ann_request_bytes):
            request_bytes = size_between(size, request_bytes, limits.pod_request_body_bytes)
    except ValueError:
        pass
    return CallRules(timeout_ms, request_bytes)


def interval_ms(value: str) -> int:
    """A duration, or a number of milliseconds. Raises ValueError if it is neither."""
    return int(value) if value.isascii() and value.isdigit() else parse_ms(value)


def budget_ms(value: str, limits: Limits) -> int | None:
    """How long a call may take; None for ever.

    The annotation gives units of work, 45 to 120 for an instruction. Here a call's time is measured: the units of the
    default stand for the contract's time, others for more or less. A duration is taken as it is.
    """
    if value in _OFF:
        return None
    if value.isascii() and value.isdigit():
        return max(1, int(value) * limits.pod_call_timeout_ms // _MOST["budget_units"])
    found = parse_ms(value)
    if found < 1:
        raise ValueError(text.validation.duration_least(least="1ms"))
    return found


def size_between(value: str, least: int, most: int) -> int:
    """Bytes from a quantity such as 64Ki. Raises ValueError if it is out of bounds."""
    found = to_int(value)
    if not least <= found <= most:
        raise ValueError(text.validation.size_between(least=least, most=most))
    return found
