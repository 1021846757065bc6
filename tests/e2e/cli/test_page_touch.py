"""On a phone, a project's page and the web UI do only what their user meant, and show only what is true.

All tests share one browser, and one cluster of each kind.
"""

import asyncio
import json
import math
import signal
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

import pytest
import pytest_asyncio

from kube32.contract import NAMES
from tests.conftest import SimCluster, own_port
from tests.e2e.durability.stored import RELEASES
from tests.e2e.support.browser import browser
from tests.e2e.support.desk import CORE
from tests.e2e.support.desk import DEVICES as DEVICES_PATH
from tests.e2e.support.page import PASSWORD, Phone, row
from tests.e2e.support.projects import House, switch
from tests.e2e.support.touch import Finger, element
from tests.e2e.support.ui import shown
from tests.patience import PATIENCE

pytestmark = pytest.mark.asyncio(loop_scope="module")

LATE_S = 8  # longer than any command may take to arrive
DEVICES = {
    "valve": switch(4),
    "lamp": {"driver": "light", "pins": {"pin": 5}},
    "spare": {"driver": "light", "pins": {"pin": 6}},
    "heater": switch(7),
    "gate": switch(15),
    "pump": switch(16),
    "fan": switch(17),
}
LAYOUT = {
    "cycle": {"label": "Water the beds", "start": True},
    "lamp": {"label": "Conservatory lamp"},
    "frost": {"label": "Temperature threshold"},
    "gate": {"confirm": "always"},
}
RULES = """\
numbers: {frost: {max: 10, initial: 0, unit: C}}
rules:
- {name: cycle, then: "valve on for 20m, wait 20m, valve on for 1m"}
- {name: frost guard, while: frost > 8, then: heater on}
- {name: dry run, while: frost > 9.5, then: block pump}
- {name: airing, while: frost == 7, then: fan on, override: 1s}
"""
CYCLE, FROST = '[data-entity="sequence 1"]', row("frost", "value")
VALVE, LAMP, HEATER, GATE, PUMP = (row(name, "on") for name in ("valve", "lamp", "heater", "gate", "pump"))
MIGRATE = "#pod form button"
PAGE, UI, FIRMWARE = "page", "web UI", "page of the firmware"
# It logs a line when it starts, and one for each request.
TALKER = """(module
  (import "env" "k32_log" (func $log (param i32 i32)))
  (import "env" "k32_resp_begin" (func $begin (param i32 i32 i32)))
  (memory 1)
  (data (i32.const 0) "started")
  (func (export "k32_init") (result i32) (call $log (i32.const 0) (i32.const 7)) (i32.const 0))
  (func (export "k32_alloc") (param i32) (result i32) (i32.const 1024))
  (func (export "k32_handle") (param i32 i32) (result i32)
    (call $log (local.get 0) (i32.const 10))
    (call $begin (i32.const 200) (i32.const 0) (i32.const 0)) (i32.const 200)))"""


class Garden(House):
    """A cluster with the project. It keeps its data, so that it can be restarted."""

    def __init__(self, cluster):
        super().__init__(cluster)
        self.port = own_port()
        self.start()
        self.deploy()

    def start(self):
        options = ["--listen", f"127.0.0.1:{self.port}", "--hardware", "devkit", "--node-ip", "127.0.0.1"]
        options += ["--nodes", "2"] * (self.cluster.control_plane_kind == "simulator")
        self.cluster.start("control", *options, "--no-ingress", keeps=True)
        vars(self.cluster).pop("access", None)

    def deploy(self, page=True):
        plotted = {"history": ["spare.brightness_pct"], "public": page == "public"}
        files = json.dumps({"page": plotted, "devices": DEVICES, "layout": LAYOUT})
        folder = self.write("garden", files, RULES)
        Path(folder, "secrets.yaml").write_text(f"PAGE_PASSWORD: {PASSWORD}")
        self.phone = Phone(self.cluster.cli("deploy", folder, "--node", "control")).wait(self.cluster)
        if page != "public":
            self.phone.log_in()

    def reset(self):
        self.cluster.until("the sequence is stopped", lambda: self.phone.ask("stop", b"cycle")[0] == 200)
        self.set("frost", value=0)
        for name in DEVICES:
            self.set(name, on=False)

    def set(self, name, **values):
        self.cluster.until(f"{name} is set", lambda: self.phone.command(name, **values)[0] == 200)

    def report(self, name):
        return self.wait(f"{CORE}/pods/{name}-driver/proxy/", lambda report: report.get("ok"))

    def becomes(self, name, is_on):
        self.cluster.until(f"{name} has on={is_on}", lambda: self.readings(name)["on"] == is_on)

    def say(self, word):
        """Makes the pod `talker` log a word of five letters."""
        path = f"{CORE}/pods/talker/proxy/{word}"
        self.cluster.until("the pod responds", lambda: self.cluster.http("GET", path)[0] == 200)

    @contextmanager
    def hanging(self):
        process = self.cluster.processes["control"].popen
        process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            process.send_signal(signal.SIGCONT)

    @contextmanager
    def stopped(self):
        self.cluster.processes["control"].stop()
        try:
            yield
        finally:
            self.start()


