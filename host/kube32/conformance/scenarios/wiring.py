"""Devices with their own I2C pins, calibration, classes and numbers."""

from functools import partial
from typing import Any

import orjson

from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.mqtt_site import Site, with_broker
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.model.hardware.parts import from_option
from kube32.model.objects import Obj


async def _create(s: Session, name: str, driver: str, node: str, **spec: Any) -> None:
    await s.create("Device", name, spec={"driver": driver, "nodeName": node, **spec})


async def _reports(s: Session, name: str, message: str) -> None:
    await s.wait(
        "Device", name, f'to report "{message}"', lambda device: message in device["status"]["message"]
    )


async def _reads(s: Session, name: str, readings: Obj) -> None:
    path = s.path("Pod", f"{name}-driver", "proxy/")
    await s.until(
        f"Device {name} to read {readings}",
        lambda: s.send("GET", path),
        lambda reply: reply.code == 200 and reply.body["readings"] == readings,
    )


def _has_value(value: float, report: Obj) -> bool:
    return bool(report["readings"]["value"] == value)


@scenario("Device")
async def unknown_node(s: Session) -> None:
    await s.create("Device", "lost", spec={"driver": "own", "image": "wasm://absent", "nodeName": "nowhere"})
    await _reports(s, "lost", 'there is no node "nowhere"')


@on_each_board()
async def i2c_pins_and_calibration(b: Bench) -> None:
    """The pins are the board's default ones, swapped."""
    s, (scl, sda) = b.s, b.layout.i2c["0"]
    await b.plug(from_option("bh1750,sht4x"))
    shade = {"illuminance_lx": {"from": [400, 0.0], "to": [0, 100], "name": "shade_pct", "unit": "%"}}
    await _create(s, "sun", "bh1750", b.node, i2c={"sda": sda, "scl": scl}, calibration=shade)
    await _reads(s, "sun", {"illuminance_lx": 300, "shade_pct": 25})
    await s.compare("description", 200, "GET", s.path("Pod", "sun-driver", "proxy/describe"))

    await _create(s, "air", "sht4x", b.node, calibration={"temperature_c": {"offset": -1.25}})
    await _reports(s, "air", f"sun-driver uses I2C bus 0 with SDA GPIO {sda}, SCL GPIO {scl}")
    await s.patch("Device", "air", spec={"i2c": {"sda": sda, "scl": scl}})
    await _reads(s, "air", {"temperature_c": 20.75, "humidity_pct": 45})
    for name in ("sun", "air"):
        await s.delete("Device", name)
        await s.gone("Pod", f"{name}-driver")
    await s.until(
        "the pins to be released", b.remote.state, lambda state: "-driver" not in str(state["pins"])
    )


@with_broker(board=True)
async def entities(site: Site) -> None:
    s, client = site.s, await site.client()
    await site.connect()
    derived = {"temperature_c": {"from": [0, 1], "to": [0, 2], "name": "heat_kwh", "unit": "kWh"}}
    await site.device("chip", "chip-temp", calibration=derived)
    await site.device("gate", "button", pins={"pin": site.pin}, config={"class": "door"})
    await site.device("mode", "flag")
    await site.device("limit", "number", config={"min": 5, "max": 30, "step": 0.5, "unit": "C"})
    energy, number = site.config("sensor", "chip_heat_kwh"), site.config("number", "limit_value")
    await site.sees(
        client,
        energy,
        lambda config: (config["device_class"], config["state_class"]) == ("energy_storage", "measurement"),
    )
    await site.sees(
        client, site.config("binary_sensor", "gate_open"), lambda config: config["device_class"] == "door"
    )
    await site.sees(
        client, number, lambda config: (config["min"], config["max"], config["step"]) == (5, 30, 0.5)
    )
    await site.sees(client, site.config("switch", "mode_on"), lambda config: "command_topic" in config)
    config = orjson.loads(client.latest[number])
    for payload, value in ((config["command_template"].replace("{{ value }}", "21.5"), 21.5), ("7.1", 7)):
        await client.publish(config["command_topic"], payload)
        await site.sees(client, config["state_topic"], partial(_has_value, value))
    await client.publish(config["command_topic"], "31")
    await site.problem("lastWarning", "CommandFailed", "from 5 to 30")
    site.observe(
        "discovery", {topic: text for topic, text in client.latest.items() if topic.endswith("/config")}
    )
    await s.delete("Device", "gate")
    await s.gone("Pod", "gate-driver")


@scenario("Device")
async def own_hardware_and_secret(s: Session) -> None:
    """They become the resources, annotations and variables of the driver's pod."""
    hardware = {"rmt-tx": "pin=2", "spi": ""}
    await _create(
        s, "own", "own", "nowhere", image="wasm://absent", hardware=hardware, secret={"name": "key"}
    )
    pod = await s.wait("Pod", "own-driver", "to exist", bool)
    s.expect("the wiring", pod["metadata"]["annotations"].get("kube32.io/rmt-tx"), "pin=2")
    s.observe("containers", pod["spec"]["containers"])
