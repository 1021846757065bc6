"""Sunrise and sunset in the shipped module, compared with the package astral."""

import random
from datetime import UTC, date, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from astral import Observer, sun
from tests.unit.rules.rig import DEVICES, Rig, compiled

from kube32.console.errors import UserError
from kube32.rules import compile_text

PLACES = {
    "Europe/Berlin": (52.52, 13.40),
    "America/Denver": (39.74, -104.99),
    "Australia/Sydney": (-33.87, 151.21),
    "Asia/Kathmandu": (27.72, 85.32),
    "Pacific/Kiritimati": (1.87, -157.43),
}
POLAR = {
    "Europe/Oslo": (69.65, 18.96),
    "Arctic/Longyearbyen": (78.22, 15.63),
    "Antarctica/McMurdo": (-77.85, 166.67),
    "Atlantic/Reykjavik": (64.15, -21.94),
}
DAYLIGHT = (
    "{while: between sunrise and sunset, then: relay on}, {while: between sunset and sunrise, then: fan on}"
)
HORIZON = -0.833


def file(zone, rules):
    return f"timezone: {zone}\nlocation: {list((PLACES | POLAR)[zone])}\nrules: [{rules}]\n"


def levels_at(rig, moment):
    rig.set_clock((moment - timedelta(hours=1)).isoformat())  # the module ignores a small step back
    rig.tick()
    rig.set_clock(moment.isoformat())
    rig.run(1)
    return rig.fakes["relay"].readings["on"], rig.fakes["fan"].readings["on"]


@pytest.mark.parametrize("zone", PLACES)
def test_the_times_are_within_two_minutes_of_astral(zone):
    rig, dice, margin = Rig(file(zone, DAYLIGHT)), random.Random(zone), timedelta(minutes=2)
    some_days = [date(2025, 1, 1) + timedelta(dice.randrange(34 * 365)) for _ in range(6)]
    for day in [date(2027, 3, 28), date(2027, 11, 7), *some_days]:
        for event, was_up in ((sun.sunrise, False), (sun.sunset, True)):
            moment = event(Observer(*PLACES[zone]), day, ZoneInfo(zone))
            assert levels_at(rig, moment - margin) == (was_up, not was_up), moment
            assert levels_at(rig, moment + margin) == (not was_up, was_up), moment


@pytest.mark.parametrize("zone", POLAR)
def test_daylight_follows_the_elevation_through_a_polar_year(zone):
    rig, observer = Rig(file(zone, DAYLIGHT)), Observer(*POLAR[zone])
    for day in (date(2027, 1, 1) + timedelta(days) for days in range(0, 365, 13)):
        noon = sun.noon(observer, day, UTC)
        for moment in (noon + timedelta(hours=hours) for hours in (0, 5, 12)):
            elevation = sun.elevation(observer, moment, with_refraction=False)
            is_day, is_night = levels_at(rig, moment)
            assert is_day != is_night, moment
            assert is_day == (elevation > HORIZON) or abs(elevation - HORIZON) < 0.1, moment


@pytest.mark.parametrize(
    ("zone", "day", "rule", "hours"),
    [
        ("Europe/Berlin", "06-21", "when: at sunset", [21.6]),
        ("Europe/Berlin", "06-21", "when: at sunrise+1h30m or at sunset-30m", [6.2, 21.1]),
        ("Europe/Berlin", "06-21", "when: at sunset + 3h on sun", [0.6]),
        ("Europe/Berlin", "06-21", "when: at sunset on tue", []),
        ("Europe/Berlin", "06-21", "while: between sunset and 21:00", []),
        ("Europe/Berlin", "06-21", "while: between 06:30 and sunrise", []),
        ("Europe/Berlin", "06-21", "while: between sunrise and 01:00", [0, 1, 4.7]),
        ("Europe/Berlin", "06-21", "while: between sunset - 1h and sunset", [20.6, 21.6]),
        ("Europe/Berlin", "06-21", "while: between 22:00 and sunrise", [0, 4.7, 22]),
        ("Atlantic/Reykjavik", "06-21", "when: at sunset", [0.1]),
        ("Europe/Oslo", "06-21", "when: at sunset or at sunrise", []),
        ("Europe/Oslo", "12-21", "when: at sunset or at sunrise", []),
    ],
)
def test_the_changes_of_one_day(zone, day, rule, hours):
    start = datetime.fromisoformat(f"2027-{day}").replace(tzinfo=ZoneInfo(zone))
    action = "toggle" if rule.startswith("when") else "on"
    rig = Rig(file(zone, f"{{{rule}, then: relay {action}}}"), start.isoformat(), tick_ms=300_000)
    levels = [False]
    for _ in range(24 * 12 - 1):
        rig.run(300)
        levels.append(rig.fakes["relay"].readings["on"])
    changes = [step / 12 for step in range(1, len(levels)) if levels[step] != levels[step - 1]]
    assert changes == pytest.approx(hours, abs=0.1)


@pytest.mark.parametrize(
    ("location", "when", "error"),
    [
        ("", "at sunset", "need the latitude and longitude"),
        ("location: Berlin", "at sunset", "2: write the location as"),
        ("location: [nan, [1]]", "at sunset", "write the location as"),
        ("location: [-105, 40]", "at sunset", "the latitude comes first"),
        ("location: [52, 13]", "at sunset + 7h", "at most 6h"),
        ("location: [52, 13]", "at sunset - 90s", "whole minutes"),
        ("location: [52, 13]", "between sunset and sunset", "the same time"),
        ("location: [52, 13]", "sunset", "write 'at sunset'"),
    ],
)
def test_mistakes_are_named(location, when, error):
    with pytest.raises(UserError, match=error):
        compiled(f"timezone: Europe/Berlin\n{location}\nrules: [{{when: {when}, then: relay toggle}}]")


def test_a_lost_sign_gets_a_warning():
    text = file("America/Denver", "{when: at sunset - 5m, until: at 23:00, then: relay on}")
    (sign,) = map(str, compiled(text.replace("-104", "104")).rule_set.warnings)
    assert "negative in the west" in sign


def test_rules_take_the_zone_of_their_project(tmp_path):
    (tmp_path / "devices.yaml").write_text("timezone: Asia/Tokyo\n")
    text = "rules: [{when: 'at 06:00', then: relay toggle}]"
    found = compile_text(text, tmp_path / "rules.yaml", DEVICES)
    assert found.program == compiled(f"timezone: Asia/Tokyo\n{text}").program
