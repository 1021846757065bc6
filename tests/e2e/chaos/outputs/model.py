"""What each switch's pin may show, and the comparison with the pin, the API and MQTT.

A wrong pin or reading fails at once. Everything else only has to happen within PATIENCE_S, except that MQTT may
be wrong for a limited time, which counts only while the cluster is seen to respond. So load causes no false alarm.
"""

import time
from dataclasses import dataclass, field

from kube32.contract.mqtt import STATUS_PATH
from kube32.model.objects import is_true, name_of, status_of, uid_of
from tests.e2e.chaos.outputs import drivers
from tests.e2e.chaos.outputs.house import BOARD, CONTROL, LAPTOP
from tests.e2e.support.desk import CORE, DEVICES
from tests.patience import PATIENCE_S
from tests.support.waiting import poll

FLOATING = frozenset()
PAUSE_S = 0.5
# Twice the promised 5 s, because a node can be descheduled between two of the samples.
STALE_LIMIT_S = 10


@dataclass
class Output:
    """`possible` has the states that its `pins` may be in. A state is a set of (pin, level)."""

    name: str
    node: str
    pins: tuple[int, ...]
    """The pin that it uses, and perhaps a spare one."""
    restores: bool = False
    is_active_low: bool = False
    python: str = field(default="", repr=False)
    possible: set = field(default_factory=lambda: {FLOATING})
    driver_uid: str = ""
    """Empty while its pod may be replaced."""
    commanded_s: float = 0

    def spec(self):
        config = {"restore": self.restores, "active": "low" if self.is_active_low else "high"}
        return drivers.spec_for(self.python) | {
            "nodeName": self.node,
            "pins": {"pin": self.pins[0]},
            "config": config,
        }

    def rewire(self):
        """Moves it to the spare pin, or else inverts it. A second call undoes that."""
        self.pins = self.pins[::-1]
        self.is_active_low ^= len(self.pins) == 1

    def state(self, is_on):
        return frozenset({(self.pins[0], int(is_on != self.is_active_low))})

    @property
    def is_on(self):
        """None unless it is certain."""
        return next((is_on for is_on in (True, False) if self.possible == {self.state(is_on)}), None)


def outputs():
    """The names have the same length, which the calling pod relies on."""
    return [
        Output("bell", CONTROL, (4, 5), restores=True, python=drivers.ON_PIN),
        Output("pump", BOARD, (1,)),
        Output("lamp", BOARD, (2,), restores=True, is_active_low=True),
        Output("vent", LAPTOP, (4, 5), is_active_low=True, python=drivers.ON_PIN),
        Output("gate", LAPTOP, (6, 7), restores=True),
    ]


