"""Checks the times that a cluster writes into objects, which the comparison replaces by tokens."""

import re
import time
from collections.abc import Iterator

from kube32.formats.times import unix_seconds, was_set

_SKEW_S = 600
# Only the cluster sets these. Scenarios send times in 2001.
_STAMP = re.compile(rb'"(creationTimestamp|startTime|completionTime|startedAt|finishedAt)":"((?!2001)[^"]+)"')


def is_since(stamp: str, start_s: float) -> bool:
    """Whether a time lies between `start_s` and now, allowing for clock skew and for a clock that is not set."""
    seconds = unix_seconds(stamp)
    return seconds is not None and (
        not was_set(seconds) or start_s - _SKEW_S <= seconds <= time.time() + _SKEW_S
    )


def implausible(data: bytes, start_s: float) -> Iterator[str]:
    """Describes the wrong times in a response whose objects were all created after `start_s`."""
    for key, stamp in set(_STAMP.findall(data)):
        if not is_since(text := stamp.decode(errors="replace"), start_s):
            yield f"{key.decode()} {text:.40} differs from this computer's clock by more than {_SKEW_S} s"
