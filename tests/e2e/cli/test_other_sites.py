"""A real browser at a board's plain HTTP address, and the manual's script for a page."""

import re
import subprocess
from contextlib import closing
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from tests.conftest import ROOT, SimCluster
from tests.e2e.support import browser as browsers
from tests.e2e.support.desk import CORE
from tests.e2e.support.page import PASSWORD, Phone, row
from tests.e2e.support.projects import House

SETTINGS = "page: true\nhosts: [shed.fritz.box]\ndevices: {lamp: {driver: switch, pins: {pin: 4}}}\n"
PROGRAM = """
from kube32 import route
calls = []

@route("/on")
def on(request):
    calls.append(request.query)
    return "call %d" % len(calls)
"""


@pytest.fixture(scope="module")
def shed(tmp_path_factory):
    with closing(SimCluster(tmp_path_factory.mktemp("shed"), control_plane_kind="simulator")) as cluster:
        cluster.control_plane("control", "--hardware", "devkit")
        house = House(cluster)
        folder = Path(house.write("shed", SETTINGS))
        (folder / "secrets.yaml").write_text(f"PAGE_PASSWORD: {PASSWORD}")
        (folder / "main.py").write_text(PROGRAM)
        yield house, Phone(cluster.cli("deploy", str(folder))).wait(cluster)


@pytest.fixture(autouse=True)
def _public_names(monkeypatch):
    """Under these names, the browser sends no Sec-Fetch-Site and offers no crypto.subtle, as for a real board."""
    # Unlike a user's browser, the headless one sends Accept-Language only on request.
    flags = ("--host-resolver-rules=MAP * 127.0.0.1", "--accept-lang=en")
    monkeypatch.setattr(browsers, "FLAGS", (*browsers.FLAGS, *flags))


async def test_another_site_cannot_operate_a_route_but_its_link_works_after_a_click(shed, tmp_path):
    house, _ = shed
    url = (
        f"http://shed.fritz.box:{house.items(f'{CORE}/services')['shed']['spec']['ports'][0]['nodePort']}/on"
    )

    async def other_page(_):
        return web.Response(text="<meta name=referrer content=no-referrer><p>other", content_type="text/html")

    async with RawTestServer(other_page) as site, browsers.browser(tmp_path) as page:
        for calls in (1, 3):  # the second round has the cookie
            await page.open(f"http://other.example:{site.port}/")
            await page.reads("p", "other")
            for method in ("GET", "POST"):
                await page.run(
                    f"fetch('{url}', {{method: '{method}', mode: 'no-cors'}}).catch(() => null).then(() => 1)"
                )
            await page.run(f"setTimeout(() => location.assign('{url}'))")
            await page.reads("p", "Another site may have sent you")
            await page.run("setTimeout(() => document.querySelector('a').click())")
            await page.reads("body", f"call {calls}")
            await page.open(f"{url}?bookmark")
            await page.reads("body", f"call {calls + 1}")


async def test_a_browser_logs_in_under_a_vpns_name_without_sending_a_secret(shed, tmp_path):
    house, phone = shed
    record = """window.sent = []; const send = fetch;
        window.fetch = (url, options) =>
            (sent.push(url + new TextDecoder().decode(options.body)), send(url, options)); 1"""
    async with browsers.browser(tmp_path) as page:
        await page.open(f"http://shed.tail1.ts.net:{urlsplit(phone.url).port}/")
        await page.reads("#login", "Password")
        assert await page.run("crypto.subtle === undefined")
        await page.run(record)
        await page.enter("#password", PASSWORD)
        await page.reads("#link", "live")
        await page.click(f"{row('lamp', 'on')} [role=switch]")
        house.turns("control", 4, True)
        sent, key = await page.run("sent"), await page.run("localStorage['kube32-key /']")
    assert not [request for request in sent if PASSWORD in request or key in request]
    assert sum(request.startswith("?nonce") for request in sent) < len(sent) / 2
    target, body = re.fullmatch(
        r"(\?command.*)(\w{64}\n.*\n.*)", next(r for r in sent if "?command" in r)
    ).groups()
    assert phone.request("POST", f"/{target}", body.encode()) == (401, b"stale")
    assert phone.log_in().command("lamp", on=False)[0] == 200


def test_the_manuals_script_operates_the_page(shed):
    house, phone = shed
    manual = (ROOT / "docs/reference/projects.md").read_text(encoding="utf-8")
    script = re.search(r"### Scripts\n.*?```sh\nURL=.*?\n(.*?)```", manual, re.DOTALL)[1]
    subprocess.run(["sh", "-ec", f"URL={phone.url} PASSWORD='{PASSWORD}'\n{script}"], check=True)
    house.turns("control", 4, True)
    assert phone.log_in().command("lamp", on=False)[0] == 200
