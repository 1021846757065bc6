"""The rules module and the drivers decide an output in the same way on every node, and across two."""

from collections.abc import Sequence
from functools import partial
from pathlib import Path
from typing import Any

from kube32.conformance import fault_steps
from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.model.objects import Obj, is_true, name_of, uid_of
from kube32.model.rule_sets import is_rules_pod
from kube32.rules import compile_text

_RULES = """
rules:
- {name: frost, while: pump.healthy, then: pump on}
- {name: dry run, while: dry, then: block pump}
"""
_SEQUENCES = """
rules:
- {name: flush, then: pump on for 1h, retrigger: ignore}
- {name: guarded, if: pump.on, then: pump on for 1s}
"""
_INTERLOCK = "interlocks: [[pump, dry]]"
_HALF_DUTY = 32767


async def _expect_rules(s: Session, *states: str) -> None:
    response = await s.until(
        f"the rules to be {', '.join(states)}",
        lambda: s.send("GET", s.path("Pod", "rules", "proxy/why")),
        lambda found: found.code == 200 and tuple(rule["state"] for rule in found.body["rules"]) == states,
    )
    s.observe("causes", [rule["why"][0] for rule in response.body["rules"]])


async def _expect_pump(b: Bench, level: int) -> None:
    pin = b.layout.free[0]
    await b.s.until(
        f"GPIO {pin} to be at level {level}",
        b.remote.state,
        lambda state: any((each["pin"], each.get("level")) == (pin, level) for each in state["pins"]),
    )


async def _set(s: Session, name: str, *, is_on: bool) -> Any:
    return await s.send("POST", s.path("Pod", f"{name}-driver", "proxy/"), {"action": "set", "on": is_on})


async def _expect_reason(s: Session, name: str, *reasons: str) -> None:
    await s.until(
        f"{name} to have the reason {' or '.join(reasons)}",
        lambda: s.send("GET", s.path("Pod", f"{name}-driver", "proxy/")),
        lambda found: found.code == 200 and found.body.get("reason") in reasons,
    )


async def _compile(b: Bench, flag_node: str, text: str) -> Sequence[Obj]:
    """Starts the Devices, and returns the objects of the rules."""
    s = b.s
    await b.device("pump", "switch", pins={"pin": b.layout.free[0]})
    await b.device("dry", "flag", nodeName=flag_node)
    for name in ("pump", "dry"):
        await s.wait("Pod", f"{name}-driver", "to be Ready", lambda pod: is_true(pod, "Ready"))
    compiled = compile_text(text, Path("rules.yaml"), await s.items("Device"))
    s.expect("the rules are bound to a node", bool(compiled.node), flag_node == b.node)
    return compiled.objects


async def _deploy(b: Bench, flag_node: str) -> Sequence[Obj]:
    """Returns the objects of the rules, once these hold the pump on."""
    s = b.s
    summary, pod = await _compile(b, flag_node, _RULES)
    await s.call("POST", s.path("ConfigMap"), summary)
    await _expect_reason(s, "pump", "no_verdict")
    s.expect("a command before the rules run", (await _set(s, "pump", is_on=True)).code, 400)
    await s.call("POST", s.path("Pod"), pod)
    await _expect_rules(s, "active", "idle")
    await _expect_pump(b, 1)
    return summary, pod


async def _remove(b: Bench, objects: Sequence[Obj]) -> None:
    for obj in objects:
        await b.s.delete(obj["kind"], name_of(obj))
    for name in ("pump", "dry"):
        await b.delete_device(name)


async def _hold_and_block(b: Bench, flag_node: str) -> None:
    s = b.s
    objects = await _deploy(b, flag_node)
    fired = f'kube32_rules_fired_total{{namespace="{s.namespace}",rules="rules",rule="2"}} 0\n'
    await s.until("the rules' metrics", lambda: s.call("GET", "/metrics/devices"), lambda text: fired in text)

    # A forged event only prompts a read, so the block stays idle.
    forged = {"ok": True, "readings": {"on": True}}
    await s.call("POST", f"/apis/kube32.io/v1/namespaces/{s.namespace}/topics/device.dry", forged)
    refusal = await _set(s, "pump", is_on=False)
    s.expect(
        "a command against the hold", (refusal.code, "held by frost" in refusal.body["error"]), (400, True)
    )
    await _expect_pump(b, 1)
    await _set(s, "dry", is_on=True)
    await _expect_rules(s, "overridden", "active")
    await _expect_pump(b, 0)
    refusal = await _set(s, "pump", is_on=True)
    s.expect(
        "a command during the block", (refusal.code, refusal.body.get("error")), (400, "blocked by dry run")
    )
    await _set(s, "dry", is_on=False)
    await _expect_pump(b, 1)
    await _remove(b, objects)


@on_each_board(pods=1)
async def one_board(b: Bench) -> None:
    """A missing verdict, a hold and a block each refuse a manual command."""
    await _hold_and_block(b, b.node)


@on_each_board(nodes=2, pods=1)
async def interlock(b: Bench) -> None:
    """Across two nodes, a manual "on" waits until the rules have turned the other member off."""
    s = b.s
    objects = await _compile(b, next(name for name in s.nodes if name != b.node), _INTERLOCK)
    for obj in objects:
        await s.call("POST", s.path(obj["kind"]), obj)
    await _expect_rules(s)

    async def turn_on_again(name: str) -> Any:
        await _set(s, name, is_on=False)
        return await _set(s, name, is_on=True)

    for name, level in (("pump", 1), ("dry", 0)):
        await s.until(
            f"{name} to wait for its interlock", partial(turn_on_again, name), lambda got: got.code == 202
        )
        await _expect_reason(s, name, "manual")
        await _expect_pump(b, level)
    await _remove(b, objects)


