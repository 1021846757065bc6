"""A reference model of docs/guide/rules.md, for switches. It shares no code with the compiler or the module.

A condition is a function of the model that returns True, False, or None if it is unknown. Times are in seconds.
"""

from collections.abc import Callable
from dataclasses import dataclass


@dataclass
class Rule:
    when: Callable
    actions: list  # (verb, switch, seconds)
    until: Callable | None = None
    condition: Callable = lambda _: True
    lasts: int = 0
    repeats: bool = False
    failsafe: str = "off"

    def start(self):
        self.was, self.since, self.has_lasted, self.phase, self.rest, self.resume_at = (
            None,
            None,
            False,
            "unsure",
            [],
            0,
        )

    def keeps_on(self, verb, phase):
        return self.failsafe == "on" if phase == "failed" else phase == ("active" if verb == "on" else "idle")


class Model:
    def __init__(self, rules, interlock, switches, clock):
        self.rules, self.interlock, self.switches, self.clock = rules, interlock, switches, clock
        self.now, self.inputs = 0, {}

    def start(self):
        self.off_at = dict.fromkeys(self.switches, 0)
        self.minute = self.previous_minute = (self.clock + self.now) // 60
        for rule in self.rules:
            rule.start()
        self.step()

    def is_on(self, switch):
        return self.off_at[switch] > self.now

    def switch(self, name, is_on, seconds=0):
        for other in self.interlock if is_on and name in self.interlock else ():
            self.off_at[other] = 0
        self.off_at[name] = is_on and (self.now + seconds if seconds else float("inf"))

    def step(self):
        self.previous_minute, self.minute = self.minute, (self.clock + self.now) // 60
        decisions = [(rule, rule.phase, self.decide(rule)) for rule in self.rules]
        for rule, before, fires in decisions:
            if rule.phase != before:
                self.change(rule, before)
            if fires:
                rule.rest, rule.resume_at = list(rule.actions), 0
            while rule.rest and self.now >= rule.resume_at:
                verb, name, seconds = rule.rest.pop(0)
                if verb == "wait":
                    rule.resume_at = self.now + seconds
                else:
                    self.switch(name, verb == "on" or (verb == "toggle" and not self.is_on(name)), seconds)

    def decide(self, rule):
        when, condition = rule.when(self), rule.condition(self)
        is_harmless = all(verb in ("on", "off") and not seconds for verb, _, seconds in rule.actions)
        if not when:
            rule.was, rule.since = False if when is False or rule.since is not None else rule.was, None
            rule.has_lasted &= when is None
        elif not rule.was:
            is_missed = rule.was is None and not (is_harmless or rule.until or rule.repeats)
            rule.was, rule.since = True, None if is_missed else self.now
        is_due = rule.since is not None and self.now - rule.since >= rule.lasts
        if is_due:
            rule.since, rule.has_lasted = self.now if rule.repeats else None, True
        if not rule.until:
            return is_due and condition
        until = rule.until(self)
        if None in (when, until, condition):
            kept = "blocked" if condition is False else rule.phase
            rule.phase = kept if rule.failsafe == "keep" else "failed"
        elif not condition or until or (when and rule.has_lasted):
            rule.phase = "blocked" if not condition else "idle" if until else "active"
        elif rule.phase in ("blocked", "failed"):
            rule.phase = "unsure"
        return False

    def change(self, rule, before):
        for verb, name, seconds in rule.actions:
            is_held = any(
                other.keeps_on(action[0], other.phase) and action[1:] == (name, 0)
                for other in self.rules
                for action in other.actions
            )
            if rule.keeps_on(verb, rule.phase):
                self.switch(name, True, seconds)
            elif rule.phase == "active" or (
                not is_held and (before == "unsure" or rule.keeps_on(verb, before))
            ):
                self.switch(name, False)
