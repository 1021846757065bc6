"""The driver `button` on a fake clock, with noise on its pin and with a node that stalls."""

import pytest
from tests.unit.hardware.rig import Running

from kube32.contract import ABI
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.hardware.pulses import DebouncedInput


class Button(Running):
    """`refusal` is the result of a node that cannot debounce the pin, where the driver samples it."""

    def __init__(self, refusal=None, **config):
        self.refusal = refusal
        super().__init__("button", **config)
        self.run(0.1)
        self.events.clear()

    def host(self, name, signature):
        usual = super().host(name, signature)
        if name == "esp32_gpio_set_mode" and self.refusal:
            return lambda pin, mode: ABI.errors[self.refusal] if mode > 3 else usual(pin, mode)
        if name == "esp32_delay_ms":
            return lambda ms: self.sleep(ms / 1000)
        return usual

    def stall(self, seconds):
        self.now += seconds

    @property
    def changes(self):
        return [tuple(event["readings"].values()) for event in self.events]


on_each_node = pytest.mark.parametrize("refusal", [None, "K32_ERR_INVAL"], ids=["interrupts", "polling"])


@on_each_node
@pytest.mark.parametrize(
    ("debounce_ms", "width_ms", "period_ms"),
    [(30, 4, 16.667), (40, 3, 20.1), (500, 2, 10.01), (30, 25, 40.1)],
)
def test_noise_is_no_press(refusal, debounce_ms, width_ms, period_ms):
    button = Button(refusal, debounce_ms=debounce_ms)
    button.apply(False, 1000, width_ms, period_ms)
    button.run(3)
    assert button.changes == []


@on_each_node
def test_a_level_that_lasts_counts_once(refusal):
    button = Button(refusal)
    button.apply(False, 3, 45, 200)
    button.run(1)
    assert button.changes == [(pressed, presses) for presses in (1, 2, 3) for pressed in (True, False)]


def test_presses_during_a_stall_are_reported_in_order():
    button = Button()
    button.apply(False, 2, 100, 200)
    button.stall(0.7)
    button.run(0.1)
    assert button.changes == [(True, 1), (False, 1), (True, 2), (False, 2)]


def test_a_door_that_opens_during_a_stall_is_reported():
    door = Button(**{"class": "door"})
    door.apply(False)
    door.run(0.1)
    door.board.pins[1].drive(True, door.board.pins[1].train, door.board.now_us)
    door.stall(0.1)
    door.apply(False)
    door.stall(0.4)
    door.run(0.1)
    assert door.changes == [(False,), (True,), (False,)]


def test_a_press_during_a_long_pause_is_stale():
    button = Button()
    button.apply(False, 1, 100, 200)
    button.stall(10)
    button.run(1)
    assert button.changes == []


def test_a_flood_of_edges_is_no_press():
    button = Button()
    button.apply(False, 20_000, 0.009, 0.01)
    button.run(0.5)
    assert button.changes == []
    button.apply(False)
    button.run(0.1)
    assert button.changes == [(True, 1)]


def test_a_button_beyond_the_debounced_inputs_still_works():
    button = Button("K32_ERR_BUSY")
    button.apply(False)
    button.run(0.1)
    assert button.changes == [(True, 1)]


def test_buttons_leave_the_pulse_counters_to_meters():
    button = Button()
    for pin in range(2, 2 + HARDWARE_LIMITS.pulse_counters):
        button.board.pins[pin].counter = DebouncedInput(1000, True, 0)
    assert button.calls.call("k32_pulse_count", 1, 0, 1000, 2048) == 0