@pytest.fixture(scope="module")
def simulated(tmp_path_factory):
    folder = tmp_path_factory.mktemp("simulated")
    with ExitStack() as stack:
        cluster = stack.enter_context(closing(SimCluster(folder, control_plane_kind="simulator")))
        garden = Garden(cluster)
        cluster.deploy_wat(folder, "talker", TALKER)
        garden.ui = stack.enter_context(shown(cluster))
        yield garden


@pytest.fixture(scope="module")
def firmware(tmp_path_factory):
    with closing(SimCluster(tmp_path_factory.mktemp("firmware"), control_plane_kind="firmware")) as cluster:
        yield Garden(cluster)


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def finger(tmp_path_factory):
    async with browser(tmp_path_factory.mktemp("profile")) as page:
        found = Finger(page)
        await found.install()
        yield found


@pytest.fixture
def garden(request, client):
    found = request.getfixturevalue("firmware" if client == FIRMWARE else "simulated")
    found.reset()
    return found


@pytest_asyncio.fixture(loop_scope="module")
async def page(finger, garden, client):
    """It shows the project, with everything off."""
    await finger.open(garden.ui if client == UI else garden.phone.url)
    if client != UI:
        await finger.page.until(f"{element('#login')} !== null")
        await finger.page.run(f"localStorage['kube32-key /'] = {garden.phone.key!r}")
        await finger.open(garden.phone.url)
    await finger.page.reads(f"{CYCLE} button", "Start")
    await finger.page.reads(LAMP, "Conservatory lamp")
    await finger.page.until(f"{element(f'{FROST} input')}?.value === '0'")
    await finger.page.until(
        f"document.querySelectorAll('.groups [aria-checked=false]').length === {len(DEVICES)}"
    )
    finger.page.errors.clear()
    yield finger.page
    assert [error for error in finger.page.errors if "exceptionId" in error] == []


def on(*clients):
    return pytest.mark.parametrize("client", clients)


async def shows_switch(page, selector, is_on):
    await page.until(element(f"{selector} [aria-checked={json.dumps(is_on)}]"))


async def open_talker(finger):
    await finger.tap('[data-pod="default/talker"] button')
    await finger.page.reads("#pod .state", "Running on")


def moves(garden):
    return set(garden.items("/apis/kube32.io/v1/namespaces/default/checkpoints"))


@on(PAGE, UI, FIRMWARE)
async def test_a_second_tap_does_not_undo_start_or_stop(page, finger, garden):
    for count, (next_word, is_open) in enumerate((("Stop", True), ("Start", False)), 1):
        point = await finger.reach(f"{CYCLE} button")
        async with finger.in_one_moment():
            await finger.tap_at(point)
            await page.reads(f"{CYCLE} button", next_word)
            await finger.tap_at(point)
            assert await finger.commands() == count
        garden.becomes("valve", is_open)


@on(PAGE, UI)
async def test_a_pending_tap_is_shown_and_not_repeated(page, finger, garden):
    async with finger.holding_commands():
        point = await finger.tap(f"{VALVE} button")
        await finger.tap_at(point)
        assert await finger.commands() == 1
        await page.reads(f"{VALVE} .note", "sending")
    await page.until(f"!{element(VALVE)}.innerText.includes('sending')")


@on(PAGE)
async def test_a_tap_does_not_turn_on_what_has_just_turned_off(page, finger, garden):
    garden.set("valve", on=True)
    await shows_switch(page, VALVE, True)
    point = await finger.reach(f"{VALVE} button")
    async with finger.in_one_moment():
        garden.set("valve", on=False)
        await shows_switch(page, VALVE, False)
        await finger.tap_at(point)
        assert await finger.commands() == 0
    await finger.tap(f"{VALVE} button")
    garden.becomes("valve", True)


