"""For generated projects, the pin history is the same on both kinds of node, with and without skipped ticks."""

import os
import random

import pytest
import yaml

from tests.e2e.virtual_time.running import BOTH, history, passes, write

SEEDS = range(*map(int, os.environ.get("KUBE32_HISTORY_SEEDS", "0:6").split(":")))
SWITCHES, LIGHT = ("valve", "pump", "fan"), "lamp"


def duration(chance):
    return chance.choice(("150ms", "730ms", "2s", "4500ms", "7s", "12s"))


def command(chance):
    switch = chance.choice(SWITCHES)
    return chance.choice(
        (
            f"{switch} on",
            f"{switch} off unless held",
            f"{switch} toggle unless held",
            f"{switch} on for {duration(chance)}",
            f"{LIGHT} {chance.randrange(10, 101)}% over {duration(chance)}",
            f"{LIGHT} off over {duration(chance)}",
        )
    )


def rule(chance):
    sequence = [command(chance), f"wait {duration(chance)}", command(chance)]
    condition = chance.choice(("air.temperature_c > 25", "door.pressed", "away"))
    switch = chance.choice(SWITCHES)
    return chance.choice(
        (
            {"when": "at 06:00", "then": sequence},
            {"when": "start.pressed", "then": sequence},
            {"when": "start.pressed", "then": command(chance)},
            {"when": condition, "for": duration(chance), "then": command(chance)},
            {"when": chance.choice(("every 5s", "every 11s")), "then": command(chance)},
            {"while": condition, "then": f"{switch} on without limit", "override": "8s"},
            {"while": "between 06:00 and 06:01", "then": f"{switch} on without limit", "override": "8s"},
            {"while": condition, "then": f"block {switch}"},
        )
    )


def step(chance):
    return chance.choice(
        (
            {"click": "start"},
            {"click": "start"},
            {"pin": {7: chance.choice(("low", "open"))}},
            {"set": {"air": {"temperature_c": chance.choice((20, 30))}}},
            {"device": f"away {chance.choice(('on', 'off'))}"},
            {"device": f"{chance.choice(SWITCHES)} off"},
            {"device": f"{LIGHT} 60% over 3s"},
            "power-cut" if chance.random() < 0.4 else {"advance": "1ms"},
        )
    )


def generate(folder, seed):
    chance = random.Random(seed)
    devices = {
        "air": {"driver": "sht4x"},
        "start": {"driver": "button", "pins": {"pin": 6}},
        "door": {"driver": "button", "pins": {"pin": 7}},
        LIGHT: {"driver": "light", "pins": {"pin": 4}},
    }
    for pin, name in enumerate(SWITCHES, 15):
        config = chance.choice(({}, {}, {"max-on-s": 9}, {"restore": True}))
        devices[name] = {"driver": "switch", "pins": {"pin": pin}, "config": config}
    rules = {
        "timezone": "UTC",
        "flags": {"away": {"initial": False}},
        "rules": [rule(chance) for _ in range(6)],
    }
    if chance.random() < 0.4:
        rules["interlocks"] = [list(SWITCHES[:2])]
    steps = [each for _ in range(12) for each in (step(chance), {"advance": duration(chance)})]
    files = {
        "devices_yaml": {"devices": devices},
        "rules_yaml": rules,
        "test_yaml": {"setup": [{"clock": "2027-06-02 05:59:45"}], "steps": steps},
    }
    return write(folder, **{name: yaml.safe_dump(content) for name, content in files.items()})


@pytest.mark.parametrize(
    "seed", [pytest.param(seed, marks=[pytest.mark.tier("nightly")] * (seed > 0)) for seed in SEEDS]
)
def test_skipped_ticks_and_the_kind_of_node_change_no_pin(tmp_path, seed):
    project = generate(tmp_path, seed)
    passes(project, *BOTH)
    skipping = history(project)
    assert sum(map(len, skipping.values())) > 2 * len(skipping)
    assert history(project, "firmware") == skipping
    passes(project, *BOTH, KUBE32_EVERY_TICK="1")
    assert history(project) == skipping
    assert history(project, "firmware") == skipping
