"""The driver `strip` on a fake clock, checked at the pixels."""

import pytest
from tests.unit.hardware.rig import Rig, Running

from kube32.hardware.saved_outputs import SavedOutputs

SET = {"action": "set"}


def wire(rig):
    rig.board.pins[1].advance(rig.board.now_us)
    return rig.board.pins[1].strip.data.hex()


@pytest.mark.parametrize(
    ("order", "pixel"), [("grb", "80ff10"), ("brg", "10ff80"), ("grbw", "70ef0010"), ("rgbw", "ef700010")]
)
def test_the_longest_strip_starts_black_and_gets_its_byte_order(order, pixel):
    rig = Running("strip", pixels=1024, order=order)
    assert wire(rig) == "0" * len(pixel) * 1024
    readings = rig.send(SET, on=True, color="#FF8010")["readings"]
    assert readings == rig.events[-1]["readings"] == {"on": True, "brightness_pct": 100, "color": "#ff8010"}
    assert wire(rig) == pixel * 1024


def test_a_color_does_not_turn_it_on_and_the_lowest_brightness_is_visible():
    rig = Running("strip", pixels=1)
    rig.send(SET, color="#ff0000")
    assert wire(rig) == "000000"
    rig.send(SET, on=True, brightness_pct=1)
    assert wire(rig) == "000100"


@pytest.mark.parametrize("members", [{"color": c} for c in ("red", "#ff00g0", "#fff", 5)] + [{"for_s": -1}])
def test_a_refused_command_changes_nothing(members):
    rig = Running("strip", pixels=1, color="0x0000ff")
    rig.send(SET | {"on": True, "color": "#ffffff"}, **members)
    assert (rig.status, wire(rig)) == (400, "000000")
    assert rig.request("GET /")["readings"]["color"] == "#0000ff"


def test_the_node_ends_its_time_limit_if_the_driver_hangs():
    rig = Running("strip", pixels=1, max_on_s=5)
    rig.send(SET, on=True)
    rig.sleep(4.9)
    assert wire(rig) == "ffffff"
    rig.sleep(0.2)
    assert wire(rig) == "000000"


@pytest.mark.parametrize(("restore", "after"), [("true", "341256"), ("false", "000000")])
def test_a_restart(tmp_path, restore, after):
    state = bytearray()

    class Saving(Running):
        def host(self, name, signature):
            def save(pointer, length):
                state[:] = self.read(pointer, length)
                return 0

            def load(pointer, most):
                self.write(pointer, bytes(state[:most]))
                return len(state) or -2

            return {"k32_state_save": save, "k32_state_load": load}.get(name) or Rig.host(
                self, name, signature
            )

    options = {"pixels": 1, "restore": restore, "saved": SavedOutputs(tmp_path, "holder")}
    Saving("strip", **options).send(SET, on=True, color="#123456")
    assert wire(Saving("strip", **options)) == after


def test_a_color_fades_as_the_brightness_does():
    rig = Running("strip", pixels=1, order="rgb")
    rig.send(SET, on=True, color="#ff0000")
    sunrise = {"on": True, "color": "#0000ff", "over_s": 100, "rule": "dawn"}
    for red in (191, 127):
        assert rig.send(SET, **sunrise)["readings"]["color"] == "#0000ff"
        rig.run(25)
        assert list(bytes.fromhex(wire(rig))) == pytest.approx([red, 0, 255 - red], abs=2)
    rig.send(SET, color="#00ff00", over_s=10)
    rig.run(5)
    assert list(bytes.fromhex(wire(rig))) == pytest.approx([64, 127, 64], abs=4)
    rig.send(SET, color="#ffffff")
    assert wire(rig) == "ffffff"


def test_a_dark_strip_fades_in_with_its_new_color():
    rig = Running("strip", pixels=1, order="rgb", curve="linear", color="#ff0000")
    rig.send(SET, on=True, color="#0000ff", over_s=10)
    rig.run(5)
    assert list(bytes.fromhex(wire(rig))) == pytest.approx([0, 0, 127], abs=4)
