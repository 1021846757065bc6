"""What the rules leave out while nothing happens."""

from collections import Counter

from tests.unit.rules.rig import EXAMPLE, Rig

DRIVERS = [f"{name}-driver" for name in ("button", "relay", "air", "fan", "valve")]


class Counting(Rig):
    def __init__(self, clock="2026-06-01T12:00+02:00"):
        self.reads = Counter()
        super().__init__(EXAMPLE, clock, tick_ms=100)
        self.serials = dict.fromkeys(DRIVERS, 7)
        self.run(6)
        self.reads.clear()

    def _k32_http_call(self, *a):
        self.reads[self._read(*a[2:4]).decode().split("/")[2]] += 1
        return super()._k32_http_call(*a)


def test_a_local_driver_without_a_call_is_not_read_again():
    rig = Counting()
    rig.run(60)
    assert not rig.reads
    assert rig.idle_until_ms > rig.now - rig.boot


def test_a_change_whose_event_is_lost_is_found_as_soon():
    rig = Counting()
    rig.run(60)
    rig.has_events = False
    rig.click()
    rig.serials["button-driver"] += 1
    rig.run(2)
    assert rig.is_on("relay")


def test_a_driver_that_has_ended_is_read_and_found_missing():
    rig = Counting()
    rig.set("air", fault=-113)
    del rig.serials["air-driver"]
    rig.run(8)
    assert "air is unavailable: error -113" in rig.log


def test_without_a_wall_clock_only_reads_can_show_a_pause():
    rig = Counting(clock=None)
    rig.run(10)
    assert rig.reads["air"]
