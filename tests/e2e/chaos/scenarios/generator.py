"""Draws a batch of scenarios for one cluster. A seed always gives the same batch.

The cluster has several projects, whose Devices stay. In each round, every project gets a new rules file and new steps,
and all meet the same power cut. That is one scenario for each project.
"""

import random
from dataclasses import dataclass, replace

from tests.e2e.chaos.scenarios.project import (
    ENTITIES,
    LONG_S,
    OFF,
    ON,
    SHORT_S,
    TOGGLE,
    Button,
    Command,
    Flag,
    Output,
    Project,
    Rule,
)

NODES = ("hub", "shed", "porch", "barn")
# Those of a devkit, without its I2C bus.
_PINS = (1, 2, 4, 5, 6, 7, 10, 11, 12, 13, 14, 15, 16, 17, 18, 21, 39, 40, 41, 42, 47, 48)
_DRIVERS = {"switch": 9, "light": 5, "python": 1, "bus": 1, "pair": 1, "stove": 0.5}
_KINDS = {"hold": 5, "block": 4, "held-off": 2, "state": 4, "press": 6, "release": 2, "sequence": 4}
_PODS_PER_NODE = 16
_STEPS_PER_PHASE = 5
SCENARIOS_PER_ROUND = 2 * len(NODES)


@dataclass(frozen=True)
class Step:
    """A method of `Player`, and its arguments."""

    name: str
    arguments: tuple = ()

    def __str__(self):
        words = [each.name if isinstance(each, Rule) else str(each) for each in self.arguments]
        return f"{self.name}({', '.join(words)})"


@dataclass
class Scenario:
    """The power cut lies between its two phases. `under_way` is a sequence that starts just before the cut."""

    project: Project
    phases: list[list[Step]]
    under_way: Rule | None


@dataclass
class Round:
    """A long one has a pause that outlasts all renewals, and a cut that outlasts the nodes' Leases."""

    cut: tuple[str, ...]
    scenarios: list[Scenario]
    is_long: bool


def draw_batch(seed, count, *, ends_long=False):
    """Returns `count` rounds. More rounds do not change the earlier ones, except for the deletions of the last."""
    projects = _fitting_projects(random.Random(seed))
    rounds = []
    for number in range(1, count + 1):
        chance, is_last = random.Random(f"{seed}/{number}"), number == count
        is_long = is_last and ends_long
        cut = NODES if chance.random() < 0.6 else tuple(chance.sample(NODES, 2))
        cut = tuple(chance.sample(NODES[1:], 2)) if is_long else cut
        scenarios = []
        for hardware in projects:
            project = _Rules(random.Random(chance.random()), hardware).draw()
            phases = _Steps(random.Random(chance.random()), project).phases(is_last=is_last, is_long=is_long)
            sequences = [rule for rule in project.rules if rule.kind.startswith("zones")]
            scenarios.append(Scenario(project, phases, sequences[0] if sequences else None))
        rounds.append(Round(cut, scenarios, is_long))
    return rounds


