"""Generates steps for an output, and states what its owner may expect. It knows none of the unit's state."""

import random
from dataclasses import dataclass

from kube32.contract.outputs import REASONS

START, GUARDS, COMMAND, WAIT = range(4)
SET, HOLD, BLOCK, RELEASE, GRANT = range(5)
KEEP, OFF, ON, TOGGLE = range(4)
SEEN_NONE, SEEN_CURRENT, SEEN_OUTDATED = range(3)
OTHERS_OFF, OTHERS_UNKNOWN, OTHERS_STILL_ON, OTHERS_LATER = range(4)
CODES = dict(enumerate(REASONS)) | {16: "outdated", 17: "too_long"}
LEASE_MS, ARBITRATION_MS, NEW_GUARD_MS = 60_000, 3_000, 15_000
_PAUSES_MS = (0, 0, 1, 100, 100, 900, 2_999, 3_000, 14_999, 15_000, 20_000, 59_999, 60_000)
_LIMITS_MS = (0, 0, 0, 100, 1_000, 20_000, 90_000)


def steps_of(seed):
    """The steps of a case, each with the eight numbers of decision.c."""
    pick = random.Random(seed).choice
    max_on_ms, restores, is_momentary = pick((0, 0, 0, 5_000)), pick((0, 1)), pick((0, 0, 0, 1))
    initial = pick((0, 1)) * (not max_on_ms)
    guards, is_interlocked = pick((0, 2, 2, 6)), pick((0, 0, 1))
    steps = []
    for kind in ("start", *(pick(_KINDS) for _ in range(30))):
        pause = pick(_PAUSES_MS)
        if kind == "start":
            steps.append((START, 0, initial, restores, max_on_ms, is_momentary, guards, is_interlocked))
        elif kind in ("edit", "claims"):
            if kind == "edit":
                guards, is_interlocked = pick((0, 2, 4, 6)), pick((0, 1))
            others = pick((OTHERS_OFF, OTHERS_OFF, *range(4))) * is_interlocked
            steps.append((GUARDS, pause, guards, is_interlocked, others, 0, 0, 0))
        elif kind in ("block", "release"):
            steps.append(
                (COMMAND, pause, BLOCK if kind == "block" else RELEASE, KEEP, 0, pick((0, 1, 1, 2)), 0, 0)
            )
        elif kind == "wait":
            steps.append((WAIT, pause, 0, 0, 0, 0, 0, 0))
        else:
            level = ON if kind == "hold" else pick((OFF, ON, ON, TOGGLE))
            limit_ms = pick(_LIMITS_MS) * (level == ON)
            seen = pick((SEEN_NONE, SEEN_CURRENT, SEEN_CURRENT, SEEN_OUTDATED)) * (kind != "manual")
            action = HOLD if kind == "hold" else SET
            steps.append((COMMAND, pause, action, level, kind == "manual", 0, limit_ms, seen))
    return steps


_KINDS = (
    "start",
    "edit",
    "block",
    "hold",
    "wait",
    *["claims", "rule"] * 2,
    *["manual"] * 3,
    *["release"] * 5,
)


@dataclass
class On:
    """An "on" that has been accepted and has not ended. `at` is None if the start has given it."""

    at: int | None
    limit_ms: int = 0
    returns: bool = True
    is_cleared: bool = False
    lit_at: int | None = None

    @property
    def is_lasting(self):
        return not self.limit_ms and (self.is_cleared or self.at is None)


