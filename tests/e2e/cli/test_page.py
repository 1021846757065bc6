"""A project's page, in a phone's browser and through the project's life."""

import json
import math
import signal
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from kube32.page.format import CONTENT_TYPE
from tests.conftest import BIN, SimCluster, own_port
from tests.e2e.python.cluster import write
from tests.e2e.support.browser import browser
from tests.e2e.support.cardputer import boot, cardputer, facts, provision
from tests.e2e.support.desk import CORE
from tests.e2e.support.devkit import devkit_program
from tests.e2e.support.page import (
    HEATER_PIN,
    OLD_VALUE,
    PASSWORD,
    Phone,
    heating,
    import_a_day,
    readme_file,
    row,
)
from tests.e2e.support.projects import DEPLOYMENTS, House, switch
from tests.e2e.support.ui import shown
from tests.support.entities import APPLIANCE
from tests.support.page_requests import signed

SETPOINT, HEATER, AIR = row("setpoint", "value"), row("heater", "on"), row("air", "temperature_c")
PLOT = '[data-series="air.temperature_c"]'
FITS = "document.documentElement.scrollWidth <= innerWidth"


@pytest.fixture
def house(tmp_path):
    with closing(SimCluster(tmp_path, control_plane_kind="simulator")) as cluster:
        yield House(cluster)


@pytest.mark.parametrize("kind", ["simulator", "devkit"])
async def test_a_phone_operates_the_thermostat_also_after_a_power_cut(house, tmp_path, kind):
    cluster, options = (
        house.cluster,
        ["--listen", f"127.0.0.1:{own_port()}", "--enable-flash", "--no-ingress"],
    )
    options += ["--hardware", "devkit", "--sim-i2c", "sht4x", *["--control-plane"] * (kind == "devkit")]
    program = devkit_program() if kind == "devkit" else BIN / "kube32-sim"
    board = cluster.start("control", *options, program=program)
    phone = Phone(cluster.cli("deploy", heating(house))).wait(cluster).log_in()
    import_a_day(house, phone)
    house.turns("control", HEATER_PIN, True)
    async with browser(tmp_path / "profile") as page:
        await page.open(phone.url, 390, 844)
        await page.enter("#password", "a wrong one")
        await page.reads("#login", "The password is wrong.")
        await page.picture(tmp_path / "login.png")
        await page.enter("#password", PASSWORD)
        await page.reads(AIR, "22 °C")
        await page.click("[data-fold=rules] summary")
        await page.reads("[data-rules]", "air.temperature_c (22) < setpoint.value (23) - 0.5")
        await page.reads("[data-history]", "last 24 hours")
        assert (await page.run(f"document.querySelector('{PLOT} .line').getAttribute('d')")).count("M") == 2
        assert await page.run(FITS)
        await page.enter(f"{SETPOINT} [type=number]", "18")
        house.turns("control", HEATER_PIN, False)
        await page.until(f"document.querySelector('{HEATER} [aria-checked=false]')")
        await page.picture(tmp_path / "live.png")
        assert all("401" in error for error in page.errors), page.errors

        board.stop(signal.SIGKILL)
        await page.reads("#trouble", "The board is not responding. These values are from")
        assert await page.run(f"document.querySelector('.stale {HEATER} [role=switch]').matches(':disabled')")
        await page.picture(tmp_path / "stale.png")
        cluster.start("control", *options, program=program)
        await page.reads("#link", "live")
        await page.until(f"document.querySelector('{SETPOINT} input').value === '18'")
        await page.enter(f"{SETPOINT} [type=number]", "26")
        house.turns("control", HEATER_PIN, True)
        await page.run("document.querySelector('#logout').click()")
        await page.until("document.querySelector('#login')?.checkVisibility()")


