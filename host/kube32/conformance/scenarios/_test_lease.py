"""A board that has booted for `kube32-cli test --port`.

The simulator has no counterpart, so only expectations count.
"""

import asyncio

from kube32.conformance import _cable, _scripted_driver, agent, containers, pods, workers
from kube32.conformance.board import Bench
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios.firmware import _tested_only
from kube32.conformance.session import OCTETS, Session
from kube32.conformance.side import Node
from kube32.contract import text
from kube32.contract.hardware import NAMES

_BUTTON, _OUTPUT, _INPUT, _FORBIDDEN, _RELAY = 0, 1, 2, 4, 5
_RENEWAL_S = 1
_NEW_YEAR_MS = 946_684_800_000  # of 2000


class _Lease:
    """The console of the board."""

    def __init__(self, s: Session, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._s = s
        self._reader = reader
        self._writer = writer
        self._turn = asyncio.Lock()

    async def renew(self, value: str = "") -> dict[str, str]:
        """Returns the facts of the response."""
        async with self._turn, asyncio.timeout(self._s.settings.timeout_s):
            self._writer.write(f"K32_CMD:LEASE:{value}\r".encode())
            lines = (await self._reader.readuntil(b"K32_OK:LEASE")).decode().splitlines()
        rows = (line.removeprefix("K32_LEASE:") for line in lines if line.startswith("K32_LEASE:"))
        return dict(row.split("=", 1) for row in rows)

    async def hold(self) -> None:
        """Renews it until the scenario ends."""

        async def keep() -> None:
            while True:
                await asyncio.sleep(_RENEWAL_S)
                await self.renew()

        self._s.expect("state of the lease", (await self.renew())["state"], "held")
        self._s.cleanup.callback(asyncio.create_task(keep()).cancel)

    async def end(self) -> list[str]:
        """Returns the drivers whose outputs may still be on."""
        await self.renew("end")
        facts = await self._s.until("the pods to stop", self.renew, lambda found: found["state"] == "stopped")
        return sorted(facts["failed"].split())


async def _boot(s: Session) -> tuple[Bench, _Lease]:
    settings = s.folder / s.namespace / "settings"
    settings.mkdir(parents=True)
    (settings / "test").write_text(
        str(1 << _BUTTON | 1 << _OUTPUT | 1 << _INPUT | 1 << _RELAY), encoding="ascii"
    )
    worker = await workers.join(s, "--hardware", "devkit", "--console", str(_cable._console_of(s)))
    reader, writer = await _cable.open_console(s)
    s.cleanup.callback(writer.close)
    return Bench(s, Node(await s.get("Node", worker.name), {})), _Lease(s, reader, writer)


async def _set_input(b: Bench, pin: int, level: str, code: int = 200, message: str = "") -> None:
    path = b.s.path("Node", b.node, f"proxy/hardware/pins/{pin}")
    response = await b.s.send("PUT", path, level.encode(), OCTETS)
    found = response.code, response.body.get("message", "")
    b.s.expect(f"GPIO {pin} {level}", found, (code, message))


@scenario(disruptive=True, may_skip=True)
@_tested_only
async def pins(s: Session) -> None:
    """Pods wait for the lease and get only the allowed pins. The test sets their inputs and their clock."""
    b, lease = await _boot(s)
    state = await b.remote.state()
    s.expect("how the board describes itself", (state["simulated"], state.get("test")), (False, True))
    await b.create("a", f"esp32.io/gpio-{_OUTPUT} esp32.io/gpio-{_INPUT} esp.io/gpio-input-{_BUTTON}")
    await containers.waiting(s, "a", NAMES.reason_test_lease)
    await lease.hold()
    await pods.ready(s, "a")
    await b.create("refused", f"esp32.io/gpio-{_FORBIDDEN}")
    refusal = text.hardware.not_allowed(pins=_FORBIDDEN)
    status = (await pods.in_phase(s, "Pod", "refused", "Failed"))["status"]
    s.expect("a pod with another pin", status["message"], refusal)

    await b.expect(0, "a", "esp32_gpio_set_mode", _OUTPUT, 1)
    await b.expect_pin(_OUTPUT, level=0, changes=1)
    for value in (1, 1, 0):
        await b.expect(0, "a", "esp32_gpio_write", _OUTPUT, value)
    await b.expect_pin(_OUTPUT, level=0, changes=3)
    await _set_input(b, _OUTPUT, "high", 409, text.hardware.not_following(pin=_OUTPUT))
    await b.expect(0, "a", "k32_pwm_set", _OUTPUT, 50, 4915)
    await b.expect_pin(_OUTPUT, duty=4915)

    await _set_input(b, _FORBIDDEN, "high", 409, refusal)
    await _set_input(b, _INPUT, "middle", 400, "2 must be low, high or open")
    for pin, level, result in (
        (_INPUT, "high", 1),
        (_BUTTON, "low", 0),
        (_BUTTON, "open", 1),
        (_INPUT, "low", 0),
    ):
        await _set_input(b, pin, level)
        await b.expect(result, "a", "esp32_gpio_read", pin)
    await b.expect(0, "a", "esp32_gpio_set_mode", _INPUT, 2)  # the test's level outlasts the pod's pull-up
    await b.expect(0, "a", "esp32_gpio_read", _INPUT)
    await _set_input(b, _BUTTON, "low")

    clock = await agent.start(s, "clock", nodeName=b.node)
    s.expect("the real clock", await clock.result("k32_unix_time_ms") > 1000 * (s.started_s - 600))
    await lease.renew(str(_NEW_YEAR_MS))
    s.expect("the test's clock", 0 <= await clock.result("k32_unix_time_ms") - _NEW_YEAR_MS < 3_600_000)
    await lease.renew("0")
    s.expect("an unset clock", await clock.result("k32_unix_time_ms"), 0)

    s.expect("drivers that have failed", await lease.end(), [])
    await b.expect_pin(_OUTPUT, mode="input", owners=[])
    await b.expect_pin(_BUTTON, level=1)
    await _set_input(b, _INPUT, "high", 409, text.hardware.not_allowed(pins=_INPUT))


@scenario("Device", disruptive=True, may_skip=True)
@_tested_only
async def drivers(s: Session) -> None:
    """At the end of the lease, the node tells drivers to turn off, and names those that may be on."""
    b, lease = await _boot(s)
    await lease.hold()
    for name, pin in (("obedient", _OUTPUT), ("undeclared", _INPUT)):
        await _scripted_driver.create(s, name, b.node, pins={"pin": pin})
    await _scripted_driver.create(s, "sensor", b.node, adc={"pin": _FORBIDDEN})
    for name in ("obedient", "undeclared", "sensor"):
        await _scripted_driver.bind(s, name, b.node)
    for name, member in (("obedient", "on"), ("undeclared", "pump")):
        description = {"actions": [{"action": "set", member: "bool"}]}
        await _scripted_driver.respond(s, name, description, {member: True})
    await pods.ready(s, "sensor-driver")
    await b.device("relay", "switch", pins={"pin": _RELAY}, config={"initial": True})
    await _scripted_driver.bind(s, "relay", b.node)
    await pods.ready(s, "relay-driver")
    await b.expect_pin(_RELAY, mode="output", level=1, changes=1)
    async with _scripted_driver.commands(s, "obedient") as commands:
        s.expect("drivers that have failed", await lease.end(), ["undeclared-driver"])
    s.expect("commands", commands, [("/", {"action": "set", "on": False})])
    await b.expect_pin(_RELAY, mode="input", changes=3)  # it was low before it floated
