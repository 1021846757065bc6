"""At a graceful stop, a driver saves what the node's write limit has delayed."""

import pytest

from tests.devices import rig
from tests.devices.commands import OFF, ON, commands_of
from tests.unit.hardware.stored import Number

AGAIN = -11


def stop_after_refusal(device, action):
    """Returns whether the stop has changed the saved state."""
    before, device.error = device.state, AGAIN
    device.send(action)
    device.error = 0
    device.exports["k32_stop"](device.store)
    return device.state != before


def limited(base):
    """Only saves meet the limit, whereas the rig's `error` also fails loads."""

    class Limited(base):
        def host(self, name, signature):
            def load(pointer, capacity):
                self.write(pointer, self.state[:capacity])
                return len(self.state) or -2

            return load if name == "k32_state_load" else super().host(name, signature)

    return Limited


@pytest.mark.parametrize("kind", ["flag", "c-pin", "python-bus"])
def test_an_off_is_not_restored_as_the_earlier_on(kind):
    device = limited(rig.Driver)(kind, restore="true")
    device.send(ON)
    assert stop_after_refusal(device, OFF)
    assert device.restarted(restore="true").request("GET /")["readings"]["on"] is False


@pytest.mark.parametrize("kind", ["python-climate-declared-pin", "c-climate-declared-bus"])
def test_a_climates_target_is_saved(kind):
    device = limited(rig.Driver)(kind, all_restore="true")
    device.send(commands_of(kind)[1])
    assert stop_after_refusal(device, {"action": "set", "target_c": 23})
    assert b'"target_c":23' in device.state.replace(b" ", b"")


def test_a_strips_color_is_saved():
    device = limited(Number)("strip", pixels=1, restore="true")
    assert stop_after_refusal(device, {"action": "set", "color": "#123456"})
    assert device.state == bytes.fromhex("563412")
