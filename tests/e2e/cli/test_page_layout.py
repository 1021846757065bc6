"""What a project's page shows, in Chromium and in WebKit, and on the project's card in the web UI."""

import json
from contextlib import AsyncExitStack, closing
from pathlib import Path

import pytest

from tests.conftest import SimCluster
from tests.e2e.python.cluster import write
from tests.e2e.support.browser import browser
from tests.e2e.support.desk import CORE
from tests.e2e.support.page import PASSWORD, Phone, import_a_day, row
from tests.e2e.support.projects import House
from tests.e2e.support.ui import shown
from tests.e2e.support.webkit import webkit

PUMP_PIN = 17
MARKUP = "<img src=x>Pump"
GREENHOUSE = {
    "devices.yaml": """
        page: true
        devices:
          soil:
            driver: analog
            pins: {pin: 1}
            calibration: {voltage_v: {name: moisture_pct, unit: "%", from: [2.8, 1.2], to: [0, 100]}}
          air: {driver: sht4x}
          daylight: {driver: bh1750}
          door: {driver: button, pins: {pin: 4}, config: {class: door}}
          tank-empty: {driver: button, pins: {pin: 5}, config: {class: problem}}
          relays: {driver: relays.py, pins: {a: 17, b: 15, c: 16, d: 18}, config: {pump.max-on-s: 600}}
    """,
    "relays.py": """
        from kube32 import driver
        from machine import Pin

        pins = [Pin(driver.pin(name), Pin.OUT) for name in "abcd"]
        driver.outputs("pump", "fan", "heater", "lamp")(lambda index, on: pins[index].value(on))
    """,
    "rules.yaml": """
        numbers:
          hot: {min: 20, max: 40, initial: 28, unit: C}
          frost: {max: 10, initial: 5, unit: C}
          dry: {initial: 35, unit: "%"}
        flags: [winter]
        rules:
          - {name: ventilate, when: air.temperature_c > hot, then: relays.fan on for 5m}
          - {name: keep frost out, while: air.temperature_c < frost, then: relays.heater on}
          - {name: cycle, when: dry > 90, then: "relays.pump on for 5m, wait 5m, relays.lamp on for 5m"}
          - {name: no watering in winter, while: winter, then: block relays.pump}
    """,
    "secrets.yaml": f"PAGE_PASSWORD: {PASSWORD}",
}
ROWS = ["soil moisture", "air temperature", "air humidity", "daylight illuminance", "door", "tank-empty"]
ROWS += ["relays pump", "relays fan", "relays heater", "relays lamp", "hot", "frost", "dry", "winter"]
LAYOUT = f"""
layout:
  soil: {{label: Bed, group: Water}}
  relays.pump: {{label: "{MARKUP}", group: Water, confirm: true}}
  dry: {{label: Water below, group: Water}}
  air.humidity_pct: {{hidden: true}}
  daylight: {{hidden: true}}
  relays: {{label: Relay}}
"""
ARRANGED = ["Water", "Bed", MARKUP, "Water below", "air temperature", "door", "tank-empty"]
ARRANGED += ["Relay fan", "Relay heater", "Relay lamp", "hot", "frost", "winter"]

LABELS = "[...document.querySelectorAll('.groups :is(h4:not(:empty), .name)')].map((each) => each.innerText)"
BOTTOM = "document.querySelector('.groups').getBoundingClientRect().bottom + scrollY"
# The top and bottom of each plot, its scale and its times, below the caption; and the bottom of the figure.
GEOMETRY = """[...document.querySelectorAll('[data-series]')].map((figure) => {
  const box = (part) => (figure.querySelector(part) ?? figure).getBoundingClientRect();
  const edges = ['svg', '.scale', '.times'].flatMap((part) => [box(part).top, box(part).bottom]);
  return [...edges, box('figure').bottom].map((y) => y - box('figcaption').bottom);
})"""
PUMP = row("relays", "pump")


@pytest.fixture
def house(tmp_path):
    with closing(SimCluster(tmp_path, control_plane_kind="simulator")) as cluster:
        cluster.control_plane("control", "--hardware", "devkit")
        yield House(cluster)


def deploy(house, folder):
    return Phone(house.cluster.cli("deploy", folder)).wait(house.cluster).log_in()


async def log_in(page, phone):
    await page.open(phone.url, 390, 2400)
    await page.enter("#password", PASSWORD)
    await page.until("document.querySelector('[data-series]') !== null")


