"""The last command wins, only a command or an edit changes an output, and a node works without the control plane."""

import asyncio
import struct
from typing import Any

from kube32.conformance import fault_steps, pods
from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.contract import ABI, NAMES
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.model.objects import is_true, uid_of

_HOUR_MS = 3_600_000


async def _set(b: Bench, name: str, kind: str = "Pod", **members: Any) -> None:
    path = b.s.path(kind, f"{name}-driver" if kind == "Pod" else name, "proxy/")
    await b.s.call("POST", path, {"action": "set", **members})


async def _driver(s: Session, name: str, replaced: str = "") -> str:
    """The UID of a Device's pod, once that is Ready and not the replaced one."""
    return uid_of(
        await s.wait(
            "Pod",
            f"{name}-driver",
            "to be Ready",
            lambda pod: is_true(pod, "Ready") and uid_of(pod) != replaced,
        )
    )


async def _switch(b: Bench, name: str, index: int, **config: Any) -> int:
    """Creates a switch and turns it on. Returns its pin."""
    pin = b.layout.free[index]
    await b.device(name, "switch", pins={"pin": pin}, config=config)
    await _driver(b.s, name)
    await _set(b, name, on=True)
    return pin


async def _await_level(b: Bench, pin: int, level: int) -> None:
    await b.s.until(
        f"GPIO {pin} to be an output at level {level}",
        b.remote.state,
        lambda state: (
            [pin, "output", level] in ([p["pin"], p["mode"], p.get("level")] for p in state["pins"])
        ),
    )


@on_each_board()
async def commands_and_time_limits(b: Bench) -> None:
    pin = await _switch(b, "lamp", 0, **{"active": "low", "max-on-s": 3600})
    for kind, is_on in (("Service", False), ("Pod", True), ("Pod", False), ("Service", True)):
        await _set(b, "lamp", kind, on=is_on)
        await b.expect_pin(pin, mode="output", level=int(not is_on))
    too_long = {"action": "set", "on": True, "for_s": 3601}
    await b.s.compare("for_s above max-on-s", 400, "POST", b.s.path("Pod", "lamp-driver", "proxy/"), too_long)
    await _set(b, "lamp", on=True, for_s=0.3)
    await _await_level(b, pin, 1)
    await b.delete_device("lamp")
    await b.expect_pin(pin, mode="input")


@on_each_board()
async def pin_timeouts(b: Bench) -> None:
    """The node ends an output that a pod has given a timeout, without a further call of that pod."""
    await b.start("a", "esp32.io/gpio-1")
    await b.expect(ABI.errors["K32_ERR_PERM"], "a", "k32_gpio_timeout", 2, 0, 100)
    await b.expect(ABI.errors["K32_ERR_INVAL"], "a", "k32_gpio_timeout", 1, 0, -1)
    await b.expect(0, "a", "k32_pwm_set", 1, 50, 4915)
    await b.expect(0, "a", "k32_gpio_timeout", 1, 0, _HOUR_MS)
    await b.expect_pin(1, mode="pwm")
    for level in (1, 0):
        await b.expect(0, "a", "k32_gpio_timeout", 1, level, 50)
        await _await_level(b, 1, level)
    await b.expect(0, "a", "esp32_gpio_write", 1, 1)
    await b.expect_pin(1, mode="output", level=1)
    await b.expect(0, "a", "k32_gpio_timeout", 1, 0, _HOUR_MS)
    await b.expect(0, "a", "k32_gpio_timeout", 1, 0, 0)
    await asyncio.sleep(3 * HARDWARE_LIMITS.timeout_poll_ms / 1000)  # for a cancellation that wrongly expires
    await b.expect_pin(1, mode="output", level=1)
    await b.delete("a")


