"""What the manual allows and requires of each output, given the acknowledged events. It knows no implementation.

Where the manual leaves the result open, or the order of two events is unknown, a belief is MAYBE.
"""

from collections import Counter
from copy import deepcopy
from dataclasses import dataclass, field
from enum import IntEnum

from tests.e2e.chaos.scenarios.project import LONG_S, OFF, ZONE_S, Command

PERSON = "a person"


class Belief(IntEnum):
    NO = 0
    MAYBE = 1
    YES = 2


NO, MAYBE, YES = Belief


@dataclass
class Reasons:
    """Why one output may be on.

    - `plain`: an "on" without a limit. It returns after a block.
    - `timed`: who may have a long timed command, a toggle or a fade running. These never return.
    - `holds`: the active holds.
    - `wanted`: the state rules whose "on" waits for the end of a block.
    - `manual`: a person's command outranks the holds that have an override.
    - `why_off`: the invariant that an "on" without a reason would break, and the last cause of "off".
    """

    plain: Belief = NO
    timed: set = field(default_factory=set)
    holds: dict = field(default_factory=dict)
    wanted: dict = field(default_factory=dict)
    manual: Belief = NO
    why_off: tuple[int, str] = (5, "nothing has turned it on")

    def join(self, other):
        self.plain, self.manual = _either(self.plain, other.plain), _either(self.manual, other.manual)
        self.timed |= other.timed
        self.holds, self.wanted = _joined(self.holds, other.holds), _joined(self.wanted, other.wanted)


