"""Random conditions, as the compiler and the module evaluate them and as Python does. None is unknown."""

import operator
import random
from types import SimpleNamespace

import pytest
from tests.unit.rules.rig import Rig, can_act

SIGNS = {
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
    "==": operator.eq,
    "!=": operator.ne,
}
START_S = 11 * 3600 + 59 * 60 + 40


def term(dice):
    sign, limit, minute = dice.choice([*SIGNS]), dice.choice([21, 21.5, 22, 23]), dice.randrange(3)

    def compare(left, right):
        return None if None in (left, right) else SIGNS[sign](left, right)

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


def condition(dice):
    groups = [[term(dice) for _ in range(dice.choice([1, 1, 2]))] for _ in range(dice.choice([1, 1, 2]))]
    order = [False, None, True].index

    def truth(model):
        return max((min((each(model) for _, each in terms), key=order) for terms in groups), key=order)

    text = " or ".join(" and ".join(text for text, _ in terms) for terms in groups)
    is_possible = can_act(f"timezone: UTC\nrules: [{{while: {text}, then: relay on}}]")
    return (text, truth) if is_possible else condition(dice)


@pytest.mark.tier("slow")
@pytest.mark.parametrize("seed", range(30))
def test_a_condition_is_true_false_or_unknown_as_in_three_valued_logic(seed):
    dice = random.Random(seed)
    texts, truths = zip(*(condition(dice) for _ in range(6)), strict=True)
    rules = "".join(f"- {{while: {text}, then: relay on}}\n" for text in texts)
    rig = Rig(f"timezone: UTC\nrules:\n{rules}", "2026-06-01T11:59:40Z", tick_ms=5000)
    model = SimpleNamespace(inputs={"button": False, "door": False, "air": 22, "attic": 22})
    for _ in range(40):
        name = dice.choice([*model.inputs])
        if name in ("air", "attic"):
            value = model.inputs[name] = dice.choice([None, 20, 21, 21.5, 22, 22.5, 24])
            rig.set(name, 0 if value else 503, temperature_c=value)
        else:
            model.inputs[name] = not model.inputs[name]
            rig.set(name, **{"open" if name == "door" else "pressed": model.inputs[name]})
        rig.run(5)
        model.minute = (START_S + rig.now // 1000) // 60
        expected = [{True: "active", False: "idle", None: "unknown"}[truth(model)] for truth in truths]
        assert rig.states() == expected, (texts, model)
