"""A released project keeps its page's history and its named outputs through an update of its node and a deploy."""

from contextlib import closing

import pytest

from tests.conftest import SimCluster, own_port
from tests.e2e.python.cluster import write
from tests.e2e.support.page import OLD_VALUE, PASSWORD, Phone, import_a_day
from tests.e2e.support.projects import House
from tests.support.releases import release

pytestmark = [pytest.mark.tier("nightly"), pytest.mark.both_control_planes, pytest.mark.timeout(3600)]
PUMP, LAMP = 15, 16
PROJECT = {
    "devices.yaml": """
        page: true
        devices:
          chip: {driver: chip-temp}
          relays: {driver: relays.py, pins: {pump: 15, lamp: 16}, config: {lamp.restore: true, pump.restore: false}}
    """,
    "relays.py": """
        from kube32 import driver
        from machine import Pin

        pins = [Pin(driver.pin(name), Pin.OUT) for name in ("pump", "lamp")]
        driver.outputs("pump", "lamp")(lambda index, on: pins[index].value(on))
    """,
    "secrets.yaml": f"PAGE_PASSWORD: {PASSWORD}",
}


@pytest.mark.parametrize("commit", ["1ae0a7d3", "cd77f52a"])
def test_the_history_and_the_named_outputs_survive_an_update(tmp_path, control_plane_kind, commit):
    is_board = control_plane_kind == "firmware"
    old = release(commit, with_firmware=is_board)
    folder = write(tmp_path / "pond", PROJECT)
    options = [
        "--hardware",
        "devkit",
        "--listen",
        f"127.0.0.1:{own_port()}",
        "--no-ingress",
        "--enable-flash",
    ]
    with closing(SimCluster(tmp_path, control_plane_kind=control_plane_kind)) as cluster:
        house = House(cluster)
        program = old.k32node if is_board else old.sim
        cluster.start("control", *options, *["--control-plane"] * is_board, keeps=True, program=program)
        phone = Phone(cluster.run(str(old.cli), "deploy", folder)).wait(cluster).log_in()
        series = phone.history().legend["series"]
        import_a_day(house, phone, len(series))
        house.act("relays", action="set", pump=True, lamp=True)
        house.turns("control", PUMP, True)

        def check(in_order):
            house.turns("control", LAMP, True)
            assert house.readings("relays") == {"pump": False, "lamp": True}
            assert not house.is_high("control", PUMP)
            history = phone.wait(cluster).history()
            assert history.legend["series"] == in_order
            assert [means[0] for means in history.means] == [OLD_VALUE] * len(series)

        assert cluster.processes["control"].stop() == 0
        cluster.start("control", *options, keeps=True)
        check(series)
        cluster.cli("deploy", folder)
        chip, *outputs = series
        # A page follows the order of the driver's source, and one of 0.6.0 the alphabet.
        check([chip, *reversed(outputs)] if commit == "1ae0a7d3" else series)
