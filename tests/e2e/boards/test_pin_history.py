"""Both kinds of simulated board record the same changes of their pins, up to the moment of a kill."""

import time

import pytest

from kube32.hardware.history import VARIABLE
from tests.conftest import own_port
from tests.e2e.support.desk import Desk
from tests.support.pin_history import PinChanges

RELAY, LAMP, FULL = 4, 5, 65535


@pytest.mark.both_control_planes
def test_a_board_records_each_change_with_its_time(own_cluster, tmp_path, monkeypatch):
    pins = PinChanges(tmp_path / "pins.txt")
    monkeypatch.setenv(VARIABLE, str(pins.file))
    card = own_cluster.start("card", "--hardware", "devkit", "--listen", f"127.0.0.1:{own_port()}")
    desk = Desk(own_cluster)
    relay = desk.create("relay", driver="switch", pins={"pin": RELAY})
    lamp = desk.create("lamp", driver="light", pins={"pin": LAMP})
    desk.reads(relay, on=False)
    desk.wait(lamp, lambda report: report["ok"])

    sent_s = time.monotonic()
    assert desk.send("POST", relay, {"action": "set", "on": True, "for_s": 0.05})[0] == 200
    acknowledged_s = time.monotonic()
    desk.reads(relay, on=False)
    for percent in (50, 50, 100):
        assert desk.send("POST", lamp, {"action": "set", "on": True, "brightness_pct": percent})[0] == 200
    pins.cut_power("card", card.popen)

    pulse = pins.of("card", RELAY)
    assert [change.duty for change in pulse] == [0, FULL, 0, None]
    assert sent_s < pulse[1].at_s < acknowledged_s
    assert pulse[2].at_s > sent_s + 0.04
    # The duty is the square of the brightness.
    assert [change.duty for change in pins.of("card", LAMP)] == [0, FULL // 4, FULL, None]