async def _command(s: Session, verb: str, sequence: str) -> Any:
    return await s.send("POST", s.path("Pod", "rules", f"proxy/{verb}"), sequence.encode())


async def _duty(b: Bench, pin: int) -> int:
    """The node drives the pin low once a fade to off has ended."""
    found = next(each for each in (await b.remote.state())["pins"] if each["pin"] == pin)
    return int(found.get("duty", 0))


@on_each_board(pods=1)
async def starts(b: Bench) -> None:
    """A client starts a sequence that has no trigger, and stops it after the pod has been replaced."""
    s = b.s
    await b.device("pump", "switch", pins={"pin": b.layout.free[0]})
    await s.wait("Pod", "pump-driver", "to be Ready", lambda pod: is_true(pod, "Ready"))
    compiled = compile_text(_SEQUENCES, Path("rules.yaml"), await s.items("Device"))
    for obj in compiled.objects:
        await s.call("POST", s.path(obj["kind"]), obj)
    await _expect_rules(s, "idle", "idle")
    refusal = await _command(s, "start", "guarded")
    s.expect(
        "a start against its 'if'", (refusal.code, refusal.body), (409, "its 'if' is not true: not pump.on\n")
    )
    status = (await _command(s, "start", "flush")).body["rules"][0]
    s.expect("the minutes left", round(status["left_ms"] / 60_000), 60)
    await _expect_pump(b, 1)
    s.expect("a second start", (await _command(s, "start", "flush")).code, 409)

    first = uid_of(await s.call("GET", s.path("Pod", "rules")))
    await s.call("DELETE", s.path("Pod", "rules"))
    await s.wait("Pod", "rules", "to be replaced", lambda pod: is_true(pod, "Ready") and uid_of(pod) != first)
    await _expect_rules(s, "idle", "idle")
    s.expect("a stop", (await _command(s, "stop", "flush")).code, 200)
    await _expect_pump(b, 0)
    for obj in compiled.objects:
        await s.delete(obj["kind"], name_of(obj))
    await b.delete_device("pump")


@on_each_board()
async def fades(b: Bench) -> None:
    """A light passes through the levels in between, and an "off" ends its fade at once."""
    s, pin = b.s, b.layout.free[0]
    await b.device("lamp", "light", pins={"pin": pin}, config={"curve": "linear"})
    await s.wait("Pod", "lamp-driver", "to be Ready", lambda pod: is_true(pod, "Ready"))
    path = s.path("Pod", "lamp-driver", "proxy/")
    await s.call("POST", path, {"action": "set", "on": True, "brightness_pct": 50, "over_s": 0.3})
    await s.until("the fade to end", lambda: _duty(b, pin), lambda duty: duty == _HALF_DUTY)
    report = await s.call("POST", path, {"action": "set", "on": False, "over_s": 600})
    s.expect("the start of a fade to off", (report["readings"]["on"], report["level_pct"]), (False, 50))
    await s.until("a level in between", lambda: _duty(b, pin), lambda duty: 0 < duty < _HALF_DUTY)
    report = (await _set(s, "lamp", is_on=False)).body
    s.expect("an off during the fade", (report["fade_end_at"], await _duty(b, pin)), (0, 0))
    await b.delete_device("lamp")


@on_each_board(nodes=2, pods=1)
async def two_boards(b: Bench) -> None:
    """The same, with calls and events between nodes."""
    await _hold_and_block(b, next(name for name in b.s.nodes if name != b.node))


@on_each_board(pods=1, power_cycle=True)
async def control_plane_power_cut(b: Bench) -> None:
    """Rules hold their output after the power cut, and still react to their inputs."""
    s = b.s
    objects = await _deploy(b, b.node)
    await fault_steps.cut_control_plane_power(s)
    await fault_steps.nodes_are_back(s)
    await _expect_pump(b, 1)
    await s.until(
        "the flag to accept a command", lambda: _set(s, "dry", is_on=True), lambda got: got.code == 200
    )
    await _expect_pump(b, 0)
    await _set(s, "dry", is_on=False)  # the flag of the next board gets this value
    await _expect_pump(b, 1)
    await _remove(b, objects)


@scenario("Device", pods=2)
async def end_with_their_namespace(s: Session) -> None:
    """A namespace deletes its pods first, so the pod of the rules must not be replaced then."""
    await s.create("Device", "dry", spec={"driver": "flag", "nodeName": s.nodes[0]})
    await s.wait("Pod", "dry-driver", "to be Ready", lambda pod: is_true(pod, "Ready"))
    text = "rules: [{when: not dry, then: dry on}]"
    for obj in compile_text(text, Path("rules.yaml"), await s.items("Device")).objects:
        await s.call("POST", s.path(obj["kind"]), obj)
    await s.wait(
        "Pod", "rules", "to be protected and Ready", lambda pod: is_rules_pod(pod) and is_true(pod, "Ready")
    )
    await s.call("DELETE", s.path("Namespace", s.namespace))
    await s.gone("Namespace", s.namespace)
