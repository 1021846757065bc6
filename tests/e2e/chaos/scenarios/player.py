"""Plays one scenario as its users would, tells the oracle what was acknowledged, and has each step judged."""

from contextlib import closing
from operator import methodcaller as event

from kube32.contract import LIMITS, NAMES
from tests.e2e.chaos.scenarios.judge import Judge, ViolationError
from tests.e2e.chaos.scenarios.oracle import NO, YES, Oracle
from tests.e2e.chaos.scenarios.project import OFF, SHORT_S, ZONE_S, Command
from tests.e2e.chaos.scenarios.site import Client
from tests.e2e.support.desk import CORE, DEVICES
from tests.patience import PATIENCE_S

# For a pin to follow what the rules have already read. They repeat a lost command within 20 s.
REACTION_S = 30
# The rules read each Device at least every 5 s, and skip the presses of a pause of more than 3 s.
_POLL_S, _PAUSE_S = 6, 4.5
_RENEWAL_S = 60
_TRAPS = (LIMITS.pod_exit_trap, LIMITS.pod_exit_arithmetic, LIMITS.pod_exit_memory)
# An event that is acknowledged this soon after a sequence's start certainly precedes its second zone.
_IN_TIME_S = ZONE_S - 2
# Lets a wrong change happen before the next step could justify it.
_DWELL_S = 0.25


