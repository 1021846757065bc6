"""`kube32-cli ui` as a user sees it: in a real browser, and with nobody else let in."""

import http.client
import json
import re
import subprocess
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from kube32.python import runtime
from tests.conftest import BIN, SimCluster
from tests.e2e.python.cluster import write
from tests.e2e.support.browser import browser
from tests.e2e.support.desk import Desk
from tests.e2e.support.ui import shown
from tests.patience import PATIENCE, PATIENCE_S
from tests.support.entities import APPLIANCE

COUNTER = "examples/counter/counter.wasm"
ENTRY = "examples/entry/entry.wasm"
FIXED_RESPONSE = """(module
  (import "env" "k32_resp_write" (func $write (param i32 i32) (result i32)))
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (memory 1)
  (data (i32.const 0) "%s")
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param i32 i32) (result i32)
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0))
    (call $write (i32.const 0) (i32.const %d))))"""
OVERFLOWING = """[...document.querySelectorAll('article > header, .chip, .word, #pod, [data-device]')]
    .filter((e) => e.scrollWidth > e.clientWidth + 1).map((e) => e.textContent)"""
WRAPPED = """[...document.querySelectorAll('.chip span')]
    .filter((e) => e.offsetHeight > 1.5 * parseFloat(getComputedStyle(e).lineHeight)).map((e) => e.textContent)"""


class Visitor:
    """Somebody who sends requests to the page's server, with a browser's headers or other ones."""

    def __init__(self, address: str) -> None:
        self.url = urlsplit(address)
        self.headers: dict[str, str] = {}

    def ask(self, path: str, method: str = "GET", **headers: str) -> tuple[int, http.client.HTTPMessage, str]:
        """Status, headers, and the first line of the answer."""
        connection = http.client.HTTPConnection(str(self.url.hostname), self.url.port, timeout=PATIENCE_S)
        try:
            sent = {**self.headers, **{name.replace("_", "-"): value for name, value in headers.items()}}
            connection.request(method, path, "{}" if method == "POST" else None, sent)
            response = connection.getresponse()
            return response.status, response.headers, response.readline().decode()
        finally:
            connection.close()

    def enter(self) -> None:
        """Opens the address as the first browser does."""
        connection = http.client.HTTPConnection(str(self.url.hostname), self.url.port, timeout=PATIENCE_S)
        connection.request("GET", f"/?{self.url.query}")
        response = connection.getresponse()
        key = re.search(r"/#([\w-]+)", response.read().decode())
        connection.close()
        cookie = response.headers["Set-Cookie"]
        assert key and "HttpOnly" in cookie and "SameSite=Strict" in cookie
        self.headers = {"Cookie": cookie.partition(";")[0], "X-Kube32-Key": key[1]}

    def told(self) -> dict[str, list[dict]]:
        """What the page is told at first, by kind."""
        found: dict[str, list[dict]] = {}
        for change in json.loads(self.ask("/api/feed")[2])["changes"]:
            found.setdefault(change["kind"], []).append(change["item"])
        return found


def test_one_browser_is_let_in_and_nobody_else(cluster: SimCluster) -> None:
    with shown(cluster) as address:
        visitor, late = Visitor(address), Visitor(address)
        assert visitor.ask("/")[0] == visitor.ask("/app.js")[0] == visitor.ask("/api/feed")[0] == 403
        visitor.enter()
        assert visitor.ask("/")[0] == visitor.ask("/api/feed")[0] == 200
        assert late.ask(f"/?{late.url.query}")[0] == 403, "the token is for one browser"

        host = f"127.0.0.1:{visitor.url.port}"
        assert visitor.ask("/", Host="evil.example")[0] == visitor.ask("/", Host="127.0.0.1")[0] == 403
        assert visitor.ask("/api/feed", Origin="http://evil.example")[0] == 403
        button = "/api/nodes/node-a/cordon"
        for origin in (
            "http://evil.example",
            "null",
            f"https://{host}",
            f"http://localhost:{visitor.url.port}",
        ):
            assert visitor.ask(button, "POST", Origin=origin)[0] == 403
        assert visitor.ask(button, "POST")[0] == 403, "browsers say where a POST comes from"
        assert not cluster.get("node", "node-a")["spec"].get("unschedulable")
        # A pod that serves a port of this machine is sent the cookie too.
        visitor.headers.pop("X-Kube32-Key")
        assert visitor.ask("/api/feed")[0] == visitor.ask(button, "POST", Origin=f"http://{host}")[0] == 403