@pytest.mark.tier("nightly")
@pytest.mark.both_control_planes
def test_the_page_follows_its_project(own_cluster):
    cluster, house = own_cluster, House(own_cluster)
    cluster.control_plane("control", "--hardware", "devkit", "--pods", "7", "--node-ip", "127.0.0.1")
    assert "devices.yaml:1: the page needs a password" in house.refusal("deploy", heating(house, password=""))
    assert "deployment.apps/heating-page would be created" in cluster.cli("deploy", heating(house), "--plan")
    phone = Phone(cluster.cli("deploy", heating(house))).wait(cluster).log_in()
    import_a_day(house, phone)
    for path in (DEPLOYMENTS, f"{CORE}/pods", f"{CORE}/configmaps", f"{CORE}/events"):
        assert PASSWORD not in json.dumps(house.items(path))
    (listed,) = json.loads(cluster.cli("projects", "-o", "json"))["items"]
    assert (listed["page"], listed["programs"]) == (phone.url, [])

    before = house.snapshot()
    assert "is kept for the page" in cluster.cli("deploy", heating(house, password=""), code=None)
    assert "is kept for the page" in cluster.cli("deploy", heating(house, password=""), "--prune", code=None)
    assert house.snapshot() == before

    blocking = (
        readme_file("rules.yaml") + "- {name: summer, while: air.humidity_pct > 0, then: block heater}\n"
    )
    assert Phone(cluster.cli("deploy", heating(house, rules=blocking))).wait(cluster).url == phone.url
    assert phone.project()["rules"]["rules"][1]["name"] == "summer"
    assert phone.history().means[0][0] == OLD_VALUE
    assert b"blocked by summer" in phone.command("heater", on=True)[1]
    assert phone.command("heater", action="release", rule="summer")[0] == 400
    assert not house.is_high("control", HEATER_PIN)

    devices = {"lamp": switch(4), "bell": switch(5)}
    too_many = house.write("porch", json.dumps({"page": "public", "devices": devices}))
    assert "runs at most 7 pods" in house.refusal("deploy", too_many)
    porch = house.write("porch", json.dumps({"page": "public", "devices": {"lamp": switch(4)}}))
    public = Phone(cluster.cli("deploy", porch)).wait(cluster)
    assert [device["name"] for device in public.project()["devices"]] == ["lamp"]
    assert (public.command("lamp", on=True)[0], phone.command("lamp", on=True)[0]) == (403, 404)
    renamed = house.write("veranda", {"lamp": switch(4)})
    assert "deployment/porch-page deleted" in cluster.cli("deploy", renamed, "--take-over")

    cluster.cli("deploy", heating(house, password="another one"))
    assert phone.wait(cluster).ask("state")[0] == 401
    house.add_board("card", "--node-ip", "127.0.0.2")
    said = cluster.cli("deploy", heating(house), "--node", "card")
    assert "deployment.apps/heating-page moved from control to card" in said and "//127.0.0.2:" in said
    moved = Phone(said).wait(cluster).log_in()
    assert moved.history().means[0][0] == OLD_VALUE
    assert moved.command("setpoint", value=10)[0] == 200
    house.turns("card", HEATER_PIN, False)
    cluster.cli("move", "heating-page", "--to", "control")
    assert "back to card by live migration" in cluster.cli("deploy", heating(house), "--node", "card")
    assert moved.wait(cluster).history().means[0][0] == OLD_VALUE

    said = cluster.cli("deploy", heating(house, page=""), code=None)
    assert "deployment/heating-page deleted with its history" in said
    cluster.until("the port is closed", lambda: moved.ask("state")[0] == 0)
    cluster.cli("deploy", heating(house))
    cluster.cli("remove", "heating", "--yes")
    assert not house.snapshot("heating")
    assert not [name for name in house.items(f"{CORE}/services") if "page" in name]


