"""The ticks that built-in drivers let their node skip."""

import pytest
from tests.unit.hardware.rig import Running


class Resting(Running):
    def __init__(self, driver, env=(), **config):
        self.hints = []
        super().__init__(driver, env={"K32_IDLE_TICKS": "1", **dict(env)}, **config)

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


@pytest.mark.parametrize(("line", "period_ms"), [("{time}", 60_000), ("{time:%M:%S}", 1000)])
def test_a_display_rests_until_its_time_changes(line, period_ms):
    rig = Resting("ssd1306", env={"DEVICE_INTERVAL_MS": "600000"}, line1=line, utc_offsets="00")
    rig.run(1.3)
    assert rig.hints[-1] == (int(1000 * rig.now) // period_ms + 1) * period_ms


@pytest.mark.parametrize("driver", ["chip-temp", "miniscale"])
def test_a_driver_that_publishes_each_tick_lets_the_node_keep_its_report(driver):
    rig = Resting(driver)
    assert rig.hints == [int(1000 * rig.next_tick - 1000 * rig.tick_s)]
