"""A Python Device is a Device like any other: in the UI, in the metrics, and when its project moves."""

from pathlib import Path

import pytest

from tests.e2e.python.cluster import HEATER, write
from tests.e2e.support.browser import browser
from tests.e2e.support.desk import CORE, Desk
from tests.e2e.support.projects import House
from tests.e2e.support.ui import shown

pytestmark = [pytest.mark.tier("nightly"), pytest.mark.both_control_planes]
TALLY = """
    from kube32 import driver, state

    @driver.readings(count="")
    def read():
        return {"count": state.load(0)}

    @driver.action("add")
    def add():
        state.save(state.load(0) + 1)
"""


async def test_its_readings_and_actions_are_in_the_ui_and_the_metrics(own_cluster, tmp_path):
    own_cluster.control_plane()
    own_cluster.board("card", "--hardware", "devkit")
    own_cluster.cli("deploy", write(tmp_path / "project", HEATER), "--node", "card")
    desk, card = Desk(own_cluster), "[data-project] .groups"
    with shown(own_cluster) as address:
        async with browser(tmp_path / "profile") as page:
            await page.open(address)
            await page.reads(card, "21.5 °C")
            await page.click(f"{card} [role=switch]")
            await page.until(f"document.querySelector('{card} [aria-checked=true]') !== null")
            assert desk.level(4) == 1
            assert page.errors == []
    for sample in (b'reading="temperature_c"} 21.5\n', b'reading="on"} 1\n'):
        own_cluster.until(str(sample), lambda s=sample: s in own_cluster.http("GET", "/metrics/devices")[2])


def test_its_saved_state_and_a_flag_move_with_the_project(own_cluster):
    own_cluster.control_plane("control", "--hardware", "devkit")
    house = House(own_cluster)
    house.add_board("card")
    folder = house.write("tally", {"tally": {"driver": "tally.py"}}, "flags: [holiday]")
    write(Path(folder), {"tally.py": TALLY})
    own_cluster.cli("deploy", folder, "--node", "card")
    house.act("tally", action="add")
    own_cluster.cli("devices", "set", "holiday", "on")
    own_cluster.cli("deploy", folder, "--node", "control")
    assert {pod["spec"]["nodeName"] for pod in house.items(f"{CORE}/pods").values()} == {"control"}
    assert (house.readings("tally"), house.readings("holiday")["on"]) == ({"count": 1}, True)
