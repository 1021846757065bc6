"""The compiler and the module against the reference model, on random rules and events.

KUBE32_RULES_CASES and KUBE32_RULES_SEED select the cases.
"""

import operator
import os
import random

import pytest
from tests.unit.rules.model import Model, Rule
from tests.unit.rules.rig import SWITCHES, Rig

CASES, SEED = (
    int(os.environ.get(f"KUBE32_RULES_{name}", value)) for name, value in (("CASES", 30), ("SEED", 1))
)
SIGNS = {
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
    "==": operator.eq,
    "!=": operator.ne,
}
START = 11 * 3600 + 59 * 60 + 40


def term(dice, has_moments):
    sign, limit, minute = dice.choice([*SIGNS]), dice.choice([21, 21.5, 22, 23]), dice.randrange(3)

    def compare(left, right):
        return None if None in (left, right) else SIGNS[sign](left, right)

    if has_moments and dice.random() < 0.15:
        return f"at 12:0{minute}", lambda m: m.previous_minute < 720 + minute <= m.minute
    text, truth = dice.choice(
        [
            ("button.pressed", lambda m: m.inputs["button"]),
            ("door.open", lambda m: m.inputs["door"]),
            ("air.healthy", lambda m: m.inputs["air"] is not None),
            (f"air.temperature_c {sign} {limit}", lambda m: compare(m.inputs["air"], limit)),
            (f"{limit} {sign} attic.temperature_c", lambda m: compare(limit, m.inputs["attic"])),
            (
                f"air.temperature_c {sign} attic.temperature_c - 0.5",
                lambda m: compare(m.inputs["air"], m.inputs["attic"] and m.inputs["attic"] - 0.5),
            ),
            (f"between 12:0{minute} and 12:0{minute + 1} on mon", lambda m: m.minute == 720 + minute),
        ]
    )
    if dice.random() < 0.3:
        return f"not {text}", lambda m: None if truth(m) is None else not truth(m)
    return text, truth


def condition(dice, has_moments=False):
    groups = [
        [term(dice, has_moments and not at) for at in range(dice.choice([1, 1, 2]))]
        for _ in range(dice.choice([1, 1, 2]))
    ]
    order = [False, None, True].index

    def truth(model):
        return max((min((each(model) for _, each in terms), key=order) for terms in groups), key=order)

    return " or ".join(" and ".join(text for text, _ in terms) for terms in groups), truth


def random_rule(dice, interlock):
    kind = dice.choice(["when", "when", "every", "until", "while"])
    is_held = kind in ("until", "while")
    lasts = dice.randint(2, 30) if kind == "every" else dice.choice([0, 0, dice.randint(1, 8)])
    actions = []
    for name in dice.sample(SWITCHES[len(interlock) // 2 :], dice.choice([1, 1, 2])):
        if not is_held and dice.random() < 0.3:
            actions.append(("wait", "", dice.randint(1, 9)))
        verb = dice.choice(["on", "on", "off", *["toggle"] * (not is_held)])
        name = dice.choice(interlock) if name in interlock else name
        actions.append((verb, name, 0 if verb == "off" else dice.choice([0, 0, dice.randint(1, 20)])))
    texts = [
        f"wait {s}s" if verb == "wait" else f"{name} {verb}{f' for {s}s' * bool(s)}"
        for verb, name, s in actions
    ]
    text, when = condition(dice, has_moments=not lasts and kind != "while")
    rule, fields = (
        Rule(when, actions, lasts=lasts),
        {"while" if kind == "while" else "when": text, "then": texts},
    )
    if kind == "every":
        fields["when"], rule.when, rule.repeats = f"every {lasts}s", lambda _: True, True
    elif lasts:
        fields["for"] = f"{lasts}s"
    if kind == "until":
        fields["until"], rule.until = condition(dice, has_moments=True)
    elif kind == "while":
        rule.until = lambda model: None if when(model) is None else not when(model)
    if dice.random() < 0.3:
        fields["if"], rule.condition = condition(dice)
    if is_held:
        fields["failsafe"] = rule.failsafe = dice.choice(["off", "off", "on", "keep"])
    return rule, f"- {fields}\n"


def play(seed):
    """Returns how often an output has changed."""
    dice = random.Random(seed)
    interlock = dice.choice([(), SWITCHES[:2]])
    rules, lines = zip(*(random_rule(dice, interlock) for _ in range(dice.randint(1, 6))), strict=True)
    head = f"timezone: UTC\ninterlocks: {[[*interlock]] if interlock else []}\nrules:\n"
    text, history = head + "".join(lines), []
    rig, model = Rig(text, "2026-06-01T11:59:40Z"), Model(rules, interlock, SWITCHES, START)
    model.inputs = {"button": False, "door": False, "air": 22, "attic": 22}
    model.start()

    def observe(name, value):
        model.inputs[name] = value
        model.step()

    for _ in range(60):
        event = dice.choice(
            ["air", "attic", "door", "click"] * 3 + ["wait"] * 8 + ["edit", "migration", "power cut"]
        )
        value = dice.choice([None, 20, 21, 21.5, 22, 22.5, 24])
        history.append((model.now, event, value))
        if event in ("air", "attic"):
            rig.set(event, 0 if value else 503, temperature_c=value)
            observe(event, value)
        elif event == "door":
            rig.set("door", open=not model.inputs["door"])
            observe("door", not model.inputs["door"])
        elif event == "click":
            rig.click()
            observe("button", True)
            observe("button", False)
        elif event == "edit":  # an unrelated rule, which renumbers the others
            edited = f"{head}- {{when: scale.weight_g > {len(history)}, then: lamp on}}\n{''.join(lines)}"
            rig.mount(edited)
            rig.apply(edited)
        elif event == "migration":
            rig.restore(rig.snapshot())
        elif event == "power cut":
            rig.power_cut(3)
            model.now += 3
            model.start()
        for _ in range(dice.randint(1, 12) if event == "wait" else 1):
            expected = {name: model.is_on(name) for name in SWITCHES}
            assert {name: rig.is_on(name) for name in SWITCHES} == expected, "\n".join(
                [f"seed {seed}, at {model.now} s", text, str(history), *rig.log[-12:]]
            )
            rig.run(1)
            model.now += 1
            model.step()
            rig.tick()  # a time of day lasts for one step
            model.step()
    return len(rig.changes)


@pytest.mark.long
def test_the_module_switches_as_the_model_does():
    assert sum(play(SEED * 1_000_000 + case) for case in range(CASES)) > 5 * CASES