async def shows(page, labels):
    await page.until(f"JSON.stringify({LABELS}) === {json.dumps(json.dumps(labels, separators=(',', ':')))}")


async def test_a_greenhouse_fits_a_phone_and_has_the_same_plots_in_both_engines(house, tmp_path):
    phone = deploy(house, write(tmp_path / "greenhouse", GREENHOUSE))
    import_a_day(house, phone)
    house.cluster.cli("board", "control", "set", "soil", "voltage_v=2.127")
    plotted = [series["reading"] for series in phone.history().legend["series"]]
    assert plotted == [
        "moisture_pct",
        "temperature_c",
        "humidity_pct",
        "illuminance_lx",
        "pump",
        "fan",
        "heater",
        "lamp",
    ]
    geometries = []
    for name, engine in (("chromium", browser), ("webkit", webkit)):
        async with engine(tmp_path / name) as page:
            await log_in(page, phone)
            await shows(page, ROWS)
            await page.reads(row("soil", "moisture_pct"), "42 %")
            assert await page.run(BOTTOM) <= 1200
            assert await page.run("document.body.scrollWidth") == 390
            text = await page.run("document.body.innerText")
            assert "voltage" not in text and "ventilate" not in text
            geometries.append(await page.run(GEOMETRY))
            await page.picture(tmp_path / f"{name}.png")
            await page.click("[data-fold=details] summary")
            await page.reads(row("soil", "voltage_v"), "2.13 V")
            await page.click("[data-fold=rules] summary")
            await page.reads("[data-rules] li", "ventilate")
    assert geometries[0][0][1] - geometries[0][0][0] == 72
    for in_chromium, in_webkit in zip(*geometries, strict=True):
        assert in_webkit == pytest.approx(in_chromium, abs=1)


async def operate(page, house):
    """Everything that the owner does with the arranged greenhouse, which it leaves as it was."""
    await shows(page, ARRANGED)
    assert await page.run("document.querySelectorAll('main img').length") == 0
    for answer in ("button[value='']", "button[value=yes]"):
        await page.click(f"{PUMP} button")
        await page.reads("dialog[open]", f"Turn {MARKUP} on?")
        assert not house.is_high("control", PUMP_PIN)
        await page.click(f"dialog[open] {answer}")
    house.turns("control", PUMP_PIN, True)
    await page.reads(PUMP, "off in 9:")
    await page.click(f"{PUMP} button")  # "off" does not ask
    house.turns("control", PUMP_PIN, False)
    await page.until(f"!document.querySelector({PUMP!r}).innerText.includes('off in')")

    await page.click(f"{row('winter', 'on')} button")
    await page.reads(f"{PUMP} .note", "blocked by no watering in winter")
    await page.click(f"{PUMP} button")
    await page.click("dialog[open] button[value=yes]")
    await page.reads(f"{PUMP} .error", "blocked by no watering in winter")
    await page.click(f"{row('winter', 'on')} button")
    await page.until(f"!document.querySelector({PUMP!r}).innerText.includes('blocked')")

    await page.enter(f"{row('dry', 'value')} input", "95")
    await page.reads("[data-entity^=sequence]", "running")
    house.turns("control", PUMP_PIN, True)
    await page.click("[data-entity^=sequence] button")
    house.turns("control", PUMP_PIN, False)
    await shows(page, ARRANGED)
    await page.enter(f"{row('dry', 'value')} input", "35")
    house.cluster.until("it is reset", lambda: house.readings("dry")["value"] == 35)


@pytest.mark.parametrize("client", ["chromium", "webkit", "web UI"])
async def test_the_owner_arranges_and_operates_a_greenhouse(house, tmp_path, client):
    folder = write(tmp_path / "greenhouse", GREENHOUSE)
    file = Path(folder) / "devices.yaml"
    plain = file.read_text()
    file.write_text(plain + LAYOUT)
    phone = deploy(house, folder)
    async with (webkit if client == "webkit" else browser)(tmp_path / "profile") as page:
        if client != "web UI":
            await log_in(page, phone)
            await operate(page, house)
            await page.reads('[data-series="relays.pump"] figcaption', MARKUP)
            await page.click(f"{PUMP} button")
            await page.reads("dialog[open]", "on?")
            file.with_name("secrets.yaml").write_text("PAGE_PASSWORD: another password")
            house.cluster.cli("deploy", folder)
            await page.until("!document.querySelector('#login').hidden")
            assert await page.run("document.querySelectorAll('dialog[open]').length") == 0
            assert not house.is_high("control", PUMP_PIN)
            return
        with shown(house.cluster) as address:
            await page.open(address, 1280, 2400)
            await operate(page, house)
            await page.picture(tmp_path / "ui.png")
            file.write_text(plain)
            assert "configmap/greenhouse-layout deleted" in house.cluster.cli("deploy", folder)
            assert "greenhouse-layout" not in house.items(f"{CORE}/configmaps")
            await page.reads(".groups .name", "soil moisture")


