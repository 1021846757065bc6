"""What clients get when a pod gives no answer: the pod ABI's JSON, the same by every way to the pod."""

from dataclasses import dataclass

import orjson

from kube32.contract import ABI

_NOT_HERE = "not_here"
# Why a request did not come to the pod, and which of the ABI's answers that is. Others say their cause in words.
_KNOWN = {"not_running": _NOT_HERE, "no_handler": _NOT_HERE}


@dataclass(frozen=True, slots=True)
class PodFailure:
    """An answer in a pod's place. `retry_s` is for Retry-After, 0 for none."""

    status: int
    body: bytes
    retry_s: int = 0

    @property
    def headers(self) -> dict[str, str]:
        """Content-Type, and Retry-After if there is one."""
        again = {"Retry-After": str(self.retry_s)} if self.retry_s else {}
        return {"Content-Type": "application/json", **again}


def pod_failure(kind: str) -> PodFailure:
    """One of the ABI's answers, or what it is for a reason in the contract's `answers`."""
    name = _KNOWN.get(kind, kind)
    status, body = ABI.answers[name]
    return PodFailure(status, body, ABI.retry_s[name])


def is_known(kind: str) -> bool:
    """Whether the ABI has an answer for this reason."""
    return kind in _KNOWN or kind in ABI.answers


def failure_in_words(status: int, message: str, retry_s: int = 0) -> PodFailure:
    """An answer of the same form for what the ABI does not name."""
    error = ABI.failures.get(status, "pod_failure")
    return PodFailure(status, orjson.dumps({"error": error, "message": message}), retry_s)