def _fitting_projects(chance):
    """A project on two boards also uses the next node."""
    homes = list(zip(NODES, NODES[1:] + NODES[:1], strict=True)) * (SCENARIOS_PER_ROUND // len(NODES))
    while True:
        pins = {node: list(_PINS) for node in NODES}
        projects = [_draw_devices(chance, f"s{number}", pair, pins) for number, pair in enumerate(homes)]
        if all(sum(_pods_on(node, project) for project in projects) <= _PODS_PER_NODE for node in NODES):
            return projects


def _draw_devices(chance, name, nodes, pins):
    project = Project(name)
    nodes = nodes if chance.random() < 0.4 else nodes[:1]
    outputs = project.outputs
    while len(outputs) < 2 or (len(outputs) == 2 and chance.random() < 0.2):
        device, driver = f"{name}-{'abc'[len(outputs)]}", _weighted(chance, _DRIVERS)
        node = nodes[len(outputs) % len(nodes)]
        is_limited = chance.random() < (0.3 if driver in ENTITIES else 0.1)
        for entity in ENTITIES.get(driver, ("on",)):
            restore, initial = (not is_limited and chance.random() < share for share in (0.4, 0.25))
            outputs.append(
                Output(device, entity, driver, node, pins[node].pop(), restore, initial, is_limited)
            )
    for number in range(1, chance.choice((2, 2, 3)) + 1):
        project.flags.append(Flag(f"{name}-f{number}", chance.choice(nodes), chance.random() < 0.4))
    if chance.random() < 0.4:
        node = chance.choice(nodes)
        project.button = Button(f"{name}-button", node, pins[node].pop())
    return project


def _pods_on(node, project):
    """The rules of a project on two boards can run on any node."""
    devices = {output.device for output in project.outputs if output.node == node}
    inputs = [part for part in (*project.flags, project.button) if part and part.node == node]
    return len(devices) + len(inputs) + (node in project.nodes or len(project.nodes) > 1)


def _weighted(chance, weights):
    return chance.choices(list(weights), list(weights.values()))[0]


def _commands(output):
    """Those that this output takes, with their weights."""
    commands = {ON: 5, OFF: 4, TOGGLE: 1, Command("on", for_s=SHORT_S): 1}
    if not output.is_limited:
        commands[Command("on", for_s=LONG_S)] = 2
    if output.driver == "light" and not output.is_limited:
        commands |= {Command("on", over_s=SHORT_S): 1, Command("off", over_s=SHORT_S): 1}
    return commands


class _Rules:
    def __init__(self, chance, hardware):
        self.chance, self.project = chance, replace(hardware, rules=[])

    def draw(self):
        project, chance = self.project, self.chance
        if chance.random() < 0.45:
            members = tuple(project.outputs[: chance.choice((2, 2, 3))])
            if sum(each.initial for each in members) < 2:  # the compiler refuses more
                project.interlock = members
        count = chance.randint(2, 5)
        for _ in range(10 * count):
            if len(project.rules) < count:
                self._add_rule(_weighted(chance, _KINDS))
        return project

    def _add_rule(self, kind):
        project, chance = self.project, self.chance
        name, output = f"rule{len(project.rules) + 1}", chance.choice(project.outputs)
        if kind == "sequence":
            self._add_sequence(name)
            return
        outputs = (output,)
        if kind == "block" and chance.random() < 0.6:
            outputs = tuple(each for each in project.outputs if each.device == output.device)
        source = self._source(kind, outputs)
        if source is None:
            return
        command = ON
        if kind == "state":
            command = chance.choice((ON, OFF))
        elif kind in ("press", "release"):
            command = _weighted(chance, _commands(output))
        has_override = kind == "hold" and chance.random() < 0.4
        project.rules.append(Rule(name, kind, source, outputs, command, has_override))

    def _source(self, kind, outputs):
        """One input has at most one rule for an output or an interlock, so their order does not matter."""
        project, chance = self.project, self.chance
        affected = {*outputs, *(partner for each in outputs for partner in project.partners_of(each))}
        taken = {rule.source for rule in project.rules if affected.intersection(rule.outputs)}
        sources = [project.button] if kind in ("press", "release") else project.flags
        free = [source.name for source in sources if source and source.name not in taken]
        return chance.choice(free) if free else None

    def _add_sequence(self, name):
        project, chance = self.project, self.chance
        outputs = [each for each in project.outputs if not each.is_limited]
        lights = [each for each in outputs if each.driver == "light"]
        if any(not rule.source for rule in project.rules):
            return
        if lights and chance.random() < 0.35:
            project.rules.append(Rule(name, "dusk", "", (lights[0],)))
        elif len(outputs) >= 2:
            kind = chance.choice(("zones", "zones-with-off"))
            command = Command("on", for_s=chance.choice((SHORT_S, LONG_S, LONG_S)))
            project.rules.append(Rule(name, kind, "", tuple(chance.sample(outputs, 2)), command))


class _Steps:
    def __init__(self, chance, project):
        self.chance, self.project = chance, project
        self.sequence = next((rule for rule in project.rules if not rule.source), None)
        sources = {rule.source for rule in project.rules}
        self.flags = [flag.name for flag in project.flags if flag.name in sources]
        self.has_button = bool(project.button) and project.button.name in sources

    def phases(self, *, is_last, is_long):
        phases = [self._phase(), self._phase()]
        if is_long:
            phases[0] += [Step("pause"), Step("outlast_renewals"), self._command(ON), Step("resume")]
        elif self.chance.random() < 0.2:
            phases[0].append(Step("pause"))
            phases[1][:0] = [self._command(ON), Step("resume")]
        outputs = self.project.outputs
        if is_last:
            output = self.chance.choice([each for each in outputs if each.driver == "bus"] or outputs)
            phases[1] += [Step("command", (output, ON)), Step("delete_device", (output,))]
        else:
            phases[1] += [Step("delete_rules"), self._command(ON), Step("turn_all_off")]
        return phases

    def _phase(self):
        steps = []
        while len(steps) < _STEPS_PER_PHASE:
            makers = {
                self._command: 6,
                self._race: 3 if self.project.interlock else 1,
                self._flip: 3 * len(self.flags),
                self._click: 4 * self.has_button,
                self._start: 4 * bool(self.sequence),
                self._stop: 1.5 * bool(self.sequence),
                self._restart_driver: 1.5,
                self._restart_rules: 0.7,
                self._pause: 1,
            }
            made = _weighted(self.chance, makers)()
            steps += made if isinstance(made, list) else [made]
        return steps

    def _output(self):
        return self.chance.choice(self.project.outputs)

    def _command(self, command=None):
        output = self._output()
        commands = _commands(output)
        if output.driver == "light" and not output.is_limited:
            commands[Command("off", over_s=LONG_S)] = 2
        return Step("command", (output, command or _weighted(self.chance, commands)))

    def _race(self):
        chance, project = self.chance, self.project
        if project.interlock and chance.random() < 0.8:
            pair = [Step("command", (each, ON)) for each in chance.sample(project.interlock, 2)]
        elif self.flags and chance.random() < 0.5:
            pair = [self._command(ON), self._flip()]
        else:
            output = self._output()
            pair = [Step("command", (output, ON)), Step("command", (output, OFF))]
        return Step("race", tuple(pair))

    def _flip(self):
        return Step("flip", (self.chance.choice(self.flags),))

    def _click(self):
        return Step("click")

    def _start(self):
        rule = self.sequence
        if rule.kind == "dusk":
            return [Step("start_fade", (rule,)), self.chance.choice((self._stop(), self._command()))]
        first, second = rule.outputs
        off = Step("command", (second, OFF))
        interruptions = [
            (),
            (),
            (off,),
            (Step("command", (first, OFF)),),
            (Step("pause"), off, Step("resume")),
            (self._stop(),),
            (Step("start", (rule,)),),
            *[(self._flip(),) for _ in self.flags],
        ]
        return Step("run_zones", (rule, *self.chance.choice(interruptions)))

    def _stop(self):
        return Step("stop", (self.sequence,))

    def _restart_driver(self):
        return Step("restart_driver", (self._output(),))

    def _restart_rules(self):
        return Step("restart_rules")

    def _pause(self):
        chance, project = self.chance, self.project
        output = chance.choice(
            [each for each in project.outputs if project.blocks_of(each)] or project.outputs
        )
        choices = [[Step("restart_driver", (output,)), Step("command", (output, ON))], [self._command()]]
        choices += [[self._flip()]] if self.flags else []
        choices += [[self._click()]] if self.has_button else []
        choices += [[self._race()]] if project.interlock else []
        during = [step for steps in chance.sample(choices, 2) for step in steps]
        return [Step("pause"), *during, Step("resume")]