@on(PAGE)
async def test_a_second_tap_on_a_dialog_does_not_reach_the_switch_below(page, finger, garden):
    await finger.tap(f"{GATE} button")
    cancel = "dialog[open] button[value='']"
    point = await finger.reach(cancel)
    x, y = await page.middle(f"{VALVE} button")
    await page.run(f"{element('dialog[open]')}.style.translate = '0 {y - point[1]}px'")
    await page.run(f"{element(cancel)}.style.translate = '{x - point[0]}px'")
    async with finger.in_one_moment():
        await finger.tap_at((x, y))
        await page.until("!document.querySelector('dialog')")
        await finger.tap_at((x, y))
        assert await page.run(f"{element(VALVE)}.contains(clicks.at(-1))")
        assert await finger.commands() == 0


@on(UI)
async def test_a_double_tap_on_migrate_moves_the_pod_once(page, finger, garden):
    await open_talker(finger)
    point = await finger.reach(MIGRATE)
    async with finger.in_one_moment():
        await finger.tap_at(point)
        await page.reads("#outcome", "Migrated from")
        await finger.tap_at(point)
        assert await finger.commands() == 1


@on(UI)
async def test_migrations_of_one_second_are_listed_newest_first(page, garden):
    """Their names sort the other way."""
    path = "/apis/kube32.io/v1/namespaces/default/checkpoints"

    def in_one_second():
        created = []
        for name in ("z", "a"):
            spec = {"podName": f"absent-{name}", "action": "Move"}
            checkpoint = {"metadata": {"generateName": name}, "spec": spec}
            created.append(garden.send("POST", path, checkpoint)[1]["metadata"]["creationTimestamp"])
        return created[0] == created[1]

    garden.cluster.until("two migrations begin in one second", in_one_second)
    garden.cluster.kubectl("wait", "--for=jsonpath={.status.phase}", "checkpoints", "--all", PATIENCE)
    await page.reads("#moves li:nth-child(1) b", "absent-a")
    await page.reads("#moves li:nth-child(2) b", "absent-z")


@on(PAGE, UI)
async def test_a_swipe_that_starts_on_a_slider_only_scrolls(page, finger, garden):
    await page.run("document.body.style.paddingBottom = '100vh'")
    x, y = await finger.reach(f"{LAMP} input")
    top = await page.run("scrollY")
    await finger.swipe((x + 30, y), (x + 30, y - 120))
    await page.until(f"scrollY > {top}")
    assert await finger.commands() == 0
    await page.until(f"{element(f'{LAMP} input')}.value === '1'")

    def is_dimmed():
        readings = garden.readings("lamp")
        return readings["on"] and 60 < readings["brightness_pct"] < 95

    x, y = await finger.reach(f"{LAMP} input")
    await asyncio.sleep(0.5)  # a touch right after a scroll only stops it
    await finger.swipe((x - 40, y), (x + 30, y))
    garden.cluster.until("a swipe along the slider sets it", is_dimmed)


@on(PAGE, UI, FIRMWARE)
async def test_a_tap_while_the_cluster_hangs_never_acts(page, finger, garden):
    """The browser keeps its connection open, as that of a sleeping phone does."""
    await page.run("AbortController.prototype.abort = () => {}")
    on_at = garden.report("valve").get("on_at")
    with ExitStack() as stack:
        async with finger.holding_commands():
            await finger.tap(f"{VALVE} button")
            stack.enter_context(garden.hanging())
        await asyncio.sleep(LATE_S)
        await page.until("document.body.matches('.stale')")
        is_disabled = await page.run(f"{element(f'{LAMP} button')}.matches(':disabled')")
    await page.reads(f"{VALVE} .error", "Turning on failed")
    await finger.tap(f"{LAMP} button")
    garden.becomes("lamp", True)
    report = garden.report("valve")
    assert (report["readings"]["on"], report.get("on_at"), is_disabled) == (False, on_at, True)


@on(UI)
@pytest.mark.parametrize("delayed_by", ["the cluster", "the network"])
async def test_a_late_tap_on_migrate_never_acts(page, finger, garden, delayed_by):
    await open_talker(finger)
    before = moves(garden)
    with ExitStack() as stack:
        async with finger.holding_commands():
            await finger.tap(MIGRATE)
            if delayed_by == "the cluster":
                stack.enter_context(garden.hanging())
            else:
                await asyncio.sleep(LATE_S)
        await page.reads(".notice", "Could not migrate talker")
    await page.reads("#link", "live")
    assert moves(garden) == before


