"""Generates rules files and histories for test_invariants.py."""

from dataclasses import dataclass, replace

from tests.unit.rules import world as w
from tests.unit.rules.rig import can_act

LAMP, HEALTH, PRESSED = 2, "healthy", "pressed"
FAN, PULSE_S = 1, 0.5


@dataclass(frozen=True)
class Rule:
    """A condition has alternatives of terms (sensor, test, limit). An action is (verb, output, brightness, seconds).

    All durations end in half a second, so that they never run out at the moment of a step. `others` are actions for
    further outputs.
    """

    when: tuple
    actions: tuple
    holds: bool = False
    until: tuple = ()
    guard: tuple = ()
    lasts: float = 0
    failsafe: str = "off"
    override: float = 0
    others: tuple = ()

    def parts(self):
        """A rule for each output."""
        whole = (*self.others, *self.actions)
        return [replace(self, actions=each, others=whole) for each in (*zip(self.others), self.actions)]


def _term(dice):
    if dice.random() < 0.1:
        return dice.randrange(2), HEALTH, dice.random() < 0.7
    return dice.randrange(2), dice.choice("<>"), dice.choice([21, 23])


def _condition(dice, press_share=0.0):
    shape = dice.choice([(1,), (1,), (1,), (2,), (1, 1)])
    found = tuple(tuple(_term(dice) for _ in range(count)) for count in shape)
    if dice.random() < press_share:
        return (((0, PRESSED, 0),), *found[: dice.randrange(2)])
    return found


def _on(dice, output, seconds=0):
    return "on", output, dice.choice([10, 40, 90]) if output == LAMP else 0, seconds


def _rule(dice):
    output, seconds = dice.randrange(3), dice.choice([1.5, 4.5, 20.5, 90.5])
    extras = {"guard": _condition(dice)} if dice.random() < 0.25 else {}
    override = 0 if dice.random() < 0.7 else dice.choice([7.25, 40.25])
    if dice.random() < 0.4:
        actions = dice.choice(
            [
                (_on(dice, output),),
                (_on(dice, output),),
                (_on(dice, output, seconds),),
                (_on(dice, output, seconds),),
                (("off", output, 0, 0),),
                (("toggle", output, 0, 0),),
                (_on(dice, output), ("wait", 0, 0, seconds), ("off", output, 0, 0)),
                (("wait", 0, 0, 3.5), _on(dice, output, seconds)),
            ]
        )
        return Rule(_condition(dice, 0.6), actions, override=override, **extras)
    extras |= {"failsafe": dice.choice(["off", "off", "on", "keep"]), "lasts": dice.choice([0, 0, 0, 2.5])}
    when, sensor = _condition(dice), dice.randrange(2)
    if dice.random() < 0.3:
        when, extras["until"] = (((sensor, "<", 21),),), (((sensor, ">", 23),),)
    elif dice.random() < 0.3:
        when, extras["until"] = _condition(dice, 0.3), _condition(dice)
    if dice.random() < 0.3:
        return Rule(when, (("block", output, 0, 0),), holds=True, **extras)
    return Rule(
        when, (_on(dice, output, dice.choice([0, 0, 0, seconds])),), True, override=override, **extras
    )


def _extended(dice, rule):
    """At most one member of the interlock is turned on, as the compiler requires."""
    first = rule.actions[-1][1]
    outputs = dice.sample([each for each in range(3) if each != first], dice.choice([0, 0, 0, 1, 1, 2]))
    others = [("block" if rule.holds else "off", output, 0, 0) for output in outputs]
    if outputs and LAMP in (first, outputs[0]) and dice.random() < 0.8:
        others[0] = _on(dice, outputs[0], dice.choice([0, 4.5]))
    return replace(rule, others=tuple(others))


def _pulsed(rule):
    """For a fan whose max-on-s is PULSE_S, which cannot be held or given a longer limit."""

    def adapted(action):
        return ("block" if rule.holds else "on", FAN, 0, 0) if action[:2] == ("on", FAN) else action

    actions = tuple(map(adapted, rule.actions))
    override = 0 if actions[0][0] == "block" else rule.override
    return replace(rule, actions=actions, others=tuple(map(adapted, rule.others)), override=override)


def _written(condition):
    def term(sensor, test, limit):
        if test == PRESSED:
            return "button.pressed"
        name = w.SENSORS[sensor]
        return f"{'not ' * limit}{name}.healthy" if test == HEALTH else f"{name}.temperature_c {test} {limit}"

    return " or ".join(" and ".join(term(*each) for each in terms) for terms in condition)


