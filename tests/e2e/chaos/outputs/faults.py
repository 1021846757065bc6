"""The rounds of a run. Each causes one kind of fault, and then everything must agree with the model again."""

import random
import signal
import time
from collections import Counter

import wasmtime

from kube32.contract import NAMES
from kube32.contract.limits import CONSTANTS, limits_for
from tests.e2e.chaos.outputs import drivers, setpoint
from tests.e2e.chaos.outputs.broker import CLUSTER, STATUS, URL
from tests.e2e.chaos.outputs.commands import CALLER, MQTT, ROUTES, Commands, Route
from tests.e2e.chaos.outputs.house import BOARD, CONTROL, NODES, WORKERS
from tests.e2e.chaos.outputs.model import FLOATING, Model
from tests.e2e.chaos.outputs.network import unread_connections
from tests.e2e.chaos.outputs.rules import Rules
from tests.e2e.support.asker import CALL_GRANT
from tests.e2e.support.desk import CORE, DEVICES
from tests.e2e.support.pausing import pausing
from tests.patience import PATIENCE_S
from tests.support.waiting import poll

OUTAGE_S = 600
# After a burst, a board saves a switch's state only every 5 s.
_SAVED_S = 7
_LIMIT_S = 40  # of an output, and less than a hang lasts until the reset
FAULTS = {}


def fault(weight):
    """Registers a round. Each shuffled series of rounds has it `weight` times."""

    def register(method):
        FAULTS[method.__name__] = weight
        return method

    return register


def rounds(seed, names=()):
    """Yields the names of faults, without end."""
    chance = random.Random(seed)
    series = list(names) or [name for name, weight in FAULTS.items() for _ in range(weight)]
    while True:
        yield from chance.sample(series, len(series))


