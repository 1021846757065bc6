"""A deleted Device leaves its outputs off, also on a bus, where a part keeps its level without a driver."""

import asyncio

from kube32.conformance import _scripted_driver, containers, nodes, pods, stand_ins
from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios._python_devices import _packed, _runtime_image
from kube32.conformance.session import Session, manifest
from kube32.contract import resource_of, text
from kube32.model.hardware.parts import from_option
from kube32.model.objects import Obj, is_deleting, uid_of

# The red and the green LED of a scale stand in for two relays.
_RELAYS = """
from kube32 import driver
i2c, address = driver.i2c()
driver.output(lambda on: i2c.writeto_mem(address, 0x30, bytes([on])))
driver.outputs("lawn")(lambda index, on: i2c.writeto_mem(address, 0x31, bytes([on])))
"""
_BROKEN = """
from kube32 import driver
levels = []
@driver.output
def switch(on):
    if True in levels:
        raise OSError("no reply")
    levels.append(on)
"""


async def _levels(b: Bench) -> list[int]:
    values = (await b.remote.state())["parts"]["miniscale"]["values"]
    return [values[name]["value"] for name in ("led_r", "led_g")]


async def _start(b: Bench, namespace: str, image: str, source: str, **members: bool) -> None:
    """Creates the Device `valves`, and turns its outputs on."""
    s = b.s
    spec: Obj = {
        "driver": "own",
        "nodeName": b.node,
        "image": image,
        "python": _packed(source),
        "memory": "64Ki",
    }
    spec |= {"i2c": {"address": "0x26"}, "config": {"all.restore": True}}
    devices = resource_of("Device").collection_path(namespace)
    await s.call("POST", devices, manifest("Device", "valves", spec=spec))
    await s.until(
        "Device valves to be Healthy",
        lambda: s.call("GET", f"{devices}/valves"),
        lambda device: device["status"]["health"] == "Healthy",
    )
    await s.call("POST", f"{_driver_in(namespace)}/proxy/", {"action": "set", **members})


def _driver_in(namespace: str) -> str:
    return resource_of("Pod").object_path(namespace, "valves-driver")


async def _await_end(b: Bench, namespace: str) -> None:
    await b.s.until(
        "the driver to stop", lambda: b.s.send("GET", _driver_in(namespace)), lambda pod: pod.code == 404
    )


@on_each_board(pods=1)
async def outputs_on_a_bus(b: Bench) -> None:
    """However the Device is deleted, each output is off afterwards."""
    s, image = b.s, await _runtime_image(b.s)
    await b.plug(from_option("miniscale"))
    other = f"{s.namespace}-other"
    await s.create("Namespace", other)
    for step, namespace, path in (
        ("the Device", s.namespace, s.path("Device", "valves")),
        (
            "the Device in the foreground",
            s.namespace,
            s.path("Device", "valves") + "?propagationPolicy=Foreground",
        ),
        ("its namespace", other, s.path("Namespace", other)),
    ):
        await _start(b, namespace, image, _RELAYS, on=True, lawn=True)
        s.expect(f"{b.node}, levels before {step} is deleted", await _levels(b), [1, 1])
        await s.call("DELETE", path)
        await _await_end(b, namespace)
        s.expect(f"{b.node}, levels after {step} is deleted", await _levels(b), [0, 0])
        await s.gone("Device", "valves")
    await s.gone("Namespace", other)


@on_each_board(pods=1)
async def failing_part(b: Bench) -> None:
    """A part that cannot be turned off does not hold up the deletion, and an Event names it."""
    await _start(b, b.s.namespace, await _runtime_image(b.s), _BROKEN, on=True)
    await b.s.delete("Device", "valves")
    event = await b.s.event("valves-driver", "OutputMayBeOn")
    b.s.expect("the Event's start", event["message"].startswith("it may still be on: "))
    b.s.observe("the Event", event["message"])
    await _await_end(b, b.s.namespace)


@scenario("Device", "Pod/log", pods=1)
async def commands(s: Session) -> None:
    """The driver's description decides the commands. The Event names each output that they leave on."""
    description = {
        "actions": [{"action": "set", **dict.fromkeys(("fan", "mode", "lawn", "pump", "level"), "any")}],
        "entities": {"fan": {"type": "fan"}, "mode": {"type": "climate"}, "lawn": {"type": "valve"}},
        "outputs": ["lawn"],
    }
    await _scripted_driver.create(s, "own", s.nodes[0])
    await _scripted_driver.respond(s, "own", description, {"pump": True, "level": 3})
    async with _scripted_driver.commands(s, "own") as found:
        await s.delete("Device", "own")
    expected = [
        ("/", {"action": "set", "fan": False}),
        ("/", {"action": "set", "mode": "off"}),
        ("/outputs/lawn", {"action": "block", "rule": "its removal"}),
    ]
    s.expect("commands", found, expected)
    message = text.devices.may_be_on(output="pump", cause=text.devices.undeclared())
    s.expect("the Event", (await s.event("own-driver", "OutputMayBeOn"))["message"], message)


@scenario("Device", pods=1)
async def restarting_driver(s: Session) -> None:
    """A driver that has crashed gets no command, so an Event says that its outputs may be on."""
    image = await pods.image(s, "failing")
    await s.create("Device", "own", spec={"driver": "own", "nodeName": s.nodes[0], "image": image})
    await containers.until(
        s, "own-driver", "to back off", lambda one: one["restartCount"] and one["state"]["waiting"]
    )
    await s.delete("Device", "own")
    message = text.devices.may_be_on(output=text.devices.any_output(), cause=text.devices.not_running())
    s.expect("the Event", (await s.event("own-driver", "OutputMayBeOn"))["message"], message)


@scenario("Device", disruptive=True)
async def unreachable_node(s: Session) -> None:
    """The pod stays to get its "off" when the node returns, unless a new Device of that name waits for it."""
    (node,) = await stand_ins.stand_ins(s, "a")
    await _scripted_driver.create(s, "own", node.name)
    uid = uid_of(await s.wait("Pod", "own-driver", "to exist", bool))
    await _scripted_driver.bind(s, "own", node.name)
    await nodes.set_condition(s, node.name, "Ready", "False")
    await s.delete("Device", "own")
    await asyncio.sleep(1.5)  # longer than the pause between two attempts
    s.expect("the pod is deleted with its Device", is_deleting(await s.get("Pod", "own-driver")), False)
    await _scripted_driver.create(s, "own", node.name)
    message = text.devices.may_be_on(output=text.devices.any_output(), cause=text.devices.unreachable())
    s.expect("the Event", (await s.event("own-driver", "OutputMayBeOn"))["message"], message)
    await s.wait("Pod", "own-driver", "to be deleted", lambda pod: is_deleting(pod) or uid_of(pod) != uid)