class Player:
    """The steps return their events for the oracle, or play them if they have several possible orders."""

    def __init__(self, site, scenario, earlier=None):
        """`earlier` has played the project's previous scenario. Without it, the project is not yet deployed."""
        self.site, self.scenario, self.project = site, scenario, scenario.project
        self.client, self.clock = Client(site), site.clock
        self.is_new = earlier is None
        self.oracle = Oracle(self.project)
        self.judge = Judge(self.project, site.pins, self.oracle, earlier.settled_s if earlier else 0)
        self.began_s = self.settled_s = self.clock.now()
        self.flags = {flag.name: flag.initial for flag in self.project.flags}
        self.folder = site.folder / self.project.name
        self.log = []
        self._outputs = list(self.project.outputs)
        self._rules_pod = f"{CORE}/pods/{self.project.name}-rules"
        self._is_paused, self._paused_on, self._has_rules = False, None, True
        self._started_s = None  # of the sequence that the power cut interrupts

    def note(self, text):
        self.log.append((self.clock.now(), text))

    def play(self, steps):
        for step in steps:
            self.note(str(step))
            self.oracle.play(self._do(step))
            self._settle(reads_drivers=step.name not in ("command", "click", "stop", "pause"))

    def check_for_traps(self):
        """A trap is never right, even if the restart has hidden it from the pins."""
        names = [f"{self.project.name}-rules", *{f"{output.device}-driver" for output in self._outputs}]
        for name in names:
            for status in (
                self.client.get(f"{CORE}/pods/{name}").get("status", {}).get("containerStatuses", [])
            ):
                ends = [status.get(state, {}).get("terminated", {}) for state in ("state", "lastState")]
                if any(end.get("exitCode") in _TRAPS for end in ends):
                    raise ViolationError(5, f"{name} has trapped: {ends}")

    def rules_log(self):
        return self.client.exchange("GET", f"{self._rules_pod}/log?tailLines=25")[1].decode()

    def _do(self, step):
        return getattr(self, step.name)(*step.arguments) or []

    # --- waiting ---

    def _settle(self, *, reads_drivers=True):
        if self._has_rules and not self._is_paused:
            for output in self._outputs:
                if self.project.needs_arbiter(output) and self._outputs == self.project.outputs:
                    self._await_arbiter(output)
        if reads_drivers and not self._is_paused:
            for output in filter(self.project.blocks_of, self._outputs):
                self._await_verdict(output)
        self.clock.sleep(_DWELL_S)
        deadline_s = self.clock.now() + REACTION_S
        while True:
            self.settled_s = self.clock.now()
            if not (due := self.judge.conclude()):
                return
            if self.settled_s > deadline_s:
                raise due
            self.clock.sleep(0.05)

    def _await(self, what, check, invariant=5, timeout_s=PATIENCE_S):
        try:
            return self.clock.poll(what, check, timeout_s)
        except AssertionError as error:
            raise ViolationError(invariant, str(error)) from None

    def _report(self, output):
        return self.client.get(f"{CORE}/pods/{output.device}-driver/proxy/{output.path}")

    def _await_arbiter(self, output):
        """The report, once an "on" no longer waits for the other members of its interlock."""

        def decided():
            report = self._report(output)
            return report.get("reason") != "waiting" and report

        return self._await(f"the interlock decides on {output}", decided, timeout_s=REACTION_S)

    def _await_verdict(self, output):
        is_blocked = self.oracle.blocked(output) == YES

        def has_arrived():
            report = self._report(output)
            is_refusing = "blocked_by" in report or report.get("reason") == "no_verdict"
            return report and is_refusing == is_blocked

        what = f"{output} is {'blocked' if is_blocked else 'released'}"
        self._await(what, has_arrived, self.oracle.why_off(output)[0] if is_blocked else 5, REACTION_S)

    def _rules(self):
        """Each rule's status by name, if the rules have read all their Devices."""
        status = self.client.get(f"{self._rules_pod}/proxy/")
        if not status.get("ready") or status["unavailable"]:
            return {}
        names = [rule.name for rule in self.project.rules] + list(self.flags)
        return dict(zip(names, status["rules"], strict=True))

    def _await_rules(self):
        """Returns their status once they have acted on the present flags."""
        states = {flag: "waiting" if value else "idle" for flag, value in self.flags.items()}

        def has_read():
            rules = self._rules()
            return all(rules[flag]["state"] == state for flag, state in states.items()) and rules

        return self._await("the rules have read their Devices", has_read)

    def _await_recovery(self, outputs):
        """Rules that repeat themselves after a start do so when they next read the driver."""
        for output in outputs:
            self._await(f"{output} responds", lambda output=output: self._report(output))
        if self._is_paused:
            return
        self._await_rules()
        rules = [rule for output in outputs for rule in self.project.rules_of(output, "state", "hold")]
        self.clock.sleep(_POLL_S if any(self.flags[rule.source] for rule in rules) else 1)
        self._await_rules()

    def _must(self, method, path, body=None, client=None):
        status, answer = (client or self.client).send(method, path, body)
        if status >= 300:
            raise ViolationError(5, f"{method} {path}: {status} {answer}")
        return answer

    # --- commands and inputs ---

    def command(self, output, command):
        deadline_s = self.clock.now() + REACTION_S
        while not self._is_accepted(output, command, self.client, f"services/{output.device}"):
            if command.verb != "on" or self.oracle.may_refuse_on(output):
                return [event("refuse_on", output)] if command.verb == "on" else []
            if self.clock.now() > deadline_s:
                raise ViolationError(5, f'{output} refuses "on" without a reason')
            self.clock.sleep(1)
        if command.verb == "off" and self.oracle.held_against_people(output) == YES:
            self.clock.sleep(_POLL_S)
            if self.judge.rises(output):
                raise ViolationError(4, f'"off" for {output} was acknowledged, and then undone by a hold')
            raise ViolationError(5, f'"off" has ended a hold of {output} that has no override')
        return [event("command", output, command)]

    def _is_accepted(self, output, command, client, target):
        status, answer = client.send("POST", f"{CORE}/{target}/proxy/{output.path}", command.request)
        self.note(f"  {output} {command}: {status} {answer.get('error') or answer.get('reason', '')}")
        if status == 202:
            deadline_s = self.clock.now() + REACTION_S
            while answer.get("reason", "waiting") == "waiting" and self.clock.now() < deadline_s:
                self.clock.sleep(0.05)
                answer = client.get(f"{CORE}/{target}/proxy/{output.path}")
            self.note(f"  {output}: {answer.get('reason')}")
            return answer.get("reason") != "no_arbiter"
        if status not in (200, 400, 409):
            raise ViolationError(5, f"{output} {command}: {status} {answer}")
        return status == 200

    def race(self, first, second):
        """Two clients act at the same instant, one through the Service and one through the pod."""

        def send(step, client, target):
            output, command = step.arguments
            if self._is_accepted(output, command, client, target.format(output.device)):
                return [event("command", output, command)]
            return [event("refuse_on", output)] if command.verb == "on" else []

        def do_second():
            return send(second, self.client, "services/{}") if second.name == "command" else self._do(second)

        with closing(Client(self.site)) as other:
            other.get("/version")  # connects
            first_events, second_events = self.clock.side_by_side(
                [lambda: send(first, other, "pods/{}-driver"), do_second]
            )
        self.oracle.play(first_events + second_events, second_events + first_events)
        return [event("excuse", *self.project.outputs)]

    def flip(self, flag):
        value = self.flags[flag] = not self.flags[flag]
        self.note(f"  {flag} is {value}")
        self._must("POST", f"{CORE}/services/{flag}/proxy/", {"action": "set", "on": value})
        if self._is_paused:
            return []
        self._await_rules()
        return [event("see_flag", flag, value)]

    def click(self):
        button = self.project.button
        before = None if self._is_paused else self._await_rules()
        path = f"/api/v1/nodes/{button.node}/proxy/hardware/pulses/{button.pin}"
        self._must("PUT", path, b"low 1 150000 200000")
        if before is None:
            self.clock.sleep(_PAUSE_S)
            return []
        names = [rule.name for rule in self.project.rules if rule.source == button.name]
        self.clock.sleep(0.25)

        def has_fired():
            rules = self._rules()
            return all(rules[name]["fired"] > before[name]["fired"] for name in names)

        self._await("the button's rules fire", has_fired, timeout_s=REACTION_S)
        return [event("click")]

    # --- sequences ---

    def start(self, rule):
        self._must("POST", f"{self._rules_pod}/proxy/start", rule.name.encode())
        return [event("start", rule)]

    def stop(self, rule):
        self._must("POST", f"{self._rules_pod}/proxy/stop", rule.name.encode())
        return [event("stop", rule)]

    def _await_last_action(self, rule):
        self._await(f"{rule.name} ends its wait", lambda: self._rules()[rule.name]["state"] != "waiting")

    def start_fade(self, rule):
        events = self.start(rule)
        self.clock.sleep(SHORT_S)
        self._await_last_action(rule)
        return events

    def run_zones(self, rule, *interruptions):
        first, second = rule.outputs
        began_s = self.clock.now()
        self.oracle.play(self.start(rule))
        is_second_closed = not self.oracle.may_be_on(second)
        events = [each for step in interruptions for each in self._do(step)]
        is_in_time = self.clock.now() - began_s < _IN_TIME_S
        self.clock.sleep(max(0, began_s + ZONE_S + _DWELL_S - self.clock.now()))
        self._await_last_action(rule)
        end = [event("end_wait", rule)]
        self.oracle.play(events + end, *[] if is_in_time else [end + events + end])
        if is_in_time and is_second_closed and not interruptions:
            for at_s in self.judge.rises(first)[:1]:
                if self.judge.was_on(second, at_s):
                    raise ViolationError(5, f"a second start has opened {first} while {second} was open")
        return [event("excuse", first, *self.project.interlock)] if interruptions else []

    # --- pauses and restarts ---

    def _freeze(self, verb, query=""):
        pod = self._await("the rules have a pod", lambda: self.client.get(self._rules_pod))
        container = f"default/{pod['metadata']['name']}/{pod['spec']['containers'][0]['name']}"
        path = f"/api/v1/nodes/{pod['spec']['nodeName']}/proxy/{verb}/{container}{query}"
        self._await(path, lambda: self.client.send("POST", path)[0] == 200)
        self._paused_on = pod["spec"]["nodeName"]

    def pause(self):
        """A node gives no snapshot of pinned rules, so they lose that annotation for a moment."""
        pod = self._await("the rules have a pod", lambda: self.client.get(self._rules_pod))
        policy = pod["metadata"]["annotations"].get(NAMES.ann_migration)
        self._must("PATCH", self._rules_pod, {"metadata": {"annotations": {NAMES.ann_migration: None}}})
        self._freeze("checkpoint", "?leave=frozen")
        self._must("PATCH", self._rules_pod, {"metadata": {"annotations": {NAMES.ann_migration: policy}}})
        self._is_paused = True
        return [event("pause")]

    def outlast_renewals(self):
        self.clock.sleep(_RENEWAL_S + 2)
        return [event("outlast_renewals")]

    def resume(self):
        if not self._is_paused:  # the power cut has restarted them
            return []
        self._freeze("thaw")
        self._is_paused = False
        self._await_rules()
        if self.oracle.restarted_in_pause:
            self._await_recovery(self.oracle.restarted_in_pause)
        return [event("resume", dict(self.flags))]

    def _replace_pod(self, path):
        old = self._await(path, lambda: self.client.get(path)["metadata"]["uid"])
        self._must("DELETE", path)

        def is_replaced():
            pod = self.client.get(path)
            conditions = {each["type"]: each["status"] for each in pod["status"]["conditions"]}
            return pod["metadata"]["uid"] != old and conditions["Ready"] == "True"

        self._await(f"{path} is replaced", is_replaced)

    def _outputs_of(self, device):
        return [output for output in self.project.outputs if output.device == device]

    def restart_driver(self, output):
        outputs = self._outputs_of(output.device)
        self._replace_pod(f"{CORE}/pods/{output.device}-driver")
        self._await_recovery(outputs)
        return [event("restart_drivers", outputs)]

    def restart_rules(self):
        self._replace_pod(self._rules_pod)
        self._await_recovery([])
        return [event("restart_rules", dict(self.flags))]

    # --- the whole project ---

    def deploy(self):
        words = (
            ["deploy", str(self.folder)]
            if self.is_new
            else ["rules", "apply", str(self.folder / "rules.yaml")]
        )
        self.note("deploy" if self.is_new else "rules apply")
        if self.project.may_be_refused:
            self.project.write(self.folder, is_explicit=False)
            printed = self.site.cli(*words, code=None)
            is_refused = not self.client.get(self._rules_pod)
            self.note(f"  {'refused' if is_refused else 'accepted'}: {printed.strip().splitlines()[-1]}")
            if not is_refused:
                return
        self.project.write(self.folder, is_explicit=self.project.may_be_refused)
        self._cli(*words)

    def _cli(self, *words):
        try:
            self.site.cli(*words)
        except AssertionError as error:
            raise ViolationError(5, str(error)) from None

    def begin(self):
        self.began_s = self.clock.now()
        self._await_recovery([])
        self.oracle.play([event("deploy" if self.is_new else "apply_rules", dict(self.flags))])
        self._settle()

    def before_cut(self, nodes):
        """A worker without its control plane freezes and thaws pods by itself, which would end a pause."""
        if self._is_paused and self.site.nodes[0] in nodes and self._paused_on not in nodes:
            self.oracle.play(self.resume())
            self._settle()
        if self.scenario.under_way and not self._is_paused:
            self.note(f"start({self.scenario.under_way.name})")
            self._started_s = self.clock.now()
            self.oracle.play(self.start(self.scenario.under_way), [])

    def after_cut(self, nodes, cut_s):
        self.log.append((cut_s, f"power cut of {', '.join(nodes)}"))
        is_local = len(self.project.nodes) == 1
        has_lost_rules = self.project.nodes <= set(nodes) or not is_local
        if self._is_paused:
            has_lost_rules = self._paused_on in nodes
            self._is_paused = not has_lost_rules
        outputs = [output for output in self.project.outputs if output.node in nodes]
        self._await_recovery(outputs)
        for flag in self.flags:
            self._await(
                f"{flag} responds", lambda flag=flag: self.client.get(f"{CORE}/services/{flag}/proxy/")
            )
        events = [event("restart_drivers", outputs)]
        events += [event("restart_rules", dict(self.flags))] if has_lost_rules else []
        if self._started_s is None:
            self.oracle.play(events)
        else:
            rule = self.scenario.under_way
            self.clock.sleep(max(0, self._started_s + ZONE_S + _DWELL_S - self.clock.now()))
            self._await_last_action(rule)
            end = [event("end_wait", rule)]
            if is_local and has_lost_rules and cut_s - self._started_s < _IN_TIME_S:
                self.oracle.play(events)
                self.oracle.second_zone = NO
            else:
                self.oracle.play(events + end, end + events)
        self._settle()

    def delete_rules(self):
        self.check_for_traps()
        self.judge.interlock_ends_s = self.clock.now()
        self._cli("rules", "delete", self.project.name)
        self._has_rules = False
        return [event("delete_rules")]

    def turn_all_off(self):
        """Prepares the next scenario. The pulse ends the override that the "off" has begun."""
        for command in (OFF, Command("on", for_s=SHORT_S)):
            for output in self.project.outputs:
                self.oracle.play(self.command(output, command))
            self._settle(reads_drivers=False)

    def delete_device(self, output):
        """A part on a bus keeps its level, so its driver must send "off" before it ends."""
        outputs = self._outputs_of(output.device)
        self._outputs = [each for each in self._outputs if each not in outputs]
        self.check_for_traps()
        self._must("DELETE", f"{DEVICES}/{output.device}")
        pod = f"{CORE}/pods/{output.device}-driver"
        self._await(f"{pod} is gone", lambda: self.client.send("GET", pod)[0] == 404)
        driven = [each.duty for each in self.site.pins.of(output.node, output.pin) if each.duty is not None]
        if output.driver == "bus" and any(driven[-1:]):
            raise ViolationError(6, f'{output} was not sent "off" before its Device was deleted')
        return [event("delete_device", outputs)]
