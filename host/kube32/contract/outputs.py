"""The reasons for an output's state, and the limits of its guards, from outputs.yaml."""

from collections.abc import Mapping

from kube32.contract.data import load

_DATA = load("outputs.yaml")

REASONS: dict[str, str] = _DATA["reasons"]
"""The words for each code. They may have the field {by}."""
MOST_GUARD_FILES: int = _DATA["most_guard_files"]
MOST_GUARD_BYTES: int = _DATA["most_guard_bytes"]
MOST_OWN_GUARD_BYTES: int = _DATA["most_own_guard_bytes"]


def reason_text(report: Mapping[str, object]) -> str:
    """Why the output of a report is on or off, or "" if its driver gives no known reason."""
    words = REASONS.get(str(report.get("reason")), "")
    return words.format(by=report.get("by", ""))