LAMPS = {"white": 1, "warm": 2, "blue": 4, "royal": 5, "red": 6, "green": 7, "violet": 10, "moon": 11}
FEEDER_PIN = 15
TANK = {
    "devices.yaml": json.dumps(
        {
            "page": True,
            "devices": {
                "pump": {"driver": "switch", "pins": {"pin": PUMP_PIN}},
                "feeder": {"driver": "switch", "pins": {"pin": FEEDER_PIN}},
                "daylight": {"driver": "bh1750"},
                **{name: {"driver": "light", "pins": {"pin": pin}} for name, pin in LAMPS.items()},
            },
            "layout": {
                "pump": {"label": "Return pump", "confirm": "always"},
                "feeding": {"label": "Feed now", "start": True, "confirm": True},
                "night": {"group": "Lights", "start": True},
                **{name: {"group": "Lights"} for name in LAMPS},
            },
        }
    ),
    "rules.yaml": """
        rules:
          - {name: feeding, then: feeder on for 10m}
          - {name: night, if: daylight.illuminance_lx < 0, then: moon on for 5m}
          - {name: flush, then: pump on for 5m}
    """,
    "secrets.yaml": GREENHOUSE["secrets.yaml"],
}
FEEDING, NIGHT, WHITE = '[data-entity="sequence 1"]', '[data-entity="sequence 2"]', row("white", "on")


async def operate_tank(page, house):
    await shows(
        page, ["Feed now", "Return pump", "feeder", "daylight illuminance", "Lights", *LAMPS, "night"]
    )
    slider = f"document.querySelector({WHITE + ' input'!r})"
    assert await page.run(f"[{slider}.value, getComputedStyle({slider}).filter]") == ["1", "grayscale(1)"]
    await page.click(f"{WHITE} input")
    house.cluster.until("the light is on", lambda: house.readings("white")["on"])
    await page.reads(f"{WHITE} .note", f"{house.readings('white')['brightness_pct']} %")
    assert 40 < house.readings("white")["brightness_pct"] < 60
    assert await page.run(f"getComputedStyle({slider}).filter") == "none"

    for state, is_on in (("on", True), ("off", False)):
        await page.click(f"{row('pump', 'on')} button")
        await page.reads("dialog[open]", f"Turn Return pump {state}?")
        assert house.is_high("control", PUMP_PIN) != is_on
        await page.click("dialog[open] button[value=yes]")
        house.turns("control", PUMP_PIN, is_on)
        shown_as = f"{row('pump', 'on')} [aria-checked={json.dumps(is_on)}]"
        await page.until(f"document.querySelector({shown_as!r}) !== null")

    await page.click(f"{NIGHT} button")
    await page.reads(f"{NIGHT} .error", "its 'if' is not true")
    await page.click(f"{FEEDING} button")
    await page.reads("dialog[open]", "Feed now: Start?")
    await page.click("dialog[open] button[value=yes]")
    house.turns("control", FEEDER_PIN, True)
    await page.reads(f"{FEEDING} .note", " left")
    await page.reads(f"{row('feeder', 'on')} .note", "set by Feed now · off in ")


@pytest.mark.parametrize("client", ["chromium", "webkit", "web UI"])
async def test_eight_dimmers_take_eight_rows_and_a_sequence_starts_with_a_tap(house, tmp_path, client):
    phone = deploy(house, write(tmp_path / "tank", TANK))
    async with AsyncExitStack() as stack:
        page = await stack.enter_async_context(
            (webkit if client == "webkit" else browser)(tmp_path / "profile")
        )
        if client == "web UI":
            await page.open(stack.enter_context(shown(house.cluster)), 1280, 2400)
        else:
            await log_in(page, phone)
        await operate_tank(page, house)
        await page.reads('[data-series="daylight.illuminance_lx"] figcaption', "mean")
        await page.picture(tmp_path / "tank.png")
        await page.click(f"{FEEDING} button[value=stop]")
        house.turns("control", FEEDER_PIN, False)
        await page.reads(f"{FEEDING} button", "Start")
