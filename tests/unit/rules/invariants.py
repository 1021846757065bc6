"""What docs/reference/rules.md promises about the pins, whatever the module's design.

1. An output is on only if a user or a rule has asked for that. While a block is active, it is off.
2. Whatever rules hold, or promise to turn off later, goes off in time after they stop, change or are deleted.
3. An active hold that nothing outranks has its output, at its brightness.
4. A known condition decides, whatever else is unknown. A sensor that is starting has no fault, and a fault
   neither restarts a time limit nor loses a hysteresis.
5. Nothing fires for a stale event, or from a program that was replaced. A block cancels pulses and toggles.

sequence_cases.py has two more, for sequences and the outputs that follow them. changes.py checks each change of a pin.

The observer does not decide outputs. It keeps who may have asked for one, and who certainly has. A wrong level
counts against 4 or 5 if a sensor's fault or the end of a pause has led to it.
"""

from copy import copy
from itertools import pairwise
from math import inf

from tests.unit.rules import world as w
from tests.unit.rules.cases import FAN, HEALTH, PRESSED, PULSE_S

NO, FAULT, STARTING, YES = range(4)
LEASE_S, BRIDGE_S, TAKE_BACK_S, MANUAL_LIMIT_S, LONG_PAUSE_S = 60, 2, 1, 6.5, 300
OUTPUTS = range(3)
PENDING, ARBITRATION_S = 202, 3
ACCEPTED = (200, PENDING)


class ViolationError(AssertionError):
    def __init__(self, invariant, problem):
        super().__init__(f"invariant {invariant}: {problem}")
        self.invariant = invariant


class Seen:
    """What an observer knows about one rule. `is_doubtful`: an edit may have handed it another rule's past."""

    def __init__(self, rule, *, is_doubtful=False):
        self.rule, self.is_doubtful = rule, is_doubtful
        self.known = [None] * len(rule.when)  # the last known truth of each alternative
        self.last = list(self.known)  # the same, but only since the whole condition was last true
        self.is_latched = self.acts = self.may_act = self.may_be_ended = self.was_clear = False
        self.true_since = self.began = self.step_at = None
        self.fault_at = self.latest = -inf
        self.may_begin = None  # the latest start of its limit, which does not count while its output is off