class Owner:
    """Follows the steps, and asserts the invariants for their results."""

    def __init__(self):
        self.remembered, self.stops, self.flash_writes = None, 0, 0

    def check(self, step, result):
        kind, pause, *arguments = step
        refusal, is_on, reason, stops, flash_writes = result
        expected_refusal, may_write = None, True
        if kind == START:
            self._start(*arguments)
        else:
            self.now += pause
            before = self._is_lasting()
            self._let_time_pass()
            may_write = before != self._is_lasting()
            before = self._is_lasting()
            if kind == GUARDS:
                self._take_guards(*arguments[:3])
            elif kind == COMMAND and arguments[0] in (BLOCK, RELEASE):
                self._take_verdict(arguments[0], arguments[3])
            elif kind == COMMAND:
                expected_refusal = self._take_command(*arguments)
                may_write |= self.is_commanded
            self._let_time_pass()
            may_write |= before != self._is_lasting()
            if may_write and self.restores:
                self.remembered = self._is_lasting()

        assert (CODES[refusal] if refusal else None) == expected_refusal
        assert bool(is_on) == self._is_on()
        assert stops == self.stops
        assert may_write or flash_writes == self.flash_writes, "only a change is saved"
        self.flash_writes = flash_writes
        if self._obstacle() or (self.on and not is_on):
            assert CODES[reason] == (self._obstacle() or "waiting")
        else:
            assert CODES[reason] not in ("blocked", "no_verdict", "waiting")
            assert (CODES[reason] == "held") == (self.now < self.held_until)
            assert not is_on or CODES[reason] in ("start", "restored", "manual", "rule", "held")

    def _start(self, initial, restores, max_on_ms, is_momentary, guards, is_interlocked):
        self.now, self.held_until, self.blocks_until, self.verdicts_until = 0, 0, {}, {}
        self.restores, self.max_on_ms, self.is_momentary = restores, max_on_ms, is_momentary
        self.guards, self.is_interlocked = _files(guards), is_interlocked
        was_on = initial if self.remembered is None else self.remembered
        self.on = On(None) if was_on else None
        self._let_time_pass()
        if restores and was_on and not self.on:
            self.remembered = False

    def _obstacle(self):
        if any(self.now < until for until in self.blocks_until.values()):
            return "blocked"
        return (
            "no_verdict"
            if any(self.now >= self.verdicts_until.get(file, 0) for file in self.guards)
            else None
        )

    def _is_on(self):
        return bool(self.on and self.on.is_cleared and not self._obstacle())

    def _is_lasting(self):
        return bool(self.on and self.on.is_lasting)

    def _end(self):
        self.on, self.held_until = None, 0

    def _let_time_pass(self):
        if not (on := self.on):
            return
        on.is_cleared |= not self.is_interlocked
        has_run_out = on.limit_ms and on.lit_at is not None and self.now >= on.lit_at + on.limit_ms
        is_too_late = not on.is_cleared and on.at is not None and self.now >= on.at + ARBITRATION_MS
        is_dropped = self._obstacle() and not (on.is_lasting and on.returns and not self.is_momentary)
        if has_run_out or is_too_late or is_dropped:
            self._end()
        elif self._is_on() and on.lit_at is None:
            on.lit_at = self.now

    def _take_guards(self, guards, is_interlocked, others):
        for file in _files(guards) - self.guards:
            if self._is_on() and self.now >= self.verdicts_until.get(file, 0):
                self.verdicts_until = self.verdicts_until | {file: self.now + NEW_GUARD_MS}
        self.guards, self.is_interlocked = _files(guards), is_interlocked
        if others == OTHERS_LATER:
            self._end()
        elif others == OTHERS_OFF and self.on:
            self.on.is_cleared = True

    def _take_verdict(self, action, file):
        self.verdicts_until[file] = self.now + LEASE_MS
        self.blocks_until[file] = self.now + LEASE_MS * (action == BLOCK)
        if action == BLOCK and not file and self.on:
            self.on.returns = False

    def _take_command(self, action, level, is_manual, _file, limit_ms, seen):
        """Returns the refusal, or None."""
        self.is_commanded = False
        turns_on = level == ON or (level == TOGGLE and not (self.on and not self._obstacle()))
        if turns_on and is_manual and 0 < self.max_on_ms < limit_ms:
            return "too_long"
        if turns_on and self._obstacle():
            return self._obstacle()
        if turns_on and seen == SEEN_OUTDATED:
            return "outdated"
        if is_manual and self.now < self.held_until:
            return None if turns_on and not limit_ms else "held"
        self.is_commanded = True
        self.stops += not turns_on and (is_manual or seen != SEEN_NONE)
        was_cleared = bool(self.on and self.on.is_cleared)
        self._end()
        if turns_on:
            limit_ms = min(filter(None, (limit_ms, self.max_on_ms)), default=0)
            self.on = On(self.now, limit_ms, level != TOGGLE and action != HOLD, was_cleared)
            self.held_until = self.now + LEASE_MS * (action == HOLD)
        return None


def _files(mask):
    return {file for file in (1, 2, 3) if mask >> file & 1}
