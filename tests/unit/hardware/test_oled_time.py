"""The field {time} of a display."""

import random
from datetime import datetime
from zoneinfo import ZoneInfo

import pytest
from tests.unit.hardware.test_oled import Display, picture

from kube32.cli.device_settings import problem_of
from kube32.rules.zones import _hex_table_of


class Clock(Display):
    unix_s = 0

    def host(self, name, signature):
        return (lambda: self.unix_s * 1000) if name == "k32_unix_time_ms" else super().host(name, signature)

    def at(self, unix_s):
        self.unix_s = unix_s
        self.run(0.6)
        return self.pixels


@pytest.mark.parametrize("name", ["America/Denver", "Africa/Casablanca", "Asia/Kathmandu", "Asia/Gaza"])
def test_a_display_agrees_with_zoneinfo(name):
    zone, dice, formats = ZoneInfo(name), random.Random(1), ["%H:%M", "%a %Y-%m-%d", "%I:%M:%S %p"]
    lines = {"line1": "{time}", "line2": f"{{time:{formats[1]}}}", "line3": f"{{time:{formats[2]}}}"}
    clock = Clock(utc_offsets=_hex_table_of(zone), **lines)
    assert clock.pixels == picture("--", "--", "--")
    spring, leap_day = 1805014800, 1835438400
    for now in [spring - 1, spring, leap_day, *dice.sample(range(1704067200, 2840000000), 8)]:
        assert clock.at(now) == picture(*map(datetime.fromtimestamp(now, zone).strftime, formats)), now
    assert not clock.requests


@pytest.mark.parametrize(
    ("config", "cause"),
    [
        ({"line1": "{time:%Q}"}, "takes %Y"),
        ({"line1": "{time:%}"}, "takes %Y"),
        ({"utc-offsets": "Europe/Berlin!"}, "must come from deploy"),
    ],
)
def test_a_wrong_setting_is_named(config, cause):
    assert cause in problem_of({"driver": "ssd1306", "config": config})[1]