def _text(rules, has_interlock, held_offs=()):
    """The blocks of the outputs in `held_offs` are written as `off`."""
    lines = [f"interlocks: {'[[relay, fan]]' if has_interlock else '[]'}", f"rules:{' []' * (not rules)}"]
    for rule in rules:
        actions = []
        for verb, output, brightness, seconds in (*rule.others, *rule.actions):
            name = w.OUTPUTS[output]
            if verb == "block":
                actions.append(f"{name} off" if output in held_offs else f"block {name}")
            elif verb == "wait":
                actions.append(f"wait {seconds}s")
            elif verb == "on":
                level = f"{brightness}%" if brightness else verb
                actions.append(f"{name} {level}{f' for {seconds}s' * bool(seconds)}")
            else:
                actions.append(f"{name} {verb} unless held")
        fields = {
            "while" if rule.holds and not rule.until else "when": _written(rule.when),
            "until": _written(rule.until),
            "if": _written(rule.guard),
            "for": rule.lasts and f"{rule.lasts}s",
            "failsafe": rule.holds and rule.failsafe,
            "override": rule.override and f"{rule.override}s",
            "then": f"[{', '.join(actions)}]",
        }
        lines.append(f"- {{{', '.join(f'{key}: {value}' for key, value in fields.items() if value)}}}")
    return "\n".join(lines)


def _able_to_act(draw):
    """Draws rules until the compiler does not refuse one for its contradictions."""
    while not can_act(_text([rule := draw()], False)):
        pass
    return rule


def versions(dice, has_pulse=False):
    """Three versions of a file, as (rules, has_interlock, text). The last one is what `rules delete` loads."""
    first = [_extended(dice, _able_to_act(lambda: _rule(dice))) for _ in range(dice.randint(2, 6))]
    second = [*first[1:], _able_to_act(lambda: _rule(dice))]
    second[0] = _able_to_act(lambda: replace(second[0], when=_condition(dice)))
    dice.shuffle(second)
    found, prefers_off = [], dice.random() < 0.3
    for rules in (first, second):
        rules = [*map(_pulsed, rules)] if has_pulse else rules
        parts = [part for rule in rules for part in rule.parts()]
        turned_on = {action[1] for part in parts for action in part.actions if action[0] == "on"}
        has_interlock = dice.random() < 0.3
        found.append((parts, has_interlock, _text(rules, has_interlock, turned_on if prefers_off else ())))
    return [*found, ([], False, _text([], False))]


_ANY_TIME = [w.SENSE] * 9 + [w.PRESS] * 4 + [w.COMMAND] * 4 + [w.DRIVER, w.POWER_CUT]
_RUNNING = [*_ANY_TIME, *[w.EDIT, w.FREEZE, w.CHECKPOINT] * 2, w.MIGRATE]
_FROZEN = [*_ANY_TIME, *[w.THAW] * 10, *[w.FAILOVER] * 8, *[w.RESTART] * 3]
_SECONDS = [1] * 10 + [2] * 6 + [3, 3, 5, 5, 8, 22]


def history(dice, length=24):
    """Steps for World.play."""
    steps, is_frozen, has_checkpoint, choose = [w.Step(w.POWER_CUT)], False, False, dice.choice
    while len(steps) < length:
        operation, target, value, seconds = choose(_FROZEN if is_frozen else _RUNNING), 0, 0, choose(_SECONDS)
        if operation == w.SENSE:
            target, value = choose([3, 4]), choose([20, 20, 22, 22, 24, 24, w.FAULTY, w.FAULTY, w.STARTING])
            value = 22 if value == w.STARTING and is_frozen else value
        elif operation in (w.COMMAND, w.DRIVER):
            target, value = choose([0, 1, 2]), choose([0, 0, 1, 1, 2])
        elif operation == w.EDIT:
            value, seconds = choose([0, 0, 1, 1, 1, 2]), choose([seconds] * 9 + [65])
        elif operation == w.FREEZE:
            seconds = choose([5, 5, 12, 30, 65, 310])
        elif operation == w.POWER_CUT:
            value = choose([0, w.STARTING])
        elif operation == w.FAILOVER and not has_checkpoint:
            continue
        has_checkpoint = (has_checkpoint or operation in (w.CHECKPOINT, w.MIGRATE)) and operation not in (
            w.POWER_CUT,
            w.RESTART,
        )
        is_frozen = operation == w.FREEZE or (
            is_frozen and operation not in (w.THAW, w.FAILOVER, w.RESTART, w.POWER_CUT)
        )
        has_rival = operation in (w.SENSE, w.PRESS, w.COMMAND) and dice.random() < 0.25
        rival = (choose([0, 1, 2]), choose([0, 0, 1, 2])) if has_rival else ()
        steps.append(w.Step(operation, target, value, seconds, rival))
        if value == w.STARTING:
            steps += [
                w.Step(w.SENSE, each, choose([20, 22, 24])) for each in ([target] if target else [3, 4])
            ]
    return [*steps, w.Step(w.REMOVE, choose([0, 1, 2]), 0, choose([1, 1, 5, 22]))]