@pytest.mark.tier("nightly")
async def test_own_entities_and_text_on_the_page_and_history_in_the_web_ui(house, tmp_path):
    cluster, markup = house.cluster, "</script><img src=x>"
    cluster.control_plane("control", "--hardware", "devkit")
    files = {
        "devices.yaml": "timezone: Asia/Tokyo\npage: true\ndevices: {air: {driver: sht4x}, dryer: {driver: dryer.py}}",
        "dryer.py": APPLIANCE,
        "rules.yaml": f"rules: [{{name: '{markup}', while: air.humidity_pct > 0, then: block dryer.on}}]",
        "secrets.yaml": f"PAGE_PASSWORD: {PASSWORD}",
    }
    folder = write(tmp_path / "laundry", files)
    phone = Phone(cluster.cli("deploy", folder)).wait(cluster).log_in()
    import_a_day(house, phone)
    assert "deployment.apps/laundry-page unchanged" in cluster.cli("deploy", folder)
    async with browser(tmp_path / "profile") as page:
        await page.open(phone.url, 390, 844)
        await page.enter("#password", PASSWORD)
        await page.enter("[data-entity=label] input", markup)
        cluster.until("it is set", lambda: house.readings("dryer")["label"] == markup)
        await page.reads("[data-entity=on] .note", f"blocked by {markup}")
        await page.run("scrollTo(0, 0)")
        await page.click("[data-entity=on] button")
        await page.reads("[data-entity=on] .error", f"blocked by {markup}")
        await page.run("document.querySelector('[data-fold=rules]').open = true")
        await page.reads("[data-rules]", markup)
        assert await page.run(f"document.images.length === 1 && {FITS}")
        await page.picture(tmp_path / "entities.png")
        cluster.cli("board", "control", "unplug", "air")
        await page.reads(row("air", ""), "Unhealthy")
        assert not await page.run(f"document.querySelector('{AIR}') !== null")
        with shown(cluster) as address:
            await page.open(address)
            await page.reads("[data-project=laundry] [data-history]", "last 24 hours")
            assert await page.run(f"document.querySelector('{PLOT} svg').clientWidth") > 250
            assert not await page.run("document.querySelector('[data-program]')")
            await page.until("document.querySelector('[data-rules] .log')")
            await page.run("document.querySelector('[data-rules] .log').click()")
            stamp = cluster.kubectl("logs", "rules", "--timestamps").split()[0]
            await page.reads(
                "#log", await page.run(f"new Date('{stamp}').toLocaleString([], {{timeZone: 'Asia/Tokyo'}})")
            )
            assert all("401" in error or "502" in error for error in page.errors), page.errors


@pytest.mark.tier("nightly")
async def test_the_plot_of_a_named_output_says_on_and_off(house, tmp_path):
    house.cluster.control_plane("control", "--hardware", "devkit")
    files = {
        "devices.yaml": "page: true\ndevices: {relays: {driver: relays.py}}",
        "relays.py": """
            from kube32 import driver
            driver.outputs("pump", "fan")(lambda index, on: None)
            driver.readings(wet="bool")(lambda: {"wet": True})
        """,
        "secrets.yaml": f"PAGE_PASSWORD: {PASSWORD}",
    }
    phone = Phone(house.cluster.cli("deploy", write(tmp_path / "yard", files))).wait(house.cluster).log_in()
    house.cluster.until(
        "all are recorded", lambda: not any(all(map(math.isnan, row)) for row in phone.history().means)
    )

    async def check(page):
        await page.reads('[data-series="relays.wet"] .scale', "yes")
        await page.reads('[data-series="relays.pump"] .scale', "off")

    async with browser(tmp_path / "profile") as page:
        await page.open(phone.url, 390, 844)
        await page.enter("#password", PASSWORD)
        await check(page)
        with shown(house.cluster) as address:
            await page.open(address)
            await check(page)


@pytest.mark.tier("nightly")
async def test_another_site_can_neither_operate_nor_frame_the_page(house, tmp_path):
    house.cluster.control_plane("control", "--hardware", "devkit")
    phone = Phone(house.cluster.cli("deploy", heating(house))).wait(house.cluster).log_in()

    async def other_page(_):
        return web.Response(
            text=f'<iframe src="{phone.url}" onload="loaded = true"></iframe>', content_type="text/html"
        )

    nonce = phone.request("POST", "/?nonce")[1]
    query, body = signed(phone.key, "command", nonce, b'setpoint\n{"action":"set","value":9}')
    request = {"method": "POST", "headers": {"Content-Type": CONTENT_TYPE}, "body": body.decode()}
    sends = [
        f"fetch('{phone.url}?{query}', {json.dumps(request | {'mode': mode})}).catch(() => null)"
        for mode in ("cors", "no-cors")
    ]
    async with RawTestServer(other_page) as site, browser(tmp_path / "profile") as page:
        await page.open(str(site.make_url("/")))
        await page.until("window.loaded")
        for send in sends:
            await page.run(send)
        assert house.readings("setpoint") == {"value": 23}
        (frame,) = (await page.call("Page.getFrameTree"))["frameTree"]["childFrames"]
        assert frame["frame"]["unreachableUrl"] == phone.url
        await page.open(phone.url)
        await page.reads("#login", "Password")
        await page.run(sends[0])
        assert house.readings("setpoint") == {"value": 9}, "the same request works from the page itself"


