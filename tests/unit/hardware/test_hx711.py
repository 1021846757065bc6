"""The hx711 driver on a fake clock."""

import pytest
from tests.unit.hardware.rig import Rig

from kube32.contract import ABI


class Scale(Rig):
    """`state` is what the node has saved, and `state_error` makes the storage fail."""

    state_error = None

    def __init__(self, state=b"", **options):
        self.state = state
        super().__init__("hx711", **options)

    def host(self, name, signature):
        def access(pointer, length):
            if self.state_error:
                return ABI.errors[self.state_error]
            if name == "k32_state_save":
                self.state = self.read(pointer, length)
                return 0
            self.write(pointer, self.state)
            return len(self.state) or ABI.errors["K32_ERR_NOENT"]

        return access if name.startswith("k32_state") else super().host(name, signature)

    def act(self, action, **members):
        reply = self.request("POST /", {"action": action, **members})
        return reply.get("readings") or reply["error"]


@pytest.mark.parametrize("grams", [0, 0.1, -12.5, 19000])
def test_it_reads_both_signs_and_leaves_the_clock_low(grams):
    scale = Scale()
    scale.set(weight_g=grams)
    assert scale.tick() == {"weight_g": grams, "raw": round(430 * grams), "tare_raw": 0}
    assert scale.board.pins[2].level is False


def test_the_tare_is_measured_at_the_request_and_survives_a_restart():
    scale = Scale()
    scale.tick()
    scale.set(weight_g=200)
    assert scale.act("tare")["weight_g"] == 0
    restarted = Scale(scale.state)
    restarted.set(weight_g=250)
    assert restarted.tick()["weight_g"] == 50
    assert restarted.act("preset", tare_raw=-4300)["weight_g"] == 260
    assert "tare_raw from" in restarted.act("preset", tare_raw=2**23)


@pytest.mark.parametrize("loads", [(9000, 5, 6), (6, -9000, 7), (5, 6, 9000)])
def test_one_wrong_conversion_is_ignored(loads):
    scale, rest = Scale(), list(loads)

    def convert():
        scale.now += 0.2
        scale.set(weight_g=rest.pop(0))

    scale.on_call = convert
    assert scale.tick()["weight_g"] == 6


@pytest.mark.parametrize(
    ("fault", "error"),
    [
        ({"state": "absent"}, "does not answer"),
        ({"state": "stuck"}, "stays low"),
        ({"weight_g": -20000}, "overloaded"),
    ],
)
def test_a_fault_is_neither_a_weight_nor_a_tare(fault, error):
    scale = Scale()
    scale.set(**fault)
    assert error in scale.tick()
    assert error in scale.act("tare")
    scale.set(state="ok", weight_g=7)
    assert (scale.tick()["weight_g"], scale.state) == (7, b"")


def test_failing_storage_gives_no_weight_with_a_wrong_tare():
    scale = Scale()
    scale.state_error = "K32_ERR_IO"
    assert scale.tick() == "the saved tare cannot be read"
    assert scale.act("tare") == "the tare cannot be saved"


@pytest.mark.parametrize(
    ("calibration", "added"),
    [("0,100,600,1000,2000,,", 100), ("-25,0,1,0,1,,", 50), ("0,0,250,0,-1000,,", -200)],
)
def test_a_tare_gives_zero_with_any_calibration(calibration, added):
    scale = Scale(env=(env := {"CALIBRATION_WEIGHT_G": calibration}))
    scale.set(weight_g=200)
    assert scale.act("tare")["weight_g"] == 0
    restarted = Scale(scale.state, env=env)
    restarted.set(weight_g=250)
    assert restarted.tick()["weight_g"] == added


def test_a_tare_leaves_the_line_of_an_additional_reading():
    scale = Scale(env={"CALIBRATION_WEIGHT_G": "0,4000,5000,0,1,volume_l,L"})
    readings = scale.act("tare")
    assert (readings["weight_g"], readings["volume_l"]) == (0, -4)


def test_a_disconnected_part_is_reported_within_a_second():
    scale = Scale()
    scale.tick()
    scale.set(state="absent")
    due = scale.now + 10
    assert "does not answer" in scale.tick()
    assert scale.now - due < 1
