"""Home Assistant derives an entity's ID from its topic, its unique ID and its names. Those of 0.5.0 must stay.

entities-0.5.0.json has the result of `identities` for each driver, from that release's drivers and bridge.
"""

import json
from pathlib import Path

import pytest

from kube32.mqtt import discovery
from kube32.mqtt.settings import Settings
from tests.devices.rig import Driver
from tests.support.entities import APPLIANCE
from tests.unit.hardware.rig import Rig

RELEASED = json.loads(Path(__file__).with_name("entities-0.5.0.json").read_text(encoding="utf-8"))
SOURCES = {
    "appliance.py": APPLIANCE.replace("range(45)", "range(1)"),
    "hood.py": """
        from kube32 import driver
        kinds = {"on": bool, "lamp": bool, "lamp_color": str, "vent": bool, "vent_speed_pct": int, "tap": bool}
        driver.readings(**{name: "bool" if kind is bool else "text" for name, kind in kinds.items()})(dict)
        driver.action("set", **kinds)(dict)
        for name, kind in (("lamp", "light"), ("vent", "fan"), ("tap", "valve")):
            driver.entity(name, kind)
    """,
}


def identities(name):
    driver = Driver(SOURCES[name]) if name in SOURCES else Rig(name)
    entities, _ = discovery.entities_of(driver.request("GET /describe"))
    found = []
    for topic, payload in discovery.messages_of(Settings(cluster="c"), "default/d", name, entities).items():
        config = json.loads(payload)
        found.append(f"{topic} {config['unique_id']} {config['device']['name']} {config['name']}")
    return sorted(found)


@pytest.mark.parametrize("name", RELEASED)
def test_each_entity_keeps_its_id(name):
    assert set(identities(name)) >= set(RELEASED[name]) > set()
