"""The warnings of `rules check`."""

from pathlib import Path

import pytest
from tests.unit.rules.rig import compiled

from kube32.project import rules_files
from kube32.project.source import DEVICE_TEMPLATES

HEAD = "timezone: UTC\nnumbers: {level: {step: 1}}\nrules:\n- {when: pir.detected, then: heater on}\n"


@pytest.mark.parametrize(
    ("trap", "advice", "better"),
    [
        (
            "while: door.open, then: heater off over 1s",
            "a block, which acts at once",
            "while: door.open, then: heater off",
        ),
        (
            "when: door.open, for: 10m, if: between 22:00 and 06:00, then: relay on for 1s",
            "checked only once",
            "when: door.open and between 22:00 and 06:00, for: 10m, then: relay on for 1s",
        ),
        (
            "when: at 06:00, if: not door.open, then: [fan on for 9m, wait 4m, valve on for 4m]",
            "add a rule with 'stop NAME'",
            "name: a, when: at 06:00, if: not door.open, then: [fan on for 9m, wait 4m, valve on for 4m]}\n"
            "- {when: door.open, then: stop a",
        ),
    ],
)
def test_a_trap_gets_one_warning_with_its_line_and_the_better_form_gets_none(trap, advice, better):
    (found,) = compiled(f"{HEAD}- {{{trap}}}").rule_set.warnings
    assert (found.line, advice in found.message) == (5, True)
    assert compiled(f"{HEAD}- {{{better}}}").rule_set.warnings == ()


@pytest.mark.parametrize("template", DEVICE_TEMPLATES)
def test_the_templates_have_no_trap(template):
    file = Path(__file__).parents[3] / "examples" / template / "rules.yaml"
    if file.exists():
        assert not rules_files.with_manifests(
            file.read_text(), file, [file.with_name("devices.yaml")]
        ).rule_set.warnings
    else:
        assert file.with_name("devices.yaml").exists()
