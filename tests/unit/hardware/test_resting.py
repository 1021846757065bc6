"""The ticks that built-in drivers let their node skip."""

import pytest
from tests.unit.hardware.rig import Running


class Resting(Running):
    def __init__(self, driver):
        self.hints = []
        super().__init__(driver, env={"K32_IDLE_TICKS": "1"})

    def host(self, name, signature):
        return self.hints.append if name == "k32_idle_until" else super().host(name, signature)


@pytest.mark.parametrize("driver", ["button", "number", "switch", "light"])
def test_a_read_does_not_end_the_rest(driver):
    rig = Resting(driver)
    rig.run(1)
    until_ms = rig.hints[-1]
    assert until_ms > 1000 * (rig.now + 3)
    rig.hints.clear()
    assert rig.request("GET /")["ok"]
    assert rig.hints == [until_ms]