def test_the_browser_gets_a_private_file_instead_of_the_token(cluster: SimCluster, tmp_path: Path) -> None:
    script, arguments = tmp_path / "browser", tmp_path / "arguments"
    script.write_text(f'#!/bin/sh\necho "$@" > {arguments}.new && mv {arguments}.new {arguments}\n')
    script.chmod(0o700)
    environment = {**cluster.environment, "BROWSER": str(script), "DISPLAY": ":9", "TMPDIR": str(tmp_path)}
    command = [BIN / "kube32-cli", "ui"]
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as process:
        try:
            address = process.stdout.readline().strip()
            cluster.until("the browser starts", arguments.exists)
            assert address.partition("token=")[2] not in arguments.read_text()
            page = Path(arguments.read_text().strip().removeprefix("file://"))
            assert f'content="0; url={address}"' in page.read_text()
            assert page.stat().st_mode & 0o077 == page.parent.stat().st_mode & 0o077 == 0
        finally:
            process.terminate()
    assert not page.parent.exists()


@pytest.mark.simulator_only("namespaced roles")
def test_the_page_has_the_rights_of_its_user(cluster: SimCluster, tmp_path: Path) -> None:
    cluster.kubectl("create", "namespace", "team")
    cluster.cli("deploy", COUNTER, "--name", "not-yours")
    cluster.cli("--namespace", "team", "deploy", COUNTER, "--name", "yours")
    kubeconfig = tmp_path / "vic.kubeconfig"
    cluster.cli("user", "add", "vic", "--role", "view", "--namespace", "team", "-o", str(kubeconfig))
    with shown(cluster, "--kubeconfig", str(kubeconfig)) as address:
        visitor = Visitor(address)
        visitor.enter()
        told = cluster.until("it knows the cluster", lambda: "cluster" in (t := visitor.told()) and t)
        assert [pod["name"] for pod in told["pod"]] == ["yours"] and "node" not in told
        assert told["cluster"][0]["may"] == {"move": False, "cordon": False}
        origin = f"http://127.0.0.1:{visitor.url.port}"
        status, _, why = visitor.ask("/api/pods/team/yours/move", "POST", Origin=origin)
        assert status == 403 and "cannot create" in why and "vic" in why
    cluster.cli("user", "remove", "vic")
    cluster.kubectl("delete", "pod", "not-yours")
    cluster.kubectl("delete", "namespace", "team")


@pytest.mark.both_control_planes
async def test_pods_and_nodes_in_the_browser(own_cluster: SimCluster, tmp_path: Path) -> None:
    """Sees an empty cluster, a pod, its move, a refusal, a log, a node taken away, and the cluster's end."""
    own_cluster.control_plane("control")
    own_cluster.worker("control-2")
    with shown(own_cluster) as address:
        async with browser(tmp_path / "profile") as page:
            await page.open(address)
            await page.reads("#hint", "No pods yet")
            own_cluster.cli("deploy", COUNTER, "--name", "counter", "--node", "control", "--port", "80")
            own_cluster.cli("deploy", ENTRY, "--name", "entry", "--node", "control")
            own_cluster.kubectl("wait", "--for=condition=Ready", "pod/counter", "pod/entry", PATIENCE)

            await page.drag('[data-pod="default/counter"]', '[data-node="control-2"]')
            await page.reads('[data-node="control-2"] ul', "counter")
            await page.reads("#moves", "Migrated from control to control-2")

            # The panel of a pod, by keyboard alone.
            await page.run("""document.querySelector('[data-pod="default/entry"] button').focus()""")
            await page.press("Enter", "\r")
            await page.reads("#log", "beat 1")
            await page.click("#pod .main")
            await page.reads(".notice", "entry point _start runs on its own thread")
            await page.press("Escape")
            assert await page.run("document.activeElement.innerText") == "entry"

            await page.click('[data-node="control-2"] .away')
            await page.reads("#leave", "1 pod will be live-migrated")
            await page.click('#leave [value="empty"]')
            await page.reads('[data-node="control-2"]', "control-2 can be shut down")
            await page.reads('[data-node="control"] ul', "counter")
            assert own_cluster.get("node", "control-2")["spec"]["unschedulable"]
            await page.click('[data-pod="default/counter"] button')
            await page.reads("#outcome", "no other node is Ready and schedulable")
            await page.reads("#pod .urls", "http://127.0.0.1:")
            await page.press("Escape")
            await page.click('[data-node="control-2"] .back')
            await page.until("""!document.querySelector('[data-node="control-2"] .away').hidden""")

            # What the cluster says is text, whatever it says.
            name = own_cluster.get("checkpoints")["items"][0]["metadata"]["name"]
            hostile = "<img src=x onerror=document.title='broken'>"
            patch = json.dumps({"status": {"message": hostile, "blockers": [hostile]}})
            own_cluster.kubectl(
                "patch", "checkpoint", name, "--subresource=status", "--type=merge", "-p", patch
            )
            await page.reads("#moves", hostile)
            assert await page.run("document.querySelectorAll('#moves img').length") == 0
            assert page.errors == []

            own_cluster.processes["control"].stop()
            await page.reads("#trouble", "is not responding")