class Observer:
    def __init__(self, versions, has_pulse=False, restores=False):
        self.restores, self.pending_until = restores, [-inf] * 3
        self.asked_until, self.manual_until = [-inf] * 3, [-inf] * 3
        self.limits = [PULSE_S if has_pulse and output == FAN else inf for output in OUTPUTS]
        self.has_plain_on = [False] * 3
        self.versions, self.version = versions, 0
        self.now = self.pod_time = 0
        self.sensed, self.is_pressed = [22, 22], False
        self.has_fault = [False, False]
        self.levels, self.seen = bytes(3), []
        self.is_frozen, self.frozen_at = False, 0
        self.checks = 0
        self.off_s = [0] * 3  # for how long each output was off after the present step

    # Conditions

    def truth_of_term(self, sensor, test, limit):
        if test == PRESSED:
            return YES if self.is_pressed else NO
        value = self.sensed[sensor]
        if value == w.STARTING and not self.has_fault[sensor]:
            return STARTING
        if test == HEALTH:
            return YES if (value < 0) == limit else NO
        return FAULT if value < 0 else YES if (value < limit if test == "<" else value > limit) else NO

    def alternatives(self, condition):
        return [min([self.truth_of_term(*term) for term in terms]) for terms in condition]

    def truth(self, condition):
        return max(self.alternatives(condition)) if condition else YES

    # Rules

    def follow_hold(self, seen):
        rule, (verb, output, _, seconds) = seen.rule, seen.rule.actions[0]
        when = self.truth(rule.when)
        lasts = (YES, FAULT, STARTING, NO)[self.truth(rule.until)] if rule.until else when
        guard, was_latched = self.truth(rule.guard), seen.is_latched
        seen.true_since = (
            None if when != YES else self.pod_time if seen.true_since is None else seen.true_since
        )
        late = self.pod_time - seen.true_since - rule.lasts if when == YES else 0
        active = min(guard, lasts, YES if was_latched else NO if late < 0 else when)
        seen.is_latched = active == YES or (was_latched and NO not in (guard, lasts))
        seen.is_doubtful &= NO not in (guard, lasts)
        if active in (NO, YES):
            seen.acts = active == YES
        elif active == FAULT and rule.failsafe != "keep":
            seen.acts = (rule.failsafe == "on") == (verb == "on")
        if active in (FAULT, STARTING):
            seen.fault_at = self.pod_time
        seen.was_clear = NO in (when, guard, lasts) or (seen.was_clear and active not in (FAULT, STARTING))
        may_be_due = late < 0 and not seen.was_clear
        is_cautious = (active == STARTING or may_be_due) and verb == "block" and rule.failsafe == "off"
        seen.may_act = seen.acts or is_cautious or seen.is_doubtful
        is_resting = rule.lasts and self.pod_time - seen.fault_at <= rule.lasts + 0.5
        seen.is_sure = (seen.acts or is_cautious) and not seen.is_doubtful
        seen.is_sure &= verb == "block" or (active != STARTING and not is_resting)
        if not (seen.acts or seen.is_latched):
            seen.began = None
        elif seen.began is None:
            seen.began = self.now - (late if active == YES and self.is_in_gap else 0)
            seen.may_begin = min(self.now, seen.began + self.off_s[output])
            seen.may_be_ended = False
        if (seen.is_latched and not was_latched) or (
            seen.acts and not seen.is_latched and seen.latest < seen.began
        ):
            seen.latest = self.now - (late if active == YES and self.is_in_gap else 0)
        if verb == "on" and seconds and not seen.is_doubtful and seen.began is not None:
            left = seen.began + seconds - self.now
            may_be_left = seen.may_begin + seconds - self.now
            self.may_be_asked[output] |= seen.may_act and may_be_left + self.gap > 0
            seen.may_act &= may_be_left > 0
            seen.is_sure &= left > 0
        self.may_be_asked[output] |= verb == "on" and seen.may_act

    def sets_state(self, rule):
        return all(
            verb == "off" or (verb == "on" and not seconds and self.limits[output] == inf)
            for verb, output, _, seconds in rule.others
        )

    def follow_trigger(self, seen):
        rule, truths = seen.rule, self.alternatives(seen.rule.when)
        sets_state = self.sets_state(rule)
        became_true = [
            known for known, truth in zip(seen.known, truths, strict=True) if truth == YES and known != YES
        ]
        seen.known = [
            truth if truth in (NO, YES) else known for known, truth in zip(seen.known, truths, strict=True)
        ]
        is_sure = any(truth == YES and was == NO for truth, was in zip(truths, seen.last, strict=True))
        is_sure &= NO in became_true and YES not in seen.last
        seen.last = [
            was if YES not in seen.last and truth not in (NO, YES) else truth
            for truth, was in zip(truths, seen.last, strict=True)
        ]
        if (NO in became_true or (became_true and sets_state)) and self.truth(rule.guard) == YES:
            self.fire(seen, is_sure)
        if seen.step_at and seen.step_at[0] <= self.pod_time:
            self.ask(seen.rule.actions[1], self.now - (self.pod_time - seen.step_at[-1]))
            seen.step_at = seen.step_at[1:]

    def faults_in(self, *conditions):
        terms = [term for condition in conditions for terms in condition for term in terms]
        return {term[0] for term in terms if self.truth_of_term(*term) == FAULT}

    def lacks_its_off(self, rule):
        """Whether dead sensors stop each "off" of a plain "on", or one "off" and that "on" read the same one."""
        verb, output, _, seconds = rule.actions[0]
        ends = (("off", output), ("toggle", output))
        offs = [
            self.faults_in(s.rule.when, s.rule.guard) for s in self.seen if s.rule.actions[-1][:2] in ends
        ]
        is_plain = verb == "on" and not seconds and not rule.actions[1:] and self.limits[output] == inf
        return is_plain and any(offs) and (all(offs) or any(off & self.faults_in(rule.when) for off in offs))

    def fire(self, seen, is_sure):
        actions = seen.rule.actions
        verb, output, brightness, seconds = actions[0]
        is_sure &= self.now - self.manual_at[output] > seen.rule.override
        if verb == "wait":
            seen.step_at = [*([] if is_sure else seen.step_at or []), self.pod_time + seconds]
        elif verb == "on":
            self.ask((verb, output, brightness, actions[1][3] if actions[1:] else seconds), self.now)
            self.must_be_on[output] = is_sure and not self.lacks_its_off(seen.rule)
        if verb in ("off", "toggle") or actions[1:]:
            self.must_be_on[output] &= verb == "on" and not seen.step_at
        if verb == "toggle":
            self.ask((verb, output, 0, 0), self.now)
        if verb == "off" and is_sure:
            self.asked_until[output] = self.manual_until[output] = -inf

    def ask(self, action, at):
        verb, output, _, seconds = action
        if self.limits[output] < inf:
            seconds = self.limits[output]
        self.has_plain_on[output] |= verb == "on" and not seconds
        self.asked_until[output] = max(self.asked_until[output], at + seconds if seconds else inf)
        self.timed_until[output] = max(self.timed_until[output], at + seconds)
        self.may_be_asked[output] = True
        self.asked_at[output] = self.now

    def evaluate(self):
        for seen in [] if self.is_frozen else self.seen:
            (self.follow_hold if seen.rule.holds else self.follow_trigger)(seen)

    # Steps

    def load(self, version):
        """Unchanged rules keep their past. One that has only new conditions may keep part of it."""
        left, found = list(self.seen), {}
        rules = self.versions[version][0]
        for at, rule in enumerate(rules):
            if same := [seen for seen in left if seen.rule == rule]:
                found[at] = same[0]
                left.remove(same[0])
        for at, rule in enumerate(rules):
            if at not in found:
                alike = [seen for seen in self.seen if seen.rule.actions == rule.actions]
                found[at] = Seen(rule, is_doubtful=bool(alike))
                found[at].step_at = sorted(at for seen in alike for at in seen.step_at or [])
        self.seen, self.version = [found[at] for at in range(len(rules))], version

    def stop(self):
        for seen in self.seen:
            verb, output, _, seconds = seen.rule.actions[0]
            if seen.rule.holds and seen.may_act:
                ends = self.leased_until if verb == "on" else self.blocked_until
                began = self.now if seen.is_doubtful or not seconds else seen.may_begin
                ends[output] = max(ends[output], began + (seconds + BRIDGE_S if seconds else LEASE_S))
        for output in OUTPUTS:
            if self.asked_until[output] > self.now:
                self.leased_until[output] = max(
                    self.leased_until[output], self.timed_until[output] + BRIDGE_S
                )

    def resume(self, paused_s):
        self.is_frozen = False
        for seen in self.seen:
            seen.known = [None] * len(seen.known)
            seen.step_at = None if paused_s > LONG_PAUSE_S + 1 else seen.step_at
            seen.may_be_ended |= bool(seen.rule.actions[0][3])

    def take_command(self, output, value):
        """For a client's command that the driver has accepted."""
        until = -inf if not value else inf if value == 1 else self.now + MANUAL_LIMIT_S
        self.manual_until[output] = min(until, self.now + self.limits[output])
        self.manual_at[output] = self.now
        self.may_be_asked[output] |= bool(value)
        if not value:
            self.asked_until[output] = self.leased_until[output] = -inf
        for seen in self.seen:
            if seen.rule.actions[0][1] == output:
                seen.may_be_ended |= bool(seen.rule.actions[0][3])

    def lose_output(self, output):
        may_return = self.restores and inf in (self.asked_until[output], self.manual_until[output])
        unended = [seen for seen in self.seen if not seen.may_be_ended]
        self.take_command(output, 0)
        for seen in unended:
            seen.may_be_ended = False
        self.manual_until[output] = inf if may_return else -inf
        for seen in self.seen:
            if seen.rule.actions[0][1] == output and not seen.rule.holds:
                seen.known = [known if known == NO else None for known in seen.known]

    def perform(self, operation, target, value):
        if operation in (w.FAILOVER, w.RESTART):  # the new pod takes a toggle's "on" for a plain one
            self.has_plain_on = [self.has_plain_on[each] or self.asked_until[each] == inf for each in OUTPUTS]
        if operation == w.SENSE:
            self.sensed[target - 3] = value
            self.has_fault[target - 3] = value == w.FAULTY or (value < 0 and self.has_fault[target - 3])
        elif operation == w.PRESS:
            self.is_pressed = True
            self.evaluate()
            # A block that lasts only for the press still refuses its "on".
            self.must_be_on = [self.must_be_on[each] and not self.may_be_blocked(each) for each in OUTPUTS]
            self.is_pressed = False
        elif operation == w.DRIVER:
            self.lose_output(target)
        elif operation == w.EDIT:
            self.load(value)
        elif operation == w.FREEZE:
            self.stop()
            self.is_frozen, self.frozen_at = True, self.now
        elif operation == w.THAW:
            self.resume(self.now - self.frozen_at)
        elif operation in (w.CHECKPOINT, w.MIGRATE):
            self.checkpoint = [*map(copy, self.seen)], self.now, self.pod_time, [*self.asked_until]
        elif operation == w.FAILOVER:
            seen, at, self.pod_time, asked_until = self.checkpoint
            self.seen, self.asked_until = [*map(copy, seen)], [*map(max, asked_until, self.asked_until)]
            self.delay_limits([self.now - at] * 3)
            self.resume(self.now - at)
            self.load(self.version)
        elif operation in (w.RESTART, w.POWER_CUT):
            self.start(value, is_power_cut=operation == w.POWER_CUT)

    def start(self, sensors, *, is_power_cut):
        if is_power_cut:
            lasts = [inf in pair for pair in zip(self.asked_until, self.manual_until, strict=True)]
            self.has_plain_on = [False] * 3
            self.sensed = [sensors, sensors] if sensors else self.sensed
            self.has_fault = [value == w.FAULTY for value in self.sensed]
            self.asked_until, self.timed_until, self.leased_until, self.blocked_until = (
                [-inf] * 3 for _ in range(4)
            )
            self.manual_until, self.manual_at, self.asked_at = ([-inf] * 3 for _ in range(3))
            self.manual_until = [inf if self.restores and each else -inf for each in lasts]
        self.seen, self.is_frozen = [], False
        self.load(self.version)

    # Checks

    def check(self, output, levels, cause):
        level, name = levels[output], w.OUTPUTS[output]
        holds = (
            []
            if self.is_frozen
            else [s for s in self.seen if s.rule.holds and s.rule.actions[0][1] == output]
        )
        blocks = [seen for seen in holds if seen.rule.actions[0][0] == "block" and seen.may_act]
        holds = [seen for seen in holds if seen.rule.actions[0][0] == "on" and seen.may_act]
        has_rival = self.versions[self.version][1] and output < 2 and levels[1 - output] > 0
        if level and any(seen.is_sure for seen in blocks):
            raise ViolationError(cause or 1, f"{name} is on although it is blocked")
        if any(seen.is_sure for seen in blocks) and not self.has_plain_on[output]:
            self.asked_until[output] = -inf
        if level and has_rival and not self.is_frozen:
            raise ViolationError(1, "both members of the interlock are on")
        if level and not holds and not self.is_asked(output):
            invariant = 2 if self.levels[output] else 1
            raise ViolationError(cause or invariant, f"{name} is on although nobody asks for that")
        if not level and not self.may_be_blocked(output) and self.now > self.pending_until[output]:
            self.manual_until[output] = -inf
        has_rival |= (
            self.versions[self.version][1]
            and output < 2
            and self.now <= self.manual_at[1 - output] + TAKE_BACK_S
        )
        if has_rival or self.may_be_blocked(output):
            return
        if self.must_be_on[output] and not level and not self.versions[self.version][1]:
            raise ViolationError(4, f"{name} is off although a rule has just turned it on")
        for seen in holds:
            is_outranked = self.now - self.manual_at[output] <= max(seen.rule.override, TAKE_BACK_S)
            if not seen.is_sure or seen.may_be_ended or is_outranked:
                continue
            self.checks += 1
            self.manual_until[output] = -inf
            if not level:
                raise ViolationError(cause or 3, f"{name} is off although a rule holds it")
            later = [s for s in holds if s.latest >= seen.latest or s.rule.actions[0][3] or s.is_doubtful]
            is_timed = self.now <= self.timed_until[output]
            if not is_timed and level not in [each.rule.actions[0][2] or level for each in later]:
                raise ViolationError(3, f"{name} has the brightness {level}, which is not that of its hold")

    def is_asked(self, output):
        return self.now <= max(self.asked_until[output], self.manual_until[output], self.leased_until[output])

    def blocks_of(self, output):
        return [seen for seen in self.seen if seen.rule.actions[0][:2] == ("block", output)]

    def may_be_blocked(self, output):
        is_active = any(self.is_frozen or seen.may_act for seen in self.blocks_of(output))
        return is_active or self.now <= self.blocked_until[output] + 5

    def is_surely_blocked(self, output):
        return not self.is_frozen and any(seen.may_act and seen.is_sure for seen in self.blocks_of(output))

    def begin_step(self, step, records):
        """Follows the instant of a step. `records` are those of that instant."""
        self.perform(*step[:3])
        if step.operation != w.COMMAND:
            self.evaluate()
        for record in records:
            if record.status in ACCEPTED:
                self.take_command(record.output, record.value)
            if record.status == PENDING:
                self.pending_until[record.output] = self.now + ARBITRATION_S
                self.manual_until[record.output] += ARBITRATION_S * self.is_frozen
        if step.rival:  # it may have come before or after a rule's command
            self.must_be_on = [False] * 3
        self.evaluate()

    def delay_limits(self, off_s):
        for seen in self.seen:
            if seen.may_begin is not None:
                seen.may_begin += off_s[seen.rule.actions[0][1]]

    def seconds_off(self, output, step, records):
        changes = [
            (each.at_ms / 1000, each.value) for each in records if each.output == output and not each.status
        ]
        levels = [(self.now, self.levels[output]), *changes, (self.now + step.seconds, 0)]
        return sum(end - start for (start, level), (end, _) in pairwise(levels) if not level)

    def end_step(self, step, records):
        """Follows the time after a step."""
        self.off_s = [self.seconds_off(output, step, records) for output in OUTPUTS]
        self.delay_limits(self.off_s)
        self.now += step.seconds
        self.pod_time += 0 if self.is_frozen else step.seconds
        self.evaluate()

    def watch(self, steps, samples, records):
        """Raises ViolationError."""
        by_step = [[] for _ in steps]
        for record in records:
            by_step[record.step].append(record)
        for self.at, (step, (after, at_end, rose, _), own) in enumerate(
            zip(steps, samples, by_step, strict=True)
        ):
            self.may_be_asked, self.must_be_on, self.is_in_gap, self.gap = [False] * 3, [False] * 3, False, 0
            had_fault = min(self.sensed) < 0
            at_once = [record for record in own if record.at_ms == 1000 * self.now]
            self.begin_step(step, at_once)
            is_resumed = step.operation in (w.THAW, w.FAILOVER)
            cause = 5 if is_resumed else 4 if had_fault or min(self.sensed) < 0 else 0
            may_rise = [self.is_asked(each) for each in OUTPUTS]
            outputs = [each for each in OUTPUTS if (step.operation, step.target) != (w.REMOVE, each)]
            for output in outputs:
                self.check(output, after, cause)
            self.levels, self.must_be_on, self.is_in_gap, self.gap = after, [False] * 3, True, step.seconds
            self.end_step(step, own[len(at_once) :])
            for output in outputs:
                self.check(output, at_end, cause)
                if rose >> output & 1 and not (may_rise[output] or self.may_be_asked[output]):
                    raise ViolationError(
                        cause or 1, f"{w.OUTPUTS[output]} has pulsed although nobody asked for that"
                    )
            self.levels = at_end