@on(PAGE, UI)
async def test_one_tap_ends_a_fade_out(page, finger, garden):
    garden.set("lamp", on=True, brightness_pct=80)
    garden.set("lamp", on=False, over_s=6000)
    await page.reads(f"{LAMP} .note", "fading, now")
    assert await page.run(f"{element(f'{LAMP} button')}.ariaChecked") == "true"
    await finger.tap(f"{LAMP} button")
    await shows_switch(page, LAMP, False)
    report = garden.report("lamp")
    assert (report["readings"]["on"], report["fade_end_at"]) == (False, 0)


@on(UI)
async def test_a_log_resumes_without_repeating_itself(page, finger, garden):
    await open_talker(finger)
    garden.say("first")
    await page.reads("#log", "/first")
    garden.cluster.cli("move", "talker")
    garden.say("moved")
    await page.reads("#log", "/moved")
    repeats = await page.run(f"{element('#log')}.innerText.split('/first').length - 2")
    with garden.stopped():
        await page.reads("#link", "disconnected")
    garden.say("again")
    await page.reads("#log", "/again")
    assert repeats == 0
    assert await page.run(f"{element('#log')}.innerText.split('/moved').length") == 2


@on(PAGE, UI)
async def test_a_tap_against_a_hold_is_refused_with_the_drivers_reason(page, finger, garden):
    garden.set("frost", value=9)
    await shows_switch(page, HEATER, True)
    await finger.tap(f"{HEATER} button")
    await page.until(f"{element(f'{HEATER} .error')}.innerText")
    assert await page.run(f"{element(f'{HEATER} .note')}.innerText") == "held by frost guard"
    await page.reads(
        f"{HEATER} .error", "Turning off failed: held by frost guard; give that rule an override"
    )
    await shows_switch(page, HEATER, True)
    garden.set("frost", value=0)
    await shows_switch(page, HEATER, False)
    await page.until(f"!{element(f'{HEATER} .error')}.innerText")


@on(PAGE, UI)
async def test_an_output_that_will_resume_says_so_and_a_tap_cancels_that(page, finger, garden):
    garden.set("pump", on=True)
    garden.set("frost", value=10)
    await page.reads(f"{PUMP} .note", "blocked by dry run · turns on again afterwards")
    await finger.tap(f"{PUMP} button")
    await page.until(f"{element(f'{PUMP} .note')}.innerText === 'blocked by dry run'")
    assert not garden.report("pump").get("resumes")


@on(PAGE, UI)
async def test_a_tap_without_a_verdict_is_refused(page, finger, garden, tmp_path):
    """A second rules file guards the pump, and has no pod."""
    metadata = {"name": "rules-well", "labels": {NAMES.label_rules: "well"}}
    summary = {"metadata": metadata, "data": {NAMES.rules_guards_key: "pump.on"}}
    assert garden.send("POST", f"{CORE}/configmaps", summary)[0] == 201
    try:
        await page.reads(f"{PUMP} .note", "blocked until the rules well run")
        await finger.tap(f"{PUMP} button")
        await page.reads(f"{PUMP} .error", "Turning on failed: blocked until the rules well")
        await page.picture(tmp_path / "refused.png")
        assert not garden.readings("pump")["on"]
    finally:
        garden.send("DELETE", f"{CORE}/configmaps/rules-well")
    await page.until(f"!{element(PUMP)}?.innerText.includes('blocked')")


@on(PAGE, UI)
async def test_a_hold_with_an_override_has_no_countdown(page, garden):
    """Its rule renews the time limit."""
    garden.set("frost", value=7)
    await shows_switch(page, row("fan", "on"), True)
    assert garden.report("fan")["off_at"]
    assert await page.run(f"{element(row('fan', 'on') + ' .note')}.innerText") == "set by airing"


@on(UI)
async def test_a_driver_of_0_8_0_has_no_reason_and_can_be_operated(page, finger, garden):
    module = RELEASES / "fd5d9d42-switch.wasm"
    garden.cluster.cli("push", str(module), "--name", "old-switch")
    spec = switch(18) | {"image": "wasm://old-switch", "nodeName": "control"}
    assert garden.send("POST", DEVICES_PATH, {"metadata": {"name": "old"}, "spec": spec})[0] == 201
    try:
        for is_on in (True, False):
            await finger.tap(f"{row('old', 'on')} button")
            garden.turns("control", 18, is_on)
            await shows_switch(page, row("old", "on"), is_on)
            await page.until(f"{element(row('old', 'on'))}.innerText === 'state'")
    finally:
        garden.send("DELETE", f"{DEVICES_PATH}/old")