class Oracle:
    """The public methods from "commands" on are the events.

    For the present step, `may_rise` has the outputs that can turn on any number of times, `single_rises` counts the
    other rises, and `must_rise` has the outputs that must be on at some moment.
    """

    def __init__(self, project):
        self.project = project
        self.reasons = {output: Reasons() for output in project.outputs}
        self.flags = {flag.name: False for flag in project.flags}  # as the rules know them
        self.rules = list(project.rules)
        self.is_paused = False
        self.without_verdict, self.restarted_in_pause = set(), set()
        self.second_zone = NO  # whether the running sequence will still command its second output
        self.begin_step(set())

    # --- conclusions ---

    def blocked(self, output):
        blocks = self.project.blocks_of(output) if self.rules else []
        if not blocks:
            return NO
        if output in self.without_verdict or any(self.flags[rule.source] for rule in blocks):
            return YES
        return MAYBE if self.is_paused else NO

    def may_be_on(self, output):
        has_timed = self.blocked(output) != YES and bool(self.reasons[output].timed)
        return has_timed or self._has_standing_reason(output)

    def must_be_on(self, output):
        is_held = not self.is_paused and YES in self._holds(output).values()
        has_rival = self._winner != output and any(map(self.may_be_on, self._partners(output)))
        is_wanted = is_held or self.reasons[output].plain == YES
        return is_wanted and self._is_available(output) and not has_rival

    def held_against_people(self, output):
        """Whether a hold without an override keeps it on."""
        strongest = max((b for rule, b in self._holds(output).items() if not rule.has_override), default=NO)
        zones = [rule.outputs[0] for rule in self.rules if rule.kind.startswith("zones") and self.second_zone]
        has_rival = any(self.may_be_on(each) or each in zones for each in self._partners(output))
        is_certain = not self.is_paused and not has_rival
        return strongest if is_certain and self._is_available(output) else min(strongest, MAYBE)

    def may_refuse_on(self, output):
        return not self._is_available(output) or self.held_against_people(output) != NO

    def why_off(self, output):
        """The invariant that it breaks by being on, and the explanation."""
        if self.blocked(output) == YES:
            is_bare = any(len(rule.outputs) > 1 for rule in self.project.blocks_of(output))
            if output in self.without_verdict:
                return 2, "the verdict of its rules is missing"
            return 6 if is_bare else 2, "it is blocked"
        if self.project.has_only_held_off(output) and self.reasons[output].why_off[0] == 5:
            return 1, 'its rules only say "off"'
        return self.reasons[output].why_off

    def _partners(self, output):
        return self.project.partners_of(output) if self.rules else []

    def _is_available(self, output):
        lacks_arbiter = self.is_paused and self.project.needs_arbiter(output)
        return self.blocked(output) == NO and not lacks_arbiter

    def _holds(self, output):
        """Each active hold, with the belief that it decides the output."""
        reasons = self.reasons[output]
        not_overridden = Belief(YES - reasons.manual)
        return {r: min(b, not_overridden) if r.has_override else b for r, b in reasons.holds.items()}

    def _has_standing_reason(self, output):
        beliefs = [self.reasons[output].plain, *self._holds(output).values()]
        return self.blocked(output) != YES and any(beliefs)

    # --- steps ---

    def begin_step(self, lit):
        """`lit` has the outputs that are on. Another one that has a reason may still turn on."""
        self.lit, self._winner = lit, None
        self.may_rise, self.must_rise = set(), set()
        self.single_rises = Counter(each for each in self.reasons if each not in lit and self.may_be_on(each))

    def play(self, *orders):
        """Each order is a list of events, which are functions of the oracle. Any one of them may have happened."""
        copies = [deepcopy(self) for _ in orders[1:]]
        for oracle, events in zip([self, *copies], orders, strict=True):
            for event in events:
                event(oracle)
                oracle._conclude()
        for other in copies:
            self._join(other)
        self._conclude()

    def perhaps(self, event):
        self.play([event], [])

    def _conclude(self):
        for output, reasons in self.reasons.items():
            has_rival = self._winner != output and any(map(self._has_standing_reason, self._partners(output)))
            if has_rival or any(reasons.holds.values()):
                reasons.plain = min(reasons.plain, MAYBE)
            if self._has_standing_reason(output):
                self.may_rise.add(output)

    def _join(self, other):
        for output, reasons in self.reasons.items():
            reasons.join(other.reasons[output])
        self.second_zone = _either(self.second_zone, other.second_zone)
        self._winner = self._winner if self._winner == other._winner else None
        self.may_rise |= other.may_rise
        self.single_rises |= other.single_rises
        self.must_rise &= other.must_rise

    # --- commands ---

    def command(self, output, command, by=PERSON):
        """A person's command that was acknowledged, or one that a rule has given."""
        if command.verb == "off":
            self._turn_off(output, command, by)
        elif command.verb == "on":
            self._turn_on(output, command, by)
        else:
            self._toggle(output, command, by)

    def _toggle(self, output, command, by):
        reasons = self.reasons[output]
        on, off = [lambda o: o._turn_on(output, command, by)], [lambda o: o._turn_off(output, OFF, by)]
        is_fading = any(owner.endswith("fade") for owner in reasons.timed)
        if not self.may_be_on(output):
            self.play(on)
        elif output in self.lit and not is_fading and not reasons.holds:
            self.play(off)
        else:
            self.play(on, off, [])

    def _turn_off(self, output, command, by):
        reasons = self.reasons[output]
        is_fading = command.over_s == LONG_S and self.may_be_on(output)
        reasons.plain, reasons.timed, reasons.wanted = NO, {"fade"} if is_fading else set(), {}
        reasons.why_off = 4, f'"off" from {by} was acknowledged'
        self._note_commander(output, by, is_lasting=True)
        for rule, belief in reasons.holds.items():
            if (
                by == PERSON and not rule.has_override
            ):  # its driver would have refused, if it had known of this hold
                reasons.holds[rule] = min(belief, MAYBE)
        if any(rule.kind.startswith("zones") and rule.outputs[1] == output for rule in self.rules):
            self.second_zone = NO

    def _turn_on(self, output, command, by):
        reasons = self.reasons[output]
        if self.blocked(output) == YES:
            self.refuse_on(output)
            return
        is_certain = by == PERSON or self._is_available(output)
        is_short = output.is_limited or 0 < command.for_s < LONG_S
        is_plain = not (is_short or command.for_s or command.verb == "toggle")
        if by == PERSON and self.held_against_people(output) == NO:
            reasons.timed = set()
        self._note_commander(output, by, is_lasting=not is_short)
        if is_plain:
            reasons.plain = YES if is_certain and not reasons.timed else MAYBE
        else:
            reasons.plain = min(reasons.plain, MAYBE)
            reasons.timed |= set() if is_short else {"toggle" if command.verb == "toggle" else by}
            self.single_rises[output] += 1
        reasons.why_off = (6, "max-on-s limits it") if output.is_limited else (5, "its command has ended")
        if is_certain:
            self.must_rise.add(output)
        self._win(output, is_certain=is_certain)

    def refuse_on(self, output):
        """If it has waited for an interlock in vain, it has replaced the earlier commands, also of other members."""
        reasons = self.reasons[output]
        if self.blocked(output) != YES:
            self._win(output, is_certain=False)
        if self.blocked(output) != YES and self.project.needs_arbiter(output):
            reasons.plain, reasons.manual = min(reasons.plain, MAYBE), min(reasons.manual, MAYBE)
        if not self.may_be_on(output):
            reasons.why_off = 5, 'its last "on" was refused'

    def _note_commander(self, output, by, *, is_lasting):
        reasons = self.reasons[output]
        if by != PERSON:
            reasons.manual = min(reasons.manual, MAYBE)
        else:
            reasons.manual = YES if is_lasting and self.held_against_people(output) == NO else MAYBE

    def _win(self, output, *, is_certain):
        """The later command wins an interlock. A hold that has lost resumes, and a command does not."""
        if not self._partners(output):
            return
        self._winner = output if is_certain else None
        for partner in self._partners(output):
            reasons = self.reasons[partner]
            reasons.manual = min(reasons.manual, MAYBE)
            if is_certain and self.blocked(partner) == NO:
                reasons.why_off = (
                    (3, "it has lost its interlock") if self.may_be_on(partner) else reasons.why_off
                )
                reasons.plain, reasons.timed = NO, set()
            else:
                reasons.plain = min(reasons.plain, MAYBE)

    # --- inputs ---

    def see_flag(self, flag, value, *, is_prompt=True):
        """The rules read a new value. After a pause or a start, a state rule need not fire for it."""
        if self.flags[flag] == value:
            return
        self.flags[flag], self._winner = value, None
        for rule in [rule for rule in self.rules if rule.source == flag]:
            if rule.is_block:
                for output in rule.outputs:
                    (self._begin_block if value else self._end_block)(output)
            elif rule.kind == "hold":
                (self._begin_hold if value else self._end_hold)(rule)
            elif not value:
                self.reasons[rule.outputs[0]].wanted.pop(rule, None)
            elif is_prompt:
                self._fire_state(rule)
            else:
                self.perhaps(lambda oracle, rule=rule: oracle._fire_state(rule))

    def click(self):
        for rule in self.rules:
            if rule.kind in ("press", "release"):
                self.command(rule.outputs[0], rule.command, rule.name)

    def _fire_state(self, rule):
        (output,) = rule.outputs
        self.command(output, rule.command, rule.name)
        if rule.command != OFF and self.blocked(output) == YES:
            self.reasons[output].wanted[rule] = MAYBE if output.is_limited else YES

    def _begin_hold(self, rule):
        (output,) = rule.outputs
        reasons = self.reasons[output]
        reasons.holds[rule] = MAYBE if output.is_limited else YES
        if not rule.has_override:
            reasons.manual = min(reasons.manual, MAYBE)
        if (belief := self._holds(output)[rule]) and self.blocked(output) != YES:
            self._win(output, is_certain=belief == YES and self._is_available(output))

    def _end_hold(self, rule):
        """After a manual "on", the output is off when a hold ends."""
        reasons = self.reasons[rule.outputs[0]]
        reasons.plain = min(reasons.plain, MAYBE)
        if reasons.holds.pop(rule):
            reasons.why_off = 5, f"the hold {rule.name} has ended"

    def _begin_block(self, output):
        reasons = self.reasons[output]
        reasons.manual = min(reasons.manual, MAYBE)
        if reasons.timed:
            reasons.timed, reasons.why_off = set(), (5, "a block has ended its command")

    def _end_block(self, output):
        if self.blocked(output) == YES:
            return
        wanted, self.reasons[output].wanted = self.reasons[output].wanted, {}
        for rule, belief in wanted.items():
            fire = [lambda oracle, rule=rule: oracle._fire_state(rule)]
            is_sure = belief == YES and not self._partners(output)
            self.play(*[fire] if is_sure else [fire, []])

    # --- sequences ---

    def start(self, rule):
        """A second start stops the first, and does not make the first output blink."""
        first = rule.outputs[0]
        is_lit_by_it = self.second_zone == YES
        self.stop(rule)
        self.reasons[first].plain = min(self.reasons[first].plain, MAYBE)
        if rule.kind == "dusk":
            self._turn_on(first, Command("on", for_s=LONG_S), f"{rule.name} fade")
            return
        if not is_lit_by_it:
            self._turn_on(first, Command("on", for_s=ZONE_S), rule.name)
        self.second_zone = YES

    def stop(self, rule):
        self.second_zone = NO
        for output in rule.outputs:
            reasons = self.reasons[output]
            if ended := reasons.timed & {rule.name, f"{rule.name} fade"}:
                reasons.timed, reasons.why_off = reasons.timed - ended, (4, "its sequence was stopped")

    def end_wait(self, rule):
        """The time for the second output has come."""
        event = [lambda oracle: oracle._turn_on(rule.outputs[1], rule.command, rule.name)]
        belief, self.second_zone = self.second_zone, NO
        if belief and rule.kind == "zones-with-off":  # its "off" is then the last plain command
            first = self.reasons[rule.outputs[0]]
            first.plain = min(first.plain, MAYBE)
        self.play(*{NO: [[]], MAYBE: [event, []], YES: [event]}[belief])

    def excuse(self, *outputs):
        """Another event may have overtaken their "on"."""
        self.must_rise -= set(outputs)

    # --- pauses, restarts and deletions ---

    def deploy(self, flags):
        """The drivers start first, so an `initial` that no rule can block may act before the rules do."""
        for output in self.reasons:
            self._start_with(output, YES if output.initial else NO)
        self.without_verdict = set(self.reasons)
        self._contest_interlocks(self.reasons)
        self._conclude()
        self.apply_rules(flags)

    def apply_rules(self, flags):
        self._see_flags(flags)

    def _start_with(self, output, plain):
        """At a start of its driver or its rules, an idle hold turns an output off."""
        self.reasons[output].plain = min(plain, MAYBE) if self.project.rules_of(output, "hold") else plain

    def _contest_interlocks(self, outputs):
        """An "on" from a driver's start counts as a command, also if a block suspends it at once."""
        for output in outputs:
            if self.reasons[output].plain:
                self._win(output, is_certain=False)

    def pause(self):
        self.is_paused = True

    def outlast_renewals(self):
        for output in self.reasons:
            if self.project.blocks_of(output):
                self.without_verdict.add(output)
                self._begin_block(output)

    def resume(self, flags):
        self.is_paused = False
        restarted, self.restarted_in_pause = self.restarted_in_pause, set()
        self._see_flags(flags)
        self._repeat_states(restarted)

    def _see_flags(self, flags):
        """The rules read all flags before they act, so no guarded output turns on in between."""
        self.without_verdict = set(self.reasons)
        changed = [flag for flag, value in flags.items() if self.flags[flag] != value]
        for flag in changed:
            self.see_flag(flag, flags[flag], is_prompt=False)
        # Rules that fire together count in an order of their own.
        for rule in self.rules:
            if rule.kind == "state" and rule.source in changed and flags[rule.source]:
                self._repeat_states(rule.outputs)
        self.without_verdict = set()
        for output in self.reasons:
            self._end_block(output)
        self.must_rise, self._winner = set(), None

    def restart_drivers(self, outputs):
        for output in outputs:
            reasons = self.reasons[output]
            saved = MAYBE if "toggle" in reasons.timed else reasons.plain
            self._start_with(output, saved if output.restore else YES if output.initial else NO)
            reasons.timed, reasons.manual = set(), min(reasons.manual, MAYBE)
            reasons.wanted = dict.fromkeys(reasons.wanted, MAYBE)
            reasons.why_off = 5, "its driver has restarted"
        self._contest_interlocks(outputs)
        if self.is_paused:
            self.without_verdict |= set(outputs)
            self.restarted_in_pause |= set(outputs)
        else:
            self._repeat_states(outputs)

    def restart_rules(self, flags):
        self.is_paused, self.restarted_in_pause = False, set()
        self._see_flags(flags)
        for output, reasons in self.reasons.items():
            self._start_with(output, reasons.plain)
        self._repeat_states(self.reasons)

    def _repeat_states(self, outputs):
        """After a start, holds follow the readings, and a rule that only sets a state may set it again."""
        for output in outputs:
            reasons = self.reasons[output]
            reasons.holds = {rule: max(belief, MAYBE) for rule, belief in reasons.holds.items()}
            reasons.wanted = dict.fromkeys(reasons.wanted, MAYBE)
            if self.project.blocks_of(output) or self._partners(output):
                reasons.manual = min(reasons.manual, MAYBE)
            for rule in self.project.rules_of(output, "state"):
                if self.flags[rule.source] and (rule.command == OFF or not output.is_limited):
                    self.perhaps(lambda oracle, rule=rule: oracle._fire_state(rule))

    def delete_rules(self):
        self.rules = []
        for reasons in self.reasons.values():
            reasons.holds, reasons.wanted, reasons.plain = {}, {}, min(reasons.plain, MAYBE)
            reasons.why_off = 5, "its rules were deleted"

    def delete_device(self, outputs):
        for output in outputs:
            self.reasons[output] = Reasons(why_off=(6, "its Device was deleted"))
        for reasons in self.reasons.values():
            reasons.plain = min(reasons.plain, MAYBE)
            reasons.holds = {rule: min(belief, MAYBE) for rule, belief in reasons.holds.items()}


def _either(first, second):
    return first if first == second else MAYBE


def _joined(first, second):
    return {key: _either(first.get(key, NO), second.get(key, NO)) for key in first | second}
