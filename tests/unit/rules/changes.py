"""The promises that are checked at each recorded change of a pin, and at each response to a client.

8. A guard fails closed. Its output does not turn on during a block, nor without a verdict, and it is off a minute
   after the rules have stopped.
9. Two members of an interlock are never on together, also while the rules are paused.
10. An "off" that is acknowledged is obeyed. Only a new cause turns the output on again, and no sequence that ran.
11. An "on" that a block has refused never runs later, unless a state still wants it.
12. What must run does: an "on" returns after a block, and a state rule or `restore` gets it after a power cut.
13. `max-on-s` limits every command, and a Device that is being deleted leaves its output off.
"""

from math import inf

from tests.unit.rules import world as w
from tests.unit.rules.cases import FAN, PULSE_S
from tests.unit.rules.invariants import ACCEPTED, LEASE_S, OUTPUTS, YES, Observer, ViolationError

# After these, the rules may have lost or repeated a command.
_DISRUPTIONS = (w.EDIT, w.FREEZE, w.FAILOVER, w.RESTART, w.POWER_CUT, w.REMOVE)


class Auditor(Observer):
    """`seen_cases` counts the situations that were checked, so that the generator cannot lose one unnoticed."""

    def __init__(self, versions, seen_cases, **options):
        super().__init__(versions, **options)
        self.seen_cases = seen_cases
        self.pins, self.on_since = [0] * 3, [0] * 3
        self.lacks_verdict, self.is_removed = [False] * 3, [False] * 3
        # Who certainly wants an output on: a client, or a rule that waits for the end of a block.
        self.stands, self.waits = [False] * 3, [None] * 3
        # The state rules that have asked for "on" during a block, while nothing else may have.
        self.refused = [None] * 3
        self.fired = []

    def rules_for(self, output):
        return [seen for seen in self.seen if seen.rule.actions[-1][1] == output]

    @property
    def has_interlock(self):
        return self.versions[self.version][1]

    def is_contested(self, output):
        """Whether a rule may turn it off without a block."""
        verbs = [(seen.rule.holds, *seen.rule.actions[-1][::3]) for seen in self.rules_for(output)]
        is_calm = all(
            verb == "block" or (not holds, verb, seconds) == (True, "on", 0) for holds, verb, seconds in verbs
        )
        has_wait = any(seen.rule.actions[1:] for seen in self.rules_for(output))
        return not is_calm or has_wait or self.limits[output] < inf or (self.has_interlock and output <= FAN)

    def is_true(self, seen):
        return self.truth(seen.rule.when) == self.truth(seen.rule.guard) == YES

    def evaluate(self):
        super().evaluate()
        self.stays_blocked = [self.stays_blocked[each] and self.is_surely_blocked(each) for each in OUTPUTS]

    def fire(self, seen, is_sure):
        verb, output, _, seconds = seen.rule.actions[0]
        is_plain = verb == "on" and not seconds and not seen.rule.actions[1:]
        if is_plain and is_sure and self.sets_state(seen.rule) and not seen.rule.override:
            self.fired.append(seen)
        if verb == "off" and is_sure and not seen.rule.override:
            self.stop_sequences(output, seen)
        if (verb != "off" and seen.rule.actions[-1][0] == "on") or verb == "toggle" or seen.rule.actions[1:]:
            self.note_ask(seen, seen.rule.actions[-1][1], is_plain)
        super().fire(seen, is_sure)

    def note_ask(self, seen, output, is_plain):
        is_refused = is_plain and self.was_blocked[output] and self.is_surely_blocked(output)
        if is_refused and self.refused[output] is None and not self.is_asked(output):
            self.refused[output] = []
        if not is_refused:
            self.refused[output] = None
        elif self.refused[output] is not None:
            self.refused[output].append(seen)

    def stop_sequences(self, output, stopper=None):
        for seen in self.rules_for(output):
            # One that starts at this instant may come later in the file.
            if seen.step_at and seen.step_at[-1] < self.pod_time + seen.rule.actions[0][3]:
                is_own = stopper and stopper.rule.others == seen.rule.others
                self.seen_cases["stopped sequences"] += not is_own
                seen.step_at = seen.step_at if is_own else None

    def take_command(self, output, value):
        super().take_command(output, value)
        self.stands[output], self.waits[output], self.refused[output] = value == 1, None, None

    def lose_output(self, output):
        stands = self.stands[output]
        super().lose_output(output)
        self.stands[output] = stands and self.restores
        self.lacks_verdict[output] = self.is_frozen

    def begin_step(self, step, records):
        self.was_blocked = [self.is_surely_blocked(each) for each in OUTPUTS]
        self.fired, self.stays_blocked = [], [True] * 3
        if step.operation in _DISRUPTIONS:
            self.waits, self.refused = [None] * 3, [None] * 3
        if step.operation == w.FAILOVER or (step.operation == w.POWER_CUT and not self.restores):
            self.stands = [False] * 3
        super().begin_step(step, records)
        self.lacks_verdict = [lacks and self.is_frozen for lacks in self.lacks_verdict]
        if step.operation == w.POWER_CUT:
            self.fired = [
                seen
                for seen in self.seen
                if not seen.rule.holds
                and self.sets_state(seen.rule)
                and self.is_true(seen)
                and not seen.rule.override
            ]
        commanded = {record.output for record in records if record.status}
        for seen in self.fired:
            verb, output, *_ = seen.rule.actions[0]
            if verb == "on" and output not in commanded and self.is_true(seen):
                self.waits[output] = seen
        if step.operation == w.REMOVE:
            self.is_removed[step.target] = True
        self.turned_off = [False] * 3
        for record in records:
            if record.status:
                self.follow_command(step, record)
            else:
                self.follow_change(step, record, self.stays_blocked[record.output])
        self.check_levels()

    def end_step(self, step, records):
        self.was_blocked = [self.is_surely_blocked(each) for each in OUTPUTS]
        super().end_step(step, records)
        for record in records:
            output = record.output
            self.follow_change(step, record, self.was_blocked[output] and self.is_surely_blocked(output))
        self.check_levels()

    def follow_command(self, step, record):
        output, is_accepted = record.output, record.status in ACCEPTED
        if record.value and is_accepted and self.was_blocked[output] and self.is_surely_blocked(output):
            raise ViolationError(8, f"{w.OUTPUTS[output]} has accepted a command although it is blocked")
        self.seen_cases["refused offs"] += not record.value and not is_accepted
        if not record.value and not is_accepted and not self.pins[output]:
            raise ViolationError(10, f"{w.OUTPUTS[output]} has refused to stay off")
        if is_accepted:
            self.turned_off[output] = not record.value and ("on" if self.pins[output] else "off")
        if is_accepted and not record.value:
            self.stop_sequences(output)

    def follow_change(self, step, record, is_blocked):
        output, name = record.output, w.OUTPUTS[record.output]
        rises = record.value and not self.pins[output]
        if (
            not record.value
            and self.limits[output] < inf
            and record.at_ms - self.on_since[output] > 3000 * PULSE_S
        ):
            raise ViolationError(13, f"{name} has exceeded its max-on-s")
        self.pins[output] = record.value
        if not rises:
            return
        self.on_since[output] = record.at_ms
        # A second client may just have been faster than a block that begins.
        is_race = step.rival[:1] == (output,) and not self.was_blocked[output]
        if (is_blocked and not is_race) or (self.lacks_verdict[output] and self.blocks_of(output)):
            raise ViolationError(8, f"{name} has turned on despite its guard")
        if self.has_interlock and output <= FAN:
            self.seen_cases["interlocks"] += 1
            if self.pins[FAN - output]:
                raise ViolationError(9, f"{name} has turned on beside the other member")
        if self.turned_off[output] and not self.has_new_cause(step, record):
            raise ViolationError(10, f'{name} has turned on again after an "off"')
        if (
            self.refused[output]
            and not any(map(self.is_true, self.refused[output]))
            and not self.may_hold(output)
        ):
            raise ViolationError(11, f'{name} has turned on for an "on" that a block had refused')
        if self.is_removed[output]:
            raise ViolationError(13, f"{name} has turned on while its Device is being deleted")
        self.refused[output] = None

    def may_hold(self, output):
        return any(seen.rule.holds and seen.rule.actions[0][0] == "on" for seen in self.rules_for(output))

    def has_new_cause(self, step, record):
        is_alone = step.operation == w.COMMAND and not step.rival and self.turned_off[record.output] == "on"
        elapsed_s = record.at_ms / 1000 - self.manual_at[record.output]
        for seen in self.rules_for(record.output):
            rule, verb = seen.rule, seen.rule.actions[0][0]
            if rule.holds and verb == "on" and (not is_alone or rule.lasts or 0 < rule.override <= elapsed_s):
                return True
            if verb in ("toggle", "wait") and step.operation != w.COMMAND:
                return True
        return False

    def check_levels(self):
        for output in OUTPUTS:
            name, level, seen = w.OUTPUTS[output], self.pins[output], self.waits[output]
            has_lapsed = self.is_frozen and self.now - self.frozen_at > LEASE_S
            if self.blocks_of(output) and (has_lapsed or self.lacks_verdict[output]):
                self.seen_cases["missing verdicts"] += 1
                if level:
                    raise ViolationError(8, f"{name} is on without a verdict")
            if level and self.turned_off[output] and self.on_since[output] < 1000 * self.manual_at[output]:
                raise ViolationError(10, f'{name} has ignored an "off"')
            if level and self.is_removed[output]:
                raise ViolationError(13, f"{name} is on while its Device is being deleted")
            if self.is_contested(output) or self.is_removed[output]:
                self.stands[output], self.waits[output] = False, None
            elif seen and not self.is_true(seen):
                self.waits[output] = None
            elif (self.stands[output] or seen) and not self.may_be_blocked(output):
                self.seen_cases["returns"] += self.was_blocked[output]
                if not level:
                    raise ViolationError(12, f'{name} is off although nothing has ended its "on"')
            self.seen_cases["refused ons"] += bool(self.refused[output]) and not self.may_be_blocked(output)