@on(PAGE, UI)
async def test_a_failed_stop_is_not_forgotten(page, finger, garden):
    await finger.tap(f"{CYCLE} button")
    await page.reads(f"{CYCLE} button", "Stop")
    await page.reads(f"{VALVE} .note", "off in")
    with ExitStack() as stack:
        async with finger.holding_commands():
            await finger.tap(f"{CYCLE} button")
            stack.enter_context(garden.stopped())
        await page.until(f"{element(f'{CYCLE} .error')}.innerText")
        await page.until("document.body.matches('.stale')")
        # A minute passes, and the rows are drawn again.
        await page.run("{ const real = Date.now; Date.now = () => real() + 60_000; }")
        await page.run("new Promise((go) => setTimeout(go, 1100))")
        assert "Stop failed" in await page.run(f"{element(CYCLE)}.innerText")
        assert "off in" not in await page.run(f"{element('.groups')}.innerText")
    await page.reads("#link", "live")
    # The row reports the failure for as long as the sequence runs.
    await page.until(f"""{{
      const has = (word) => {element(CYCLE)}.innerText.includes(word);
      has('running') ? has('Stop failed') : has('Start') && !has('failed') && !has('unknown');
    }}""")


@on(PAGE, FIRMWARE)
async def test_a_lamp_that_is_off_plots_no_brightness(page, garden):
    garden.cluster.until("it is sampled", lambda: not all(map(math.isnan, garden.phone.history().means[0])))
    await page.call("Page.reload")
    await page.reads('[data-series="spare.brightness_pct"] figcaption', "mean 0 %")


@on(PAGE, UI)
async def test_a_slider_that_was_dragged_away_and_back_follows_its_lamp(page, finger, garden):
    slider = f"{LAMP} input"
    x, y = await finger.reach(slider)
    left = x - await page.run(f"{element(slider)}.offsetWidth") / 2 + 2
    await asyncio.sleep(0.5)  # a touch right after a scroll only stops it
    await finger.swipe((left, y), (x, y), (left - 10, y))
    garden.set("lamp", on=True, brightness_pct=37)
    await page.until(f"{element(slider)}.value === '37'")


@on(PAGE, UI)
async def test_a_typed_value_is_marked_until_it_is_sent(page, finger, garden):
    await finger.tap(f"{FROST} input")
    await page.run("document.activeElement.select()")
    await page.call("Input.insertText", text="3")
    await page.reads(f"{FROST} .note", "not sent")
    await finger.tap(f"{FROST} button")
    await page.until(f"!{element(f'{FROST} .note')}.innerText")
    assert garden.readings("frost") == {"value": 3}


@on(PAGE, UI)
@pytest.mark.parametrize("width", [320, 390])
async def test_no_label_breaks_inside_a_word(page, finger, width, tmp_path):
    await page.size(width, 900)
    broken = await page.run("""[...document.querySelectorAll('.groups .name')].flatMap(({ firstChild: text }) =>
      [...text.data.matchAll(/\\S+/g)].filter(({ 0: word, index }) => {
        const range = new Range();
        range.setStart(text, index);
        range.setEnd(text, index + word.length);
        return range.getClientRects().length > 1;
      }).map(String))""")
    await page.picture(tmp_path / f"{width}.png")
    assert broken == []
    assert await page.run("document.documentElement.scrollWidth <= innerWidth")


@on(PAGE, UI)
async def test_a_valve_names_its_sequence_by_its_label(page, finger):
    await finger.tap(f"{CYCLE} button")
    await page.reads(f"{VALVE} .note", "Water the beds")


@on(PAGE)
async def test_the_login_form_goes_when_the_page_becomes_public(page, finger, garden):
    await page.run("localStorage.clear()")
    await page.until(f"{element('#login')}.checkVisibility()")
    try:
        garden.deploy("public")
        await page.reads("#link", "live, read-only")
        assert not await page.run(f"{element('#login')}.checkVisibility()")
    finally:
        garden.deploy()


@on(UI)
async def test_the_web_ui_follows_its_cluster_to_another_port(page, finger, garden):
    with garden.stopped():
        await page.reads("#link", "disconnected")
        garden.port = own_port()
    await page.reads("#link", "live")
    garden.set("valve", on=True)
    await shows_switch(page, VALVE, True)