@on_each_board()
async def replaced_driver(b: Bench) -> None:
    """A label changes no output. A new pod resets it, unless the Device has `restore`."""
    s = b.s
    for name, restores in (("kept", True), ("reset", False)):
        pin = await _switch(b, name, 0, restore=restores)
        uid = await _driver(s, name)
        await s.patch("Device", name, metadata={"labels": {"room": "hall"}})
        await s.wait(
            "Pod", f"{name}-driver", "to get the label", lambda pod: pod["metadata"]["labels"]["room"]
        )
        await b.expect_pin(pin, mode="output", level=1)
        await s.call("DELETE", s.path("Pod", f"{name}-driver"))
        await _driver(s, name, uid)
        await b.expect_pin(pin, mode="output", level=int(restores))
        await b.delete_device(name)


@on_each_board(power_cycle=True)
async def control_plane_power_cut(b: Bench) -> None:
    """A worker's outputs stay as they are. Those of the control plane return if they have `restore`."""
    s, is_cut = b.s, b.node == b.s.side.nodes[0].name
    kept, plain = await _switch(b, "kept", 0, restore=True), await _switch(b, "plain", 1)
    await fault_steps.cut_control_plane_power(s)
    await fault_steps.nodes_are_back(s)
    for name in ("kept", "plain"):
        await s.until(
            f"Device {name} to respond",
            lambda name=name: s.send("GET", s.path("Service", name, "proxy/")),  # type: ignore[misc]
            lambda response: response.code == 200,
        )
    await b.expect_pin(kept, mode="output", level=1)
    await b.expect_pin(plain, mode="output", level=int(not is_cut))
    for name in ("kept", "plain"):
        await b.delete_device(name)


async def _rules(s: Session, name: str, guards: str) -> None:
    """The ConfigMap of a rules file, without a pod."""
    metadata = {"name": name, "labels": {NAMES.label_rules: name}}
    await s.call(
        "POST", s.path("ConfigMap"), {"metadata": metadata, "data": {NAMES.rules_guards_key: guards}}
    )


async def _await_reason(s: Session, name: str, reason: str) -> None:
    response = await s.until(
        f"the reason of {name} to be {reason}",
        lambda: s.send("GET", s.path("Pod", f"{name}-driver", "proxy/")),
        lambda found: found.code == 200 and found.body.get("reason") == reason,
    )
    s.observe(f"the author of the reason {reason}", response.body.get("by"))


@on_each_board()
async def guards(b: Bench) -> None:
    """A driver knows its rules from its start, and learns of their removal without a restart."""
    s, pin, path = b.s, b.layout.free[0], b.s.path("Pod", "pump-driver", "proxy/")
    await _rules(s, "well", "sump-pump.on pump.on")
    await _rules(s, "porch", "pump.on")
    await b.device("pump", "switch", pins={"pin": pin}, config={"initial": True})
    uid = await _driver(s, "pump")
    annotations = (await s.get("Pod", "pump-driver"))["metadata"]["annotations"]
    s.expect("the guards", annotations[NAMES.ann_guards], "porch:pump.on well:pump.on")
    await s.call("POST", path, {"action": "release", "rule": "dry run", "file": "porch"})
    await _await_reason(s, "pump", "no_verdict")
    refusal = await s.send("POST", path, {"action": "set", "on": True})
    s.expect("the status of an on without a verdict", refusal.code, 400)
    s.observe("its error", refusal.body["error"])
    await b.expect_pin(pin, mode="output", level=0)
    await s.delete("ConfigMap", "well")
    await _await_level(b, pin, 1)
    s.expect("the driver's pod", await _driver(s, "pump"), uid)
    await s.delete("ConfigMap", "porch")
    await b.delete_device("pump")