async def test_long_names_fit_the_window(own_cluster: SimCluster, tmp_path: Path) -> None:
    namespace, name = "n" * 62, "p" * 62
    own_cluster.control_plane("control")
    node = tmp_path / "node.json"
    node.write_text(json.dumps({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "w" * 52}}))
    own_cluster.kubectl("create", "-f", str(node))
    own_cluster.kubectl("create", "namespace", namespace)
    own_cluster.kubectl("run", name, "--image=missing")
    own_cluster.kubectl("create", "deployment", name[:45], "--image=missing", "-n", namespace)
    with shown(own_cluster) as address:
        async with browser(tmp_path / "profile") as page:
            await page.open(address)
            await page.until("document.querySelectorAll('li[data-look=bad] .word').length === 2")
            await page.click(".chip")
            for width in (390, 1280):
                await page.size(width, 800)
                assert await page.run("document.documentElement.scrollWidth") <= width
                assert await page.run(OVERFLOWING) == []
                assert await page.run(WRAPPED) == []


@pytest.mark.both_control_planes
async def test_devices_in_the_browser(own_cluster: SimCluster, tmp_path: Path) -> None:
    own_cluster.control_plane("control")
    own_cluster.worker("card", "--hardware", "devkit", "--sim-i2c", "bme688")
    desk = Desk(own_cluster)
    desk.create("air", driver="bme688", intervalMs=200)
    desk.create("lamp", driver="switch", pins={"pin": 4})
    desk.create("scale", driver="miniscale")
    (tmp_path / "rules.yaml").write_text(
        "numbers: {limit: {max: 40, step: 0.5, initial: 30}}\n"
        "rules: [{when: air.temperature_c > limit, then: lamp off}]\n"
    )
    own_cluster.cli("rules", "apply", str(tmp_path / "rules.yaml"))
    hostile = "<img src=x onerror=document.title='broken'>"
    report = json.dumps({"ok": True, "readings": {hostile: hostile}})
    own_cluster.deploy_wat(tmp_path, "talker", FIXED_RESPONSE % (report.replace('"', '\\"'), len(report)))
    desk.create("n" * 50, driver="own", image="wasm://talker")
    air, lamp = '[data-device="default/air"]', '[data-device="default/lamp"]'
    with shown(own_cluster) as address:
        async with browser(tmp_path / "profile") as page:
            await page.open(address)
            await page.reads(air, "22 °C")
            own_cluster.cli("board", "card", "set", "bme688", "temperature_c=25")
            await page.reads(air, "25 °C")
            line = await page.run(f"document.querySelector('{air} path').getAttribute('d')")
            assert line.startswith("M0 24") and line.endswith("L100 0")
            await page.reads(
                '[data-device="default/scale"]', "does not answer: I2C bus 0, address 0x26, SDA GPIO 8"
            )
            await page.reads('[data-device="default/scale"]', "Unhealthy")
            await page.reads('[data-node="card"]', "5 Device drivers")
            assert await page.run("document.querySelector('main > :not([hidden]) h2').innerText") == "Devices"
            assert await page.run("""document.querySelectorAll('#nodes [data-pod$="-driver"]').length""") == 0
            await page.reads("#devices", hostile)
            assert await page.run("document.querySelectorAll('#devices img').length") == 0

            await page.click(f"{lamp} [role=switch]")
            await page.until(f"document.querySelector('{lamp} [aria-checked=true]') !== null")
            assert desk.level(4) == 1

            await page.reads("#rules", "when air.temperature_c > limit then lamp off")
            await page.click('[data-device="default/limit"] input[type=number]')
            await page.run("document.activeElement.select()")
            await page.call("Input.insertText", text="24.5")
            await page.click('[data-device="default/limit"] form button')
            await page.reads("#rules", "fired 1 time")
            await page.reads("#rules li b", "rule 1")
            await page.reads("#rules", "air.temperature_c (25) > limit.value (24.5); it fired when")
            await page.until(f"document.querySelector('{lamp} [aria-checked=false]') !== null")
            assert desk.level(4) == 0

            await page.click('[data-pod="default/lamp-driver"] button')
            await page.reads("#outcome", "cannot migrate: it is the driver of a Device")
            await page.click("#pod .main")
            await page.press("Escape")
            own_cluster.kubectl(
                "label", "device/lamp", "device/scale", "pod/talker", "cm/rules", "kube32.io/project=attic"
            )
            talker = {
                "kind": "Pod",
                "namespace": "default",
                "name": "talker",
                "uid": own_cluster.get("pod", "talker")["metadata"]["uid"],
            }
            event = {
                "metadata": {"name": "failed"},
                "involvedObject": talker,
                "reason": "HandlerFailed",
                "message": f"main.py:3: {hostile} (count 7, last 60 s ago)",
                "lastTimestamp": "2026-06-01T03:00:00Z",
            }
            assert desk.send("POST", "/api/v1/namespaces/default/events", event)[0] == 201
            await page.until("document.querySelector('[data-fold=rules] [data-rules]')")
            await page.click("[data-fold=rules] summary")
            await page.click("[data-fold=details] summary")
            for text in (f"talker: main.py:3: {hostile} (7 times, last at ", "2 problems", "then lamp off"):
                await page.reads('[data-project="attic"]', text)
            parts = "[...document.querySelectorAll('#projects details > ul > li')]"
            assert await page.run(f"{parts}.map(({{dataset: d}}) => d.device ?? d.program ?? d.rules)") == [
                f"default/{name}" for name in ("talker", "rules", "scale", "lamp")
            ]
            await page.size(390, 800)
            assert await page.run("document.documentElement.scrollWidth") <= 390
            assert await page.run(OVERFLOWING) == []
            own_cluster.cli("board", "card", "plug", "sht4x")
            await page.size(1280, 3000)
            await page.click('[data-node="card"] .hardware')
            await page.reads('[data-row="bme688 temperature_c"]', "air")
            await page.click('[aria-label="sht4x checksum wrong"]')
            await page.reads('[data-row="sht4x checksum"] output', "wrong")
            assert own_cluster.get("checkpoints")["items"] == []
            assert page.errors == []


