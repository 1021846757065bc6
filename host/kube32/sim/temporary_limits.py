"""The limits that make the simulator start sooner in the temporary cluster of a test."""

import os

from kube32.contract import Limits

_VARIABLE = "KUBE32_TEST_CLUSTER"
_JOURNAL_SIZES = ("journal_bytes", "journal_live_bytes", "journal_update_reserve_bytes")
_JOURNAL_DIVISOR = 4
_SPEED_PROBE_MS = 3


def shortened(limits: Limits) -> Limits:
    """Returns `limits` unchanged outside a test.

    A test's cluster holds only a few projects, so it gets a quarter of the journal, which a start creates and scans.
    Its nodes share one computer, so their speed needs no exact measurement.
    """
    if not os.environ.get(_VARIABLE):
        return limits
    sizes = {name: limits[name] // _JOURNAL_DIVISOR for name in _JOURNAL_SIZES}
    return limits.replace(**sizes, interp_mops_ms=_SPEED_PROBE_MS)
