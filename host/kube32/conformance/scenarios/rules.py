"""The rules module decides an output in the same way on every node, with its Devices on one node or on two."""

from pathlib import Path
from typing import Any

from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.session import Session
from kube32.formats.objects import is_true, name_of
from kube32.rules import compile_text

_RULES = """
rules:
- {name: frost, while: pump.healthy, then: pump on}
- {name: dry run, while: dry, then: block pump}
"""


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


async def _hold_and_block(b: Bench, flag_node: str) -> None:
    s = b.s
    await b.device("pump", "switch", pins={"pin": b.layout.free[0]})
    await b.device("dry", "flag", nodeName=flag_node)
    for name in ("pump", "dry"):
        await s.wait("Pod", f"{name}-driver", "to be Ready", lambda pod: is_true(pod, "Ready"))
    compiled = compile_text(_RULES, Path("rules.yaml"), await s.items("Device"))
    s.expect("the rules are bound to a node", bool(compiled.node), flag_node == b.node)
    for obj in compiled.objects:
        await s.call("POST", s.path(obj["kind"]), obj)
    await _expect_rules(s, "active", "idle")
    await _expect_pump(b, 1)
    fired = f'kube32_rules_fired_total{{namespace="{s.namespace}",rules="rules",rule="2"}} 0\n'
    await s.until("the rules' metrics", lambda: s.call("GET", "/metrics/devices"), lambda text: fired in text)

    # A forged event only prompts a read, so the block stays idle.
    forged = {"ok": True, "readings": {"on": True}}
    await s.call("POST", f"/apis/kube32.io/v1/namespaces/{s.namespace}/topics/device.dry", forged)
    s.expect(
        "the rule that holds the pump", (await _set(s, "pump", is_on=False)).body.get("held_by"), "frost"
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

    for obj in compiled.objects:
        await s.delete(obj["kind"], name_of(obj))
    for name in ("pump", "dry"):
        await b.delete_device(name)


@on_each_board(pods=1)
async def one_board(b: Bench) -> None:
    """A hold takes its output back from a manual command, and a block refuses one."""
    await _hold_and_block(b, b.node)


@on_each_board(nodes=2, pods=1)
async def two_boards(b: Bench) -> None:
    """The same, with calls and events between nodes."""
    await _hold_and_block(b, next(name for name in b.s.nodes if name != b.node))