@on_each_board(power_cycle=True)
async def guard_through_power_cut(b: Bench) -> None:
    """A guard that came after the driver's start keeps a restored output off, until its verdict arrives."""
    s = b.s
    pin = await _switch(b, "pump", 0, restore=True)
    await _rules(s, "well", "pump.on")
    await s.wait(
        "Pod",
        "pump-driver",
        "to get the guard",
        lambda pod: NAMES.ann_guards in pod["metadata"]["annotations"],
    )
    await b.expect_pin(pin, mode="output", level=1)
    await fault_steps.cut_control_plane_power(s)
    await fault_steps.nodes_are_back(s)
    if b.node == s.side.nodes[0].name:  # a worker keeps running, and has 15 s for its first verdict
        first = await s.until(
            "the driver to respond",
            lambda: s.send("GET", s.path("Pod", "pump-driver", "proxy/")),
            lambda response: response.code == 200,
        )
        s.expect("the first reason after the power cut", first.body["reason"], "no_verdict")
    await _await_reason(s, "pump", "no_verdict")
    await b.expect_pin(pin, mode="output", level=0)
    release = {"action": "release", "rule": "dry run", "file": "well"}
    await s.call("POST", s.path("Pod", "pump-driver", "proxy/"), release)
    await b.expect_pin(pin, mode="output", level=1)
    await s.delete("ConfigMap", "well")
    await b.delete_device("pump")


@on_each_board()
async def interlock(b: Bench) -> None:
    """The node lets the later member win without any rules, and none while a member has no driver."""
    s, pins = b.s, dict(zip(("up", "down"), b.layout.free, strict=False))
    await _rules(s, "motor", "up.on,down.on")
    for name, pin in pins.items():
        await b.device(name, "switch", pins={"pin": pin})
    for name in pins:
        await _driver(s, name)
        await _await_reason(s, name, "start")
    await _set(b, "up", on=True)
    await _await_level(b, pins["up"], 1)
    await _set(b, "down", on=True)
    await _await_level(b, pins["down"], 1)
    await b.expect_pin(pins["up"], mode="output", level=0)
    await _await_reason(s, "up", "interlock")
    await b.delete_device("down")
    await s.gone("Pod", "down-driver")
    response = await s.send("POST", s.path("Pod", "up-driver", "proxy/"), {"action": "set", "on": True})
    s.expect("the status of an on that waits", response.code, 202)
    await _await_reason(s, "up", "no_arbiter")
    await b.expect_pin(pins["up"], mode="output", level=0)
    await s.delete("ConfigMap", "motor")
    await b.delete_device("up")


@scenario(pods=1)
async def abandoned_request(s: Session) -> None:
    """A request that waits for a frozen pod does not run once its client has given up."""
    await pods.run_pod(s, "probe")
    await pods.snapshot(s, "probe", query="?leave=frozen")
    request = asyncio.ensure_future(s.send("GET", s.path("Pod", "probe", "proxy/count")))
    try:
        for _ in range(2):  # the request gets to the node meanwhile
            await s.call("GET", s.path("Node", s.nodes[0], "proxy/healthz"))
        s.expect("the request is held", not request.done())
    finally:
        request.cancel()
        await asyncio.gather(request, return_exceptions=True)
    await s.get("Pod", "probe")  # the control plane notices that the client has left
    await s.call("POST", pods.kubelet_path(s, "thaw", "probe"))
    await pods.ready(s, "probe")
    s.expect("request count", (await pods.probe(s, "probe")).counter, 1)


@scenario(nodes=2, pods=1, power_cycle=True)
async def local_events(s: Session) -> None:
    """Events between the pods of a worker arrive once, also while the control plane is off."""

    async def counts(method: str = "GET") -> tuple[int, ...]:
        response = await s.send(method, s.path("Pod", "echo", "proxy/"))
        return struct.unpack("<2i", response.data) if response.code == 200 else ()

    annotations = {NAMES.ann_topics: "echo", NAMES.ann_tick_interval: "100ms"}
    worker = next(name for name in s.nodes if name != s.side.nodes[0].name)
    await pods.run_pod(s, "echo", annotations, module="publisher", nodeName=worker)
    await s.until("three events", counts, lambda found: found[1] >= 3)
    await fault_steps.cut_control_plane_power(s)
    await fault_steps.nodes_are_back(s)
    sent = (await s.until("the pod to stop publishing", lambda: counts("POST")))[0]
    await s.until(f"all {sent} events", counts, lambda found: found[1] >= sent)
    s.expect("events published and received", await counts(), (sent, sent))
