"""What the API shows of a Device is true: its health, and its readings at /metrics/devices."""

import re
from typing import Any

from kube32.conformance import pods
from kube32.conformance.board import Bench, on_each_board
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.mqtt_errors import _driver
from kube32.conformance.session import Session
from kube32.contract import NAMES, resource_of
from kube32.model import devices
from kube32.model.hardware.parts import from_option

# A busy control plane renews its own Lease late too, so this limit of about 30 s does not depend on load.
_MOST_RENEWALS = 6


async def _samples(s: Session, device: str) -> dict[str, float]:
    """A Device's metrics by reading, and "up"."""
    labels = f'namespace="{s.namespace}",device="{device}",driver="[^"]+",node="[^"]+"'
    pattern = rf'^kube32_device_\w+\{{{labels}(?:,reading="(\w+)")?\}} (\S+)$'
    page = await s.call("GET", "/metrics/devices")
    return {name or "up": float(value) for name, value in re.findall(pattern, page, re.MULTILINE)}


async def _expect_readings(s: Session, device: str, readings: dict[str, float]) -> None:
    """A scrape reports a driver as down if its node is slow, so it is repeated then."""
    found = await s.until(f"{device} to be up", lambda: _samples(s, device), lambda samples: samples["up"])
    s.expect(f"metrics of {device}", found, {"up": 1, **readings})


async def _expect_health(s: Session, name: str, health: str, problem: str = "") -> None:
    """Waits until the status has this problem, or none."""

    def is_current(device: Any) -> bool:
        message = device["status"].get("message", "")
        return bool(device["status"]["health"]) and (message.startswith(problem) if problem else not message)

    status = (await s.wait("Device", name, f'to report "{problem}"', is_current))["status"]
    s.expect(f"phase and health of {name}", [status["phase"], status["health"]], ["Running", health])
    s.observe(f"message of {name}", status.get("message"))


@on_each_board()
async def missing_sensor(b: Bench) -> None:
    s, readings = b.s, {"temperature_c": -7.5, "humidity_pct": 81.5}
    await b.plug(from_option("sht4x"))
    await b.put("parts/sht4x", readings)
    await b.device("air", "sht4x", intervalMs=250)
    await _expect_health(s, "air", "Healthy")
    await _expect_readings(s, "air", readings)
    path = s.path("Device", "air", "readings")
    s.expect("devices/readings", (await s.call("GET", path))["readings"], readings)
    await s.compare("a command to devices/readings", 405, "POST", path, {"action": "read"})
    await b.put("parts/sht4x", {"state": "absent"})
    await _expect_health(s, "air", "Unhealthy", "the sensor does not answer")
    s.expect("metrics without the sensor", await _samples(s, "air"), {"up": 0})
    await pods.observe_event(s, "air", "Unhealthy")
    await b.put("parts/sht4x", {"state": "ok"})
    await _expect_health(s, "air", "Healthy")
    await b.delete_device("air")
    s.expect("metrics of a deleted Device", await _samples(s, "air"), {})


@scenario("Device", pods=1)
async def lost_event(s: Session) -> None:
    """The health follows a driver whose events never arrive."""
    spec = {"driver": "meter", "image": await pods.image(s, "meter"), "nodeName": s.nodes[-1]}
    await s.create("Device", "meter", spec=spec)
    await _expect_health(s, "meter", "Healthy")
    await _expect_readings(s, "meter", {"w": 1.5})
    lease = resource_of("Lease").object_path(NAMES.lease_namespace, s.side.nodes[0].name)
    renewals = set()

    async def read() -> Any:
        renewals.add((await s.call("GET", lease))["spec"]["renewTime"])
        return (await s.get("Device", "meter"))["status"].get("message") or len(renewals) > _MOST_RENEWALS

    await s.call("POST", s.path("Pod", "meter-driver", "proxy/"), {})
    s.expect("message within six Lease renewals", await s.until("the error to show", read), "no signal")
    await _expect_health(s, "meter", "Unhealthy", "no signal")


@scenario("Device", pods=1)
async def invalid_report(s: Session) -> None:
    """A report whose `ok` is not a boolean makes the Device unhealthy, and its readings are not exported."""
    image = await pods.uploaded(s, "invalid-report", _driver({}, {"ok": 1, "readings": {"w": 1}}))
    await s.create("Device", "meter", spec={"driver": "meter", "image": image, "nodeName": s.nodes[-1]})
    await _expect_health(s, "meter", "Unhealthy", devices.invalid_report()["error"])
    s.expect("metrics", await _samples(s, "meter"), {"up": 0})


@scenario("Device", pods=1)
async def forged_event(s: Session) -> None:
    """An event only prompts a read of the driver, so its content never reaches the status."""
    spec = {"driver": "meter", "image": await pods.image(s, "meter"), "nodeName": s.nodes[-1]}
    await s.create("Device", "meter", spec=spec)
    await _expect_health(s, "meter", "Healthy")
    topic = f"/apis/kube32.io/v1/namespaces/{s.namespace}/topics/{NAMES.device_topic_prefix}meter"
    forged = {"ok": False, "error": "forged"}
    async with s.watch(f"{s.path('Device')}?watch=1&timeoutSeconds={s.settings.timeout_s:.0f}") as events:
        await s.call("POST", topic, forged)
        await s.call("POST", s.path("Pod", "meter-driver", "proxy/"), {})
        await s.call("POST", topic, forged)
        message = None
        async for event in events:
            if message := event["object"]["status"].get("message"):
                break
    s.expect("the first problem in the status", message, "no signal")
