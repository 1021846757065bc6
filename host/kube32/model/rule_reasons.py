"""Words the reason that the module gives for a rule's state (firmware/modules/rules/status.h)."""

from collections.abc import Sequence
from enum import IntEnum

from kube32.model.objects import Obj


class Note(IntEnum):
    """What the module adds to a rule's cause. It has each as NOTE_NAME. MANUAL to INTERLOCK mean "overridden"."""

    FIRED = 1
    SKIPPED = 2
    MISSED = 3
    FOR = 4
    WAIT = 5
    FAILSAFE = 6
    STARTING = 7
    EXPIRED = 8
    UNCONFIRMED = 9
    MANUAL = 10
    SUSPENDED = 11
    OUTRANKED = 12
    BLOCKED = 13
    INTERLOCK = 14
    RUNNING = 15
    FADING = 16


NOTES = {
    Note.FIRED: "it fired when that became true",
    Note.SKIPPED: "it was skipped, because 'if' was not true when that became true",
    Note.MISSED: "it was skipped, because that was already so at the start",
    Note.FOR: "{left} to go",
    Note.WAIT: "the next action follows in {left}",
    Note.FAILSAFE: "its failsafe applies",
    Note.STARTING: "a sensor is starting",
    Note.EXPIRED: "the time limit of {device} has run out",
    Note.UNCONFIRMED: "{device} has not confirmed the command",
    Note.MANUAL: "a manual command decides {device} for {left} more",
    Note.SUSPENDED: "another command has ended the run of {device} until this rule next becomes active",
    Note.OUTRANKED: "{rule} decides the brightness of {device}",
    Note.BLOCKED: "{device} is blocked by {rule}",
    Note.INTERLOCK: "{device} is interlocked with {partner}, which is on",
    Note.RUNNING: "{device} stays on for {left} more",
    Note.FADING: "{device} fades for {left} more",
}


def duration_text(milliseconds: float) -> str:
    """The two largest units, as in 1h5m."""
    left = max(0, round(milliseconds / 1000))
    parts: list[str] = []
    for unit, seconds in (("d", 86400), ("h", 3600), ("m", 60), ("s", 1)):
        count, left = divmod(left, seconds)
        if count or parts:
            parts.append(f"{count}{unit}" if count else "")
    return "".join(parts[:2]) or "0s"


def explained(state: Obj, rule_names: Sequence[str], devices: Sequence[str]) -> Obj:
    """A rule's entry in the module's status, with `reason` and `firedSecondsAgo` in place of `why`.

    A stored module may give neither. `secondsLeft` takes the place of `left_ms`.
    """
    found = {key: value for key, value in state.items() if key not in ("why", "left_ms")}
    if found.get("state") == "blocked":  # the module's word for a false `if`, which is unrelated to `block`
        found["state"] = "guarded"
    if "left_ms" in state:
        found["secondsLeft"] = -(-state["left_ms"] // 1000)
    if "why" not in state:
        return found | {"reason": "", "firedSecondsAgo": None}
    cause, note, left_ms, age_ms, device, other = state["why"]
    by_number = dict(enumerate(devices))
    detail = NOTES.get(note, "").format(
        left=duration_text(left_ms),
        device=by_number.get(device, "its output"),
        partner=by_number.get(other, "another output"),
        rule=dict(enumerate(rule_names, 1)).get(other, "a rule of another file"),
    )
    reason = "; ".join(filter(None, (cause, detail)))
    return found | {"reason": reason, "firedSecondsAgo": age_ms // 1000 if state["fired"] else None}
