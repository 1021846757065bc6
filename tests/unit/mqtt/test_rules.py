"""Topic filters, settings and discovery messages."""

from itertools import product

import pytest
from paho.mqtt.client import topic_matches_sub

from kube32.contract.mqtt import BOUNDS
from kube32.formats.mqtt_filters import covers, disjoint, is_filter, merged
from kube32.mqtt.discovery import entities_of
from kube32.mqtt.settings import Settings


def paths(levels, depth):
    return ["/".join(parts) for size in range(1, depth + 1) for parts in product(levels, repeat=size)]


TOPICS = paths(("a", "b", "", "$s"), 3)
FILTERS = list(filter(is_filter, paths(("a", "", "$s", "+", "#"), 3)))
MATCHED = {pattern: {topic for topic in TOPICS if topic_matches_sub(pattern, topic)} for pattern in FILTERS}


def test_filters_match_as_in_paho():
    for pattern in FILTERS:
        assert {topic for topic in TOPICS if covers(pattern, topic)} == MATCHED[pattern], pattern


def test_a_grant_covers_nothing_that_it_does_not_match_and_overlaps_are_merged():
    for one, other in product(FILTERS, repeat=2):
        assert not covers(one, other) or MATCHED[other] <= MATCHED[one], (one, other)
        both = merged(one, other)
        assert (both is not None) == bool(MATCHED[one] & MATCHED[other]), (one, other)
        assert both is None or MATCHED[both] >= MATCHED[one] | MATCHED[other]


def test_merging_repeats_until_no_filters_overlap():
    assert disjoint(["b/c", "$SYS/#", "a/+", "x/y/z", "+/b"]) == ["$SYS/#", "x/y/z", "+/+"]


@pytest.mark.parametrize(
    "text", ["", "a/#/b", "a#", "a/b+", "##", "#/#", "a\0", "a\x85", "\ufdd0", "\U0001ffff"]
)
def test_invalid_filters(text):
    assert not is_filter(text)


@pytest.mark.parametrize(
    ("url", "host", "port"),
    [
        ("mqtt://a.local", "a.local", 1883),
        ("mqtts://10.0.0.1/", "10.0.0.1", 8883),
        ("mqtt://[::1]:9", "::1", 9),
    ],
)
def test_urls(url, host, port):
    settings = Settings.read({"url": url})
    assert (settings.host, settings.port, settings.fault) == (host, port, "")


@pytest.mark.parametrize(
    ("data", "fault"),
    [
        *(
            ({"url": url}, "url must")
            for url in ("h", "http://h", "mqtt://h:0", "mqtt://h:65536", "mqtt://u:p@h")
        ),
        ({"password": "p"}, "needs a username"),
        ({"discovery-prefix": "#"}, "discovery-prefix must"),
        ({"keepalive": "3601"}, "keepalive must"),
        ({"ca.crt": "x"}, "mqtts://"),
        ({"ca.crt": "x", "url": "mqtts://h"}, "no given root is usable"),
    ],
)
def test_invalid_settings(data, fault):
    assert fault in Settings.read({"url": "mqtt://h"} | data).fault


def test_a_light_replaces_its_readings_and_other_actions_are_buttons():
    actions = [
        {"action": "set", "on": "bool", "brightness_pct": "0-100"},
        {"action": "toggle"},
        {"action": "flash"},
    ]
    readings = {"on": "bool", "brightness_pct": "%", "co2_ppm": "ppm", "co_ppm": "ppm", "hot": "bool"}
    found, is_complete = entities_of({"readings": readings, "actions": actions})
    assert is_complete
    assert list(found) == ["light/on", "sensor/co2_ppm", "sensor/co_ppm", "binary_sensor/hot", "button/flash"]
    assert [found[key].get("device_class") for key in ("sensor/co2_ppm", "sensor/co_ppm")] == [
        "carbon_dioxide",
        None,
    ]


def test_energy_classes_and_numbers_come_from_the_description():
    found, _ = entities_of(
        {
            "readings": {"power_w": "W", "energy_kwh": "kWh", "used_m3": "m³", "limit": "C", "level": "%"},
            "actions": [{"action": "set", "limit": "number"}],
            "ranges": {"limit": {"min": 1, "max": "x", "command_topic": "a"}, "level": {"min": 0}},
            "classes": {"used_m3": "gas", "level": 5},
        }
    )
    assert {
        key: (one["name"], one.get("device_class"), one.get("state_class")) for key, one in found.items()
    } == {
        "sensor/power_w": ("Power", "power", "measurement"),
        "sensor/energy_kwh": ("Energy", "energy", "total_increasing"),
        "sensor/used_m3": ("Used", "gas", "total_increasing"),
        "number/limit": ("Limit", None, None),
        "sensor/level": ("Level", None, "measurement"),
    }
    assert found["number/limit"].keys() == {
        "name",
        "value_template",
        "unit_of_measurement",
        "min",
        "command_template",
    }


def test_a_level_is_no_total():
    readings = {"level_l": "L", "tank_m3": "m³", "used_l": "L", "outside": "°F", "battery_pct": "%"}
    found, _ = entities_of(
        {
            "readings": readings,
            "levels": {"level_l": "L", "used_l": []},
            "classes": {"tank_m3": "volume_storage"},
        }
    )
    assert [(one["name"], one["device_class"], one["state_class"]) for one in found.values()] == [
        ("Level", "volume_storage", "measurement"),
        ("Tank", "volume_storage", "measurement"),
        ("Used", "water", "total_increasing"),
        ("Outside", "temperature", "measurement"),
        ("Battery", "battery", "measurement"),
    ]


def test_a_driver_cannot_write_templates_or_topics():
    found, is_complete = entities_of(
        {"readings": {"a') }}{{ 1": "C", "b/#": "C", "": "C", "c": []}, "actions": {}}
    )
    assert (list(found), is_complete) == (["sensor/c"], False)
    found, is_complete = entities_of(
        {"readings": {f"r{n}": "V" for n in range(99)}, "actions": [1, {"action": 2}]}
    )
    assert (len(found), is_complete) == (BOUNDS["entities"], False)