async def test_entities_in_the_browser_and_in_rules(own_cluster: SimCluster, tmp_path: Path) -> None:
    """The Device's report is larger than the buffer of the rules."""
    own_cluster.control_plane("card", "--hardware", "devkit")
    runtime.runtime()  # so that deploy need not build it within its time limit
    project = {
        "box.py": APPLIANCE,
        "devices.yaml": "devices: {box: {driver: box.py, memory: 128Ki}, shelf: {driver: strip, pins: {pin: 4}}}",
        "rules.yaml": """rules: [{when: box.lock changes, then: 'shelf set color="#ff8000", shelf toggle'}]""",
    }
    deployed = own_cluster.cli("deploy", write(tmp_path / "project", project), code=None)
    assert "created: 1 rule" in deployed, deployed
    assert "device/box: the entity 'absent': a switch needs a reading absent" in deployed
    with shown(own_cluster) as address:
        async with browser(tmp_path / "profile") as page:
            await page.open(address)
            await page.size(900, 1400)
            await page.reads("#projects", "1431649.718 m³")
            for name, typed in (("timer_h", "8"), ("label", "12")):
                await page.click(f"[data-entity={name}] input")
                await page.run("document.activeElement.select()")
                await page.call("Input.insertText", text=typed)
                await page.click(f"[data-entity={name}] button")
            await page.run("""{ const select = document.querySelector('[data-entity=program] select');
                select.selectedIndex = 1; select.dispatchEvent(new Event('change', {bubbles: true})); }""")
            await page.click("[data-entity=lock] button")
            await page.until("document.querySelector('[data-entity=color] input')?.value === '#ff8000'")
            printed = own_cluster.cli("devices", "set", "box", "mode=cool").split()
            assert {"timer_h=8", 'label="12"', r'program="<b>\"dry\""', "lock=true"} <= {*printed}
            await page.until("document.querySelector('[data-entity=mode] select').value === 'cool'")
            await page.click("[data-entity=label] input")
            await page.call("Input.insertText", text="3")
            await page.click("[data-entity=timer_h] input")  # abandons that edit
            await page.until("document.querySelector('[data-entity=label] input').value === '12'")
            assert await page.run(OVERFLOWING) == []
            assert page.errors == []