class Model:
    def __init__(self, house):
        self.house, self.outputs = house, outputs()
        self.samples, self.longest_stale_s = 0, 0.0
        self.on_levels = lambda node, levels: None

    def on(self, node):
        return [output for output in self.outputs if output.node == node]

    def check_pins(self, *nodes):
        """Fails if a pin is in an impossible state. Returns the states on the nodes that respond, by name."""
        found = {}
        for node in nodes or list(self.house.processes):
            if (levels := self.house.outputs(node)) is None:
                continue
            self.on_levels(node, levels)
            for output in self.on(node):
                state = frozenset((pin, levels[pin]) for pin in output.pins if pin in levels)
                assert state in output.possible, (
                    f"wrong pin: {output.name} on {node} has {_described(state)}, "
                    f"but should have {' or '.join(map(_described, output.possible))}"
                )
                found[output.name] = state
                self.samples += 1
        return found

    def at_chip(self, node):
        """The states of a firmware node's outputs, by name. It needs no response from the node."""
        levels = self.house.chips[node].pins()
        return {
            one.name: frozenset((pin, levels[pin]) for pin in one.pins if pin in levels)
            for one in self.on(node)
        }

    def await_at_chip(self, node, expected):
        """Waits until the chip shows the `expected` states. Meanwhile it may show only possible ones."""

        def is_reached():
            states = self.at_chip(node)
            for output in self.on(node):
                allowed = output.possible | {expected[output.name]}
                assert states[output.name] in allowed, (
                    f"wrong pin: {output} has {_described(states[output.name])}"
                )
            return states == expected

        poll(f"the pins of {node} are {expected}", is_reached)
        for output in self.on(node):
            output.possible = {expected[output.name]}

    def watch_pins(self, what, is_over):
        """Checks the pins until `is_over` is true of their states."""
        deadline_s = time.monotonic() + PATIENCE_S
        while not is_over(self.check_pins()):
            assert time.monotonic() < deadline_s, f"not within {PATIENCE_S} s: {what}"
            time.sleep(PAUSE_S)

    def hold(self, seconds):
        end_s = time.monotonic() + seconds
        self.watch_pins("the pause ends", lambda _: time.monotonic() >= end_s)

    def await_start(self, expected):
        """Waits for drivers that are starting. `expected` has the states that each may end in, by name."""
        starting = [output for output in self.outputs if output.name in expected]
        for output in starting:
            output.possible |= {FLOATING, *expected[output.name]}

        def have_started(states):
            for output in starting:
                if states.get(output.name) in expected[output.name]:
                    output.possible = {states[output.name]}
            return all(output.possible <= expected[output.name] for output in starting)

        self.watch_pins(f"the drivers of {', '.join(expected)} set their pins", have_started)

    def await_late_packets(self):
        """Afterwards, no abandoned request is left in the network."""
        self.watch_pins("TCP stops retransmitting", lambda _: not self.house.is_retransmitting())
        for node in self.house.processes:
            self.house.await_turn(node)
        self.hold(PAUSE_S)

    def await_agreement(self):
        """Waits until the API and MQTT show every output as it is. No command may be in doubt."""
        deadline_s, stale_s = time.monotonic() + PATIENCE_S, {output.name: 0.0 for output in self.outputs}
        while True:
            began_s = time.monotonic()
            self.check_pins()
            readable = [output for output in self.outputs if self._is_readable(output)]
            is_connected = self.house.api("GET", STATUS_PATH)[1].get("connected")
            is_working = is_connected and not self.house.is_retransmitting()
            is_prompt = time.monotonic() - began_s < 2 * PAUSE_S
            pending = [f"{one.name} cannot be read" for one in self.outputs if one not in readable]
            for output in readable:
                if (shown := self.house.broker.shown(output.name)) != output.is_on:
                    pending.append(f"MQTT shows {output.name} as {'unavailable' if shown is None else shown}")
                if shown == (not output.is_on) and is_working and is_prompt:
                    stale_s[output.name] += PAUSE_S
                    assert stale_s[output.name] <= STALE_LIMIT_S, (
                        f"wrong for {STALE_LIMIT_S} s: {pending[-1]}"
                    )
            if not (pending := pending or self._pending_in_api()):
                break
            assert time.monotonic() < deadline_s, f"after {PATIENCE_S} s: {'; '.join(pending)}"
            time.sleep(PAUSE_S)
        self.longest_stale_s = max(self.longest_stale_s, *stale_s.values())

    def _is_readable(self, output):
        status, report = self.house.api("GET", f"{CORE}/services/{output.name}/proxy/")
        if status == 200:
            assert report["readings"]["on"] == output.is_on, f"wrong reading: {report} for {output}"
        return status == 200

    def _pending_in_api(self):
        devices, pods, nodes = (
            {name_of(obj): obj for obj in self.house.must("GET", path)["items"]}
            for path in (DEVICES, f"{CORE}/pods", "/api/v1/nodes")
        )
        pending = [f"node {name} is not Ready" for name, node in nodes.items() if not is_true(node, "Ready")]
        pending += [f"pod {name} is not Ready" for name, pod in pods.items() if not is_true(pod, "Ready")]
        for output in self.outputs:
            device, pod = devices[output.name], pods.get(f"{output.name}-driver", {})
            wiring = device["spec"]["pins"]["pin"], device["spec"]["config"]["active"] == "low"
            assert wiring == (output.pins[0], output.is_active_low), f"wrong spec: {device} for {output}"
            assert output.driver_uid in ("", uid_of(pod)), f"the driver of {output.name} was replaced"
            if (status_of(device).get("phase"), status_of(device).get("health")) != ("Running", "Healthy"):
                pending.append(f"Device {output.name} has the status {status_of(device)}")
        for output in () if pending else self.outputs:
            output.driver_uid = uid_of(pods[f"{output.name}-driver"])
        return pending


def _described(state):
    return " and ".join(f"GPIO {pin} {'high' if level else 'low'}" for pin, level in state) or "no output"