@pytest.mark.tier("nightly")
def test_a_full_cardputer_serves_four_pages_also_without_its_control_plane(house):
    cluster = house.cluster
    control = cluster.control_plane()
    provision(cluster, "card")
    options = (
        "--worker-flash",
        "--hardware",
        "cardputer-adv",
        "--sim-i2c",
        "sht4x,bme688",
        "--node-ip",
        "127.0.0.2",
    )
    board = boot(cluster, "card", *options, keeps=True)
    devices = {"air": {"driver": "sht4x"}, "gas": {"driver": "bme688"}, "heater": switch(3), "fan": switch(4)}
    more = "".join(f"- {{when: air.humidity_pct > {60 + n}, then: fan on for 1m}}\n" for n in range(31))
    folder = heating(house)
    house.write("heating", json.dumps({"page": True, "devices": devices}), readme_file("rules.yaml") + more)
    phone = Phone(cluster.cli("deploy", folder)).wait(cluster).log_in()
    assert len(phone.history().means) == 8
    capacity = house.send("GET", "/api/v1/nodes/card/proxy/capacity")[1]
    rest = str(min(64 << 10, capacity["freeBytes"] - capacity["podOverheadBytes"]))
    cluster.cli(
        "deploy", "examples/counter/counter.wasm", "--name", "app", "--node", "card", "--memory", rest
    )
    house.wait(f"{CORE}/pods/app", lambda pod: pod["status"]["phase"] == "Running")

    def has_stored_routes():
        return any(b'"pod":"heating-page-' in file.read_bytes() for file in board.folder.glob("flash/*.img"))

    def browse(_):
        statuses = []
        for _ in range(5):
            statuses.append(phone.request("GET", "/")[0])
            statuses += [phone.ask(operation)[0] for operation in ("project", "state", "history", "state")]
        return statuses

    def check():
        cluster.until("all rules have reasons", lambda: phone.ask("state")[1].count(b'"why"') == 32)
        with ThreadPoolExecutor(4) as pool:
            assert {status for statuses in pool.map(browse, range(4)) for status in statuses} == {200}
        for value, is_on in ((10, False), (28, True)):
            assert phone.command("setpoint", value=value)[0] == 200
            cluster.until(
                "the heater follows", lambda on=is_on: (b'"on":true' in phone.ask("state")[1]) == on
            )
        heap = facts(cluster, "card", "HEAP")
        assert int(heap["largestUncheckedBytes"]) <= 2560
        assert int(heap["leastFreeBytes"]) >= 8 << 10

    check()
    cluster.until("the worker has stored its routes", has_stored_routes)
    control.stop(signal.SIGKILL)
    board.stop(signal.SIGKILL)
    cluster.start("card", *board.popen.args[7:], program=cardputer(), keeps=True, wait=False)
    phone.wait(cluster)
    check()


def test_the_page_is_unchanged_although_a_driver_gets_less_memory(house, tmp_path):
    house.cluster.control_plane("control", "--hardware", "cardputer")
    devices = {"one": {"driver": "dryer.py"}}
    files = {"devices.yaml": json.dumps({"page": "public", "devices": devices}), "dryer.py": APPLIANCE}
    folder = write(tmp_path / "laundry", files)
    assert "its readings need about 128Ki" in house.cluster.cli("deploy", folder, "--strict", code=1)
    write(tmp_path / "laundry", {"dryer.py": APPLIANCE.replace("range(45)", "range(1)")})
    house.cluster.cli("deploy", folder, "--strict")
    assert house.cluster.kubectl("get", "device", "one", "-o=jsonpath={.spec.memory}") == "64Ki"
    assert "deployment.apps/laundry-page unchanged" in house.cluster.cli("deploy", folder, "--strict")
