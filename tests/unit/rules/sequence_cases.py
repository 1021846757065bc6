"""Generates sequences with an output that follows them, and checks two more promises at the pins.

6. A stop ends a sequence and its timed commands at once. The sequence runs until its last command has ended.
7. An output that follows the zones stays on while one step ends and the next begins. It turns off at once in any
   other gap, and an interlock never overlaps.

The relay and the fan are the zones, and the lamp follows them. Heat in the air stops the sequence, and heat in the
attic blocks the fan.
"""

from dataclasses import dataclass

from tests.unit.rules import world as w
from tests.unit.rules.cases import FAN, LAMP
from tests.unit.rules.invariants import ViolationError

AIR, ATTIC, HOT, TICK_S = 3, 4, 24, 0.5
ZONES = (0, FAN)
ANY, NEITHER = "relay.on or fan.on", "not relay.on and not fan.on"
FOLLOWERS = [
    [f"while: {ANY}, then: lamp on"],
    [f"when: {ANY}, until: {NEITHER}, then: lamp on"],
    [f"when: {ANY}, then: lamp on", f"when: {NEITHER}, then: lamp off"],
    ["while: air.temperature_c > 0, then: lamp on", f"while: {NEITHER}, then: block lamp"],
    ["while: cycle.running, then: lamp on"],
    ["when: cycle.running, then: lamp on", "when: not cycle.running, then: lamp off"],
]


@dataclass(frozen=True)
class File:
    """A step is (start, zone, seconds). `texts` has the same rules in two orders."""

    steps: list
    has_interlock: bool
    follows_state: bool
    ends_with_off: bool
    texts: list


def _step(dice, zone, seconds, is_last):
    """The actions of one step, in one of the forms that mean the same."""
    name = w.OUTPUTS[zone]
    if dice.random() < 0.3:
        return [f"{name} on", f"wait {seconds}s", f"{name} off"]
    waits = [f"wait {each}s" for each in dice.choice([[seconds], [seconds], [1, seconds - 1]])]
    return [f"{name} on for {seconds}s", *([] if is_last else waits)]


def file(dice):
    steps, actions, start, count = [], [], 0, dice.randint(2, 4)
    zone = dice.choice(ZONES)
    for number in range(1, count + 1):
        seconds = dice.choice([1.5, 2, 3.5])
        pause = dice.choice([0, 0, 0, 0.5, 2]) * (number < count)
        steps.append((start, zone, seconds))
        actions += [*_step(dice, zone, seconds, number == count), *[f"wait {pause}s"] * bool(pause)]
        start += seconds + pause
        zone = dice.choice([zone, 1 - zone, 1 - zone, 1 - zone])
    follower, has_interlock = dice.choice(FOLLOWERS), dice.random() < 0.5
    rules = [
        f"name: cycle, when: button.pressed, if: not cycle.running, then: [{', '.join(actions)}]",
        "when: air.temperature_c > 23, then: stop cycle",
        "while: attic.temperature_c > 23, then: block fan",
        *follower,
    ]
    head = f"interlocks: {'[[relay, fan]]' if has_interlock else '[]'}\nrules:\n"
    texts = [head + "".join(f"- {{{rule}}}\n" for rule in dice.sample(rules, len(rules))) for _ in range(2)]
    return File(steps, has_interlock, "running" in follower[0], actions[-1].endswith("off"), texts)


def history(dice, length=16):
    """Steps for World.play."""
    steps = [(w.POWER_CUT, 0, 0, 1)]
    while len(steps) < length:
        operation = dice.choice([*[w.PRESS] * 5, *[w.SENSE] * 3, w.STOP, w.EDIT, w.MIGRATE])
        target = dice.choice([AIR, ATTIC]) * (operation == w.SENSE)
        value = dice.choice([22, 22, HOT]) if target else dice.randrange(2) * (operation == w.EDIT)
        steps.append((operation, target, value, dice.choice([1, 1, 2, 3, 5])))
    return steps


class Expected:
    """The levels that follow from the manual. `seen` counts the handovers and the stops that had an effect."""

    def __init__(self, file, seen):
        self.file, self.seen = file, seen
        self.now, self.coming, self.on_until = 0, [], [0, 0]
        self.is_hot = {AIR: False, ATTIC: False}
        self.levels, self.rose, self.fell = [False] * 3, 0, 0
        self.waits_until = 0

    @property
    def is_running(self):
        return self.now < max(self.waits_until, *self.on_until)

    def stop(self):
        self.seen["stops"] += self.is_running
        self.coming, self.on_until, self.waits_until = [], [0, 0], 0

    def settle(self):
        while self.coming and self.coming[0][0] <= self.now:
            _, zone, seconds = self.coming.pop(0)
            self.seen["handovers"] += self.now in self.on_until
            self.on_until[zone] = self.now + seconds
        if self.is_hot[ATTIC]:
            self.on_until[FAN] = 0
        levels = [self.now < until for until in self.on_until]
        levels.append(self.is_running if self.file.follows_state else any(levels))
        for output, (old, new) in enumerate(zip(self.levels, levels, strict=True)):
            self.rose |= (new and not old) << output
            self.fell |= (old and not new) << output
        self.levels = levels

    def perform(self, operation, target, value):
        if operation == w.PRESS and not self.is_running:
            self.coming = [(self.now + start, zone, seconds) for start, zone, seconds in self.file.steps]
            start, _, seconds = self.coming[-1]
            self.waits_until = start + seconds * self.file.ends_with_off
        elif operation == w.STOP or (target == AIR and value == HOT and not self.is_hot[AIR]):
            self.stop()
        if operation == w.SENSE:
            self.is_hot[target] = value == HOT
        self.settle()

    def compare(self, levels):
        for output, (level, is_on) in enumerate(zip(levels, self.levels, strict=True)):
            if bool(level) != is_on:
                problem = f"{w.OUTPUTS[output]} is {'on' if level else 'off'} at {self.now} s"
                raise ViolationError(7 if output == LAMP and not self.file.follows_state else 6, problem)

    def watch(self, steps, samples):
        """Raises ViolationError."""
        for (operation, target, value, seconds), (after, at_end, rose, fell) in zip(
            steps, samples, strict=True
        ):
            self.rose = self.fell = 0
            self.perform(operation, target, value)
            self.compare(after)
            for _ in range(round(seconds / TICK_S)):
                self.now += TICK_S
                self.settle()
            self.compare(at_end)
            if operation == w.POWER_CUT:  # it ends the case before this one
                continue
            if (fell ^ self.fell) >> LAMP & 1:
                problem = "has dropped out" if fell >> LAMP & 1 else "has run through a gap"
                raise ViolationError(7, f"the lamp {problem} before {self.now} s")
            if rose & ~self.rose & 1 << LAMP:
                raise ViolationError(7, f"the lamp has pulsed before {self.now} s")
            if self.file.has_interlock and fell & w.OVERLAPPED:
                raise ViolationError(7, f"the interlock has overlapped before {self.now} s")