class Run:
    def __init__(self, house, seed):
        self.house, self.model, self.chance = house, Model(house), random.Random(seed)
        self.commands, self.rules = Commands(house, self.model, self.note), Rules(house, self.model)
        self.counts, self._began_s, self._last_note = Counter(), time.monotonic(), ""

    def note(self, text):
        if text != self._last_note:
            print(f"{time.monotonic() - self._began_s:7.1f} {text.rstrip()}", flush=True)
        self._last_note = text

    def summary(self):
        return (
            f"{self.counts.total()} rounds {dict(self.counts)}; {self.commands.executed} commands executed and "
            f"{self.commands.given_up} given up; {self.model.samples} pin samples; "
            f"MQTT was wrong for at most {self.model.longest_stale_s} s"
        )

    def deploy(self):
        house, names = self.house, [output.name for output in self.model.outputs]
        (module := house.folder / "caller.wasm").write_bytes(wasmtime.wat2wasm(CALLER))
        house.cli("push", module)
        drivers.push_runtime(house)
        for output in self.model.outputs:
            house.must("POST", DEVICES, {"metadata": {"name": output.name}, "spec": output.spec()})
        for node in WORKERS:
            names.append(name := f"from-{node}")
            spec = {"selector": {"app": name}, "ports": [{"port": 80}]}
            house.must("POST", f"{CORE}/services", {"metadata": {"name": name}, "spec": spec})
        names.append(setpoint.NAME)
        backends = {name: {"service": {"name": name, "port": {"number": 80}}} for name in names}
        paths = [{"path": f"/{name}", "pathType": "Prefix", "backend": backends[name]} for name in names]
        ingress = {"metadata": {"name": "home"}, "spec": {"rules": [{"http": {"paths": paths}}]}}
        house.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", ingress)
        house.cli("mqtt", "connect", URL, "--cluster", CLUSTER)
        self._await_new_drivers(self.model.outputs)
        for node in WORKERS:
            self._create_caller(node)
        self.rules.deploy()
        self.model.await_agreement()

    def _create_caller(self, node):
        container = {"name": "main", "image": "wasm://caller", "securityContext": CALL_GRANT}
        container["resources"] = {"limits": {"memory": "2Ki"}}
        spec = {"nodeName": node, "containers": [container], "tolerations": [{"operator": "Exists"}]}
        metadata = {"name": f"from-{node}", "labels": {"app": f"from-{node}"}}
        metadata["annotations"] = {"kube32.io/migration": "Never"}
        self.house.must("POST", f"{CORE}/pods", {"metadata": metadata, "spec": spec})

    def _await_new_drivers(self, outputs):
        for output in outputs:
            output.driver_uid = ""
        self.model.await_start({output.name: {output.state(False)} for output in outputs})

    def play(self, name):
        self.note(name)
        self.rules.set_flag(self.chance.choice(self.rules.pumps), self.chance.random() < 0.4)
        for output in self.chance.sample(self.model.outputs, 2):
            self._command(output)
        getattr(self, name)()
        self.model.await_late_packets()
        for output in self.model.outputs:
            if output.is_on is None:
                self._command(output)
        self.model.await_agreement()
        self.rules.await_agreement()
        self.counts[name] += 1

    def _command(self, output, is_on=None, routes=ROUTES):
        is_on = self.chance.random() < 0.7 if is_on is None else is_on
        self.commands.ensure(output, self.chance.choice(routes), is_on)

    def _remote_route(self):
        """An output, a route that reaches it from another node, and a level."""
        output = self.chance.choice(self.model.outputs)
        route = self.chance.choice([route for route in ROUTES if route.node != output.node])
        return output, route, self.chance.random() < 0.5

    @fault(4)
    def packet_loss(self):
        """A command is given up while a link is down. The opposite one follows by any route."""
        output, route, is_on = self._remote_route()
        node = self.chance.choice(sorted(route.passes(output)))
        directions = self.chance.choice([("saddr", "daddr"), ("saddr", "daddr"), ("saddr",), ("daddr",)])
        self.commands.ensure(output, route, not is_on)  # so that the connections are open
        self.note(f"  dropping packets with {' or '.join(directions)} of {node}")
        self.house.network.drop(node, directions)
        self.commands.attempt(output, route, is_on)
        self.house.await_turn(route.node)
        self.model.hold(self.chance.uniform(1, 5))
        self.house.network.repair()
        self._command(output, not is_on, self.chance.choice([[route], ROUTES]))

    @fault(1)
    def lossy_link(self):
        """One sender keeps sending while a third of the packets are lost, which may include its resets."""
        output, route, is_on = self._remote_route()
        self.house.network.drop(self.chance.choice(sorted(route.passes(output))), percent=33)
        for _ in range(6):
            is_on = not is_on
            self.commands.attempt(output, route, is_on, timeout_s=1)
            self.house.await_turn(route.node)
            self.model.check_pins(output.node)
        self.house.network.repair()
        self.commands.ensure(output, route, not is_on)

    @fault(2)
    def stall(self):
        """A node holds a request unread until after its sender has given up. Another sender overtakes it."""
        output, route, is_on = self._remote_route()
        needs_entry = route == MQTT or route.kind == "Service call"  # its node is the one that gives up
        node = self.chance.choice(sorted(route.passes(output) - ({route.node} if needs_entry else set())))
        local, process = Route("Ingress", output.node), self.house.processes[node]
        self.commands.ensure(output, route, not is_on)
        self.note(f"  suspending {node}")
        try:
            self.commands.attempt(output, route, is_on, before=lambda: process.send_signal(signal.SIGSTOP))
            for proxy in (route.node, CONTROL):  # each must learn that its client has left
                if proxy != node:
                    self.house.await_turn(proxy)
            is_overtaken = node != output.node and self.commands.attempt(output, local, not is_on)
        finally:
            process.send_signal(signal.SIGCONT)
        if not is_overtaken:
            self.commands.ensure(output, local, not is_on)

    @fault(1)
    def slow_control_plane(self):
        """It pauses for 1 to 3 s at a time, then for longer. Workers take commands, and a board keeps to its slots."""
        control, limits = self.house.processes[CONTROL], limits_for("board")
        slots = 1 + limits.node_request_slots + limits.node_publish_slots  # the first is the Lease's
        slots += self.house.must("GET", f"{CORE}/pods/far-rules")["spec"].get("nodeName") == BOARD  # a call
        dial, values = setpoint.Setpoint(self.house), range(1, 11)
        with pausing(control, self.chance.random()):
            for node in WORKERS * 3:
                self._command_locally(node)
                time.sleep(1)
        control.send_signal(signal.SIGSTOP)
        try:
            for value in values:
                dial.set(value)
                for output in self.model.on(BOARD):
                    self.commands.ensure(output, Route("Ingress", BOARD), not output.is_on)
                time.sleep(1)
                waiting = unread_connections(control.pid, 6443, self.house.network.addresses[BOARD])
                assert waiting <= slots, f"{BOARD} has {waiting} requests in flight"
        finally:
            control.send_signal(signal.SIGCONT)
        # Waiting readings collapse into the newest. Only those that were in flight may arrive too.
        replayed = dial.shown_until(values[-1]).intersection(values)
        assert len(replayed) <= len(values) // 2, f"{BOARD} has queued the values {sorted(replayed)}"
        dial.remove()

    @fault(1)
    def outage(self, timed=()):
        """A node has no network for ten minutes, and no output changes."""
        node = self.chance.choice([CONTROL, *NODES])
        for output in self.model.outputs:
            self._command(output, True)
        for output in timed:
            self.commands.ensure(output, self.chance.choice(ROUTES), True, for_s=OUTAGE_S / 2)
        self.note(f"  {node} is cut off")
        self.house.network.drop(node)
        limited_s = self._now_s() + OUTAGE_S / 3

        def advance(seconds):
            for output in timed if self._now_s() + seconds > limited_s else ():
                output.possible.add(output.state(False))
            self.house.clocks.advance(seconds)
            time.sleep(0.1)
            self.model.check_pins()

        # Until the nodes are lost, a large step would count as a pause of the control plane.
        deadline_s = time.monotonic() + PATIENCE_S
        for name in WORKERS if node == CONTROL else [node]:
            while NAMES.taint_unreachable not in str(self.house.must("GET", f"/api/v1/nodes/{name}")["spec"]):
                assert time.monotonic() < deadline_s, f"{name} is not declared lost"
                advance(0.5)
        for _ in range(OUTAGE_S // 10):
            advance(10)
        self.rules.await_level(self.rules.far, 0)  # its rules are paused, or lack a Device
        self.rules.await_level(self.rules.near, int(not self.rules.near.is_dry))
        off = {output.name: output.state(False) for output in timed}
        self.model.watch_pins("the time limits expire", lambda states: off.items() <= states.items())
        for output in timed:
            output.possible = {off[output.name]}
        if node in WORKERS:
            self._command_locally(node, timed)
        self.house.network.repair()
        self.model.await_agreement()
        self.model.hold(5)  # an eviction would show only now

    @fault(1)
    def outage_with_time_limits(self):
        self.outage(self.chance.sample(self.model.outputs, 2))

    def _now_s(self):
        return time.monotonic() + self.house.clocks.monotonic_ahead_s

    @fault(2)
    def rules_edit(self):
        """An edit ends a hold, which must not return when the rules' node then loses power."""
        pump = self.chance.choice(self.rules.pumps)
        self.rules.set_flag(pump, False)
        self.rules.apply(pump, holds=False)
        self.rules.await_level(pump, 0)
        pump.must_be_off = True
        self.power_cut([self.house.must("GET", f"{CORE}/pods/{pump.name}-rules")["spec"]["nodeName"]])
        self.model.await_agreement()
        self.model.hold(3)
        pump.must_be_off = False
        self.rules.apply(pump)

    @fault(1)
    def broker_restart(self):
        self.house.broker.stop()
        for output in self.chance.sample(self.model.outputs, 2):
            self._command(output, not output.is_on, [route for route in ROUTES if route != MQTT])
        self.house.broker.start()

    @fault(1)
    def broker_wipe(self):
        """A user clears the retained messages, and restarts Home Assistant."""
        broker = self.house.broker
        for topic in sorted(broker.latest.copy(), key=lambda topic: topic == STATUS):
            if not topic.endswith("/set"):
                broker.publish(topic, "", retain=True)
        broker.publish("homeassistant/status", "online")
        broker.publish("wiped", marker := str(self.counts.total()))
        poll("the broker has cleared the topics", lambda: broker.latest.get("wiped") == marker)

    @fault(3)
    def burst(self):
        output, route = self.chance.choice(self.model.outputs), self.chance.choice([MQTT, MQTT, *ROUTES])
        levels = [self.chance.random() < 0.5 for _ in range(40)]
        self.commands.burst(output, route, [*levels, not levels[-1]])

    @fault(1)
    def restore(self):
        """After the backup, outputs are switched and a Device is rewired. Only that edit is undone."""
        house = self.house
        edited = self.chance.choice([output for output in self.model.outputs if not output.restores])
        for output in self.model.on(CONTROL):  # a backup has the saved state of a Python output
            self._command(output, False)
        self._await_saved_states()
        backup = house.create_backup()
        self._command(edited, False)  # otherwise an inverted pin would keep its level
        edited.rewire()
        house.must("PATCH", f"{DEVICES}/{edited.name}", {"spec": edited.spec()})
        self._await_new_drivers([edited])
        for output in self.model.outputs:
            self._command(output, False if output is edited else None)
        house.power_off(CONTROL)
        house.erase(CONTROL)
        target = ("--control-plane", "devkit-octal") if house.is_firmware else ()
        self.note(house.cli("backup", "restore", backup, "--data-dir", house.folder / CONTROL, *target))
        house.power_on(CONTROL)
        edited.rewire()
        self._await_new_drivers([edited, *self.model.on(CONTROL)])
        house.await_ready(CONTROL)

    @fault(1)
    def node_removal(self):
        """Its outputs are released. It is then erased, and joins again."""
        house, node = self.house, self.chance.choice(WORKERS)
        outputs = self.model.on(node)
        self._command(outputs[0], True)
        self.note(house.cli("node", "remove", node))
        for output in outputs:
            output.possible = {FLOATING}
        self.model.check_pins(node)
        poll("MQTT shows it", lambda: all(house.broker.shown(output.name) is None for output in outputs))
        house.power_off(node)
        house.erase(node)
        house.power_on(node)
        self._await_new_drivers(outputs)
        house.await_ready(node)
        self._create_caller(node)

    @fault(2)
    def power_cut(self, nodes=()):
        """Of one node or all. Workers then work alone before the control plane is back."""
        nodes = nodes or self.chance.choice([*([node] for node in NODES), [*WORKERS, CONTROL]])
        self._await_saved_states()
        self.note(f"  of {', '.join(nodes)}")
        for node in nodes:
            self.house.power_off(node)
        for node in nodes:
            self._boot(node)
        for node in nodes:
            self.house.await_ready(node)
            self.house.await_turn(node)

    def _await_saved_states(self):
        self.model.hold(
            max(output.commanded_s for output in self.model.outputs) + _SAVED_S - time.monotonic()
        )

    def _choose_chip(self):
        node = self.chance.choice(sorted(self.house.chips))
        self.note(f"  of {node}")
        self._await_saved_states()
        return node, self.house.chips[node]

    def _restarted_states(self, node):
        return {one.name: one.state(one.restores and one.is_on) for one in self.model.on(node)}

    def _await_restart(self, node, expected):
        """The pins may keep their levels until they are released, and then float until their drivers start.

        The first match can be the levels from before the crash. Once the node is Ready, it has released those.
        """
        for _ in range(2):
            for output in self.model.on(node):
                output.possible |= {FLOATING}
            self.model.await_at_chip(node, expected)
            self.house.await_ready(node)
        self.house.await_turn(node)

    @fault(1)
    def crash(self):
        """A panic resets only a chip's CPUs."""
        node, chip = self._choose_chip()
        self.house.halt(node)
        chip.crash(is_first=True)
        self.house.power_on(node)
        self._await_restart(node, self._restarted_states(node))

    @fault(1)
    def crash_loop(self):
        """After three crashes in a row no driver starts, so the boot itself must release the pins."""
        node, chip = self._choose_chip()
        expected = self._restarted_states(node)
        for count in range(CONSTANTS.board_crashes):
            if count:
                self._await_restart(node, expected)
            self.house.halt(node)
            chip.crash(is_first=count == 0)
            self.house.power_on(node)
        self.model.await_at_chip(node, dict.fromkeys(expected, FLOATING))
        self.house.power_off(node)
        self.house.power_on(node)
        self._await_restart(node, expected)

    @fault(2)
    def hang(self):
        """A time limit ends while the node's task hangs, and no other output changes until the reset."""
        node, chip = self._choose_chip()
        timed, process = self.chance.choice(self.model.on(node)), self.house.processes[node]
        self.commands.ensure(timed, self.chance.choice(ROUTES), True, for_s=_LIMIT_S)
        self._await_saved_states()
        chip.hang()
        self.house.clocks.advance(_LIMIT_S)
        states = {one.name: one.state(one is not timed and one.is_on) for one in self.model.on(node)}
        self.model.await_at_chip(node, states)
        assert process.poll() is None, "the time limit ended only with the reset"
        if self.chance.random() < 0.5:
            chip.end_hang()
            return
        self.house.clocks.advance(CONSTANTS.board_stuck_ms / 1000)
        process.wait(PATIENCE_S)
        self.house.halt(node)
        chip.crash(is_first=True)
        self.house.power_on(node)
        self._await_restart(node, self._restarted_states(node))

    @fault(2)
    def boot_without_network(self):
        """The router returns later than a board, which is the control plane where that is the firmware."""
        node = CONTROL if CONTROL in self.house.chips else BOARD
        chip, expected = self.house.chips[node], self._restarted_states(node)
        self._await_saved_states()
        self.house.power_off(node)
        chip.set_access_point(False)
        self.house.network.drop(node)
        self.house.power_on(node)
        for output in self.model.on(node):
            output.possible = {FLOATING}
        self.model.await_at_chip(node, expected)
        output, local = self.model.on(node)[0], Route("Ingress", node)
        is_on = not output.is_on
        poll("a local command", lambda: self.commands.attempt(output, local, is_on))
        states = expected | {output.name: output.state(is_on)}
        self.model.await_at_chip(node, states)
        self.house.network.repair()
        chip.set_access_point(True)

        def has_joined():
            assert self.model.at_chip(node) == states, "an output changed when the network returned"
            return (self.house.folder / node / "ready.json").exists()

        poll(f"{node} is Ready", has_joined)

    @fault(1)
    def control_plane_restart(self):
        self.house.power_off(CONTROL, is_graceful=True)
        self.model.hold(self.chance.uniform(0, 5))
        self._boot(CONTROL)
        self.house.await_ready(CONTROL)

    def _boot(self, node):
        expected = {one.name: {one.state(one.restores and one.is_on)} for one in self.model.on(node)}
        for output in self.model.on(node):
            output.possible = {FLOATING}
        self.house.power_on(node)
        if CONTROL in self.house.processes:
            self.model.await_start(expected)
            return
        # A kubelet listens only once it has joined. Its pins are compared then.
        for output in self.model.on(node):
            output.possible = expected[output.name]
            shown = poll(f"{output.name} responds", lambda one=output: self.commands.read(one))
            assert shown["on"] == output.is_on, f"wrong reading: {shown} for {output}"
        self._command_locally(node)

    def _command_locally(self, node, busy=()):
        """Switches an output of a worker through a pod on the same node."""
        for output in [output for output in self.model.on(node) if output not in busy][:1]:
            self.commands.ensure(output, Route("Service call", node), not output.is_on)
