"""Guards, interlocks and limits of every kind of output, on a fake clock. Levels are read at the pin or the relay."""

import textwrap

import pytest

from kube32.contract.outputs import MOST_GUARD_BYTES, MOST_OWN_GUARD_BYTES, reason_text
from kube32.hardware.saved_outputs import SavedOutputs
from kube32.wasm.interlocks import Interlocks
from tests.devices import drivers, rig
from tests.devices.commands import HOLD, OFF, ON, TOGGLE, commands_of

KINDS = ("switch", "light", "c-pin", "c-bus", "python-bus", "python-0.4.0-pin")
ENTITIES = tuple(
    f"{language}-{entity}-declared-bus" for language in ("c", "python") for entity in ("cover", "climate")
)
BLOCK = {"action": "block", "rule": "dry run", "file": "well"}
RELEASE = BLOCK | {"action": "release"}
GUARDED = {"DEVICE_GUARDS": "well:relay.on"}
MOTOR = "motor:up.on,down.on"
each_kind = pytest.mark.parametrize("kind", KINDS)


class Watched(rig.Board):
    """Calls `watch` around each call to the hardware, and shares a node's claims with `neighbors`."""

    def __init__(self, kind, *, node=None, **options):
        self.node, self.neighbors, self.was_on, self.watch = node or Interlocks(), [], False, lambda: None
        super().__init__(kind, **options)

    def host(self, name, signature):
        usual = super().host(name, signature)

        def interlock(pointer, length, operation):
            return self.node.operate(self, "default", self.read(pointer, length), operation)

        def delay(ms):
            usual(ms)
            for neighbor in self.neighbors:
                neighbor.run(ms / 1000)

        def write(*arguments):
            result = usual(*arguments)
            self.was_on |= bool(self.is_on)
            self.watch()
            return result

        if name in ("esp32_gpio_write", "esp32_gpio_set_mode", "k32_pwm_set", "esp32_uart_write"):
            return write
        return {"k32_interlock": interlock, "esp32_delay_ms": delay}.get(name, usual)

    @property
    def reason(self):
        return reason_text(self.request("GET /"))


def member(kind, name, node=None, guards=MOTOR, **config):
    return Watched(kind, node=node, env={"DEVICE_NAME": name, "DEVICE_GUARDS": guards}, **config)


def connect(up, down):
    def watch():
        assert not (up.is_on and down.is_on)

    up.neighbors, down.neighbors, up.watch, down.watch = [down], [up], watch, watch
    return up, down


def motor(kind, **config):
    node = Interlocks()
    return connect(member(kind, "up", node, **config), member(kind, "down", node, **config))


# --- guards


@each_kind
def test_a_guarded_output_is_off_until_its_verdict_and_when_that_lapses(kind):
    device = Watched(kind, env=GUARDED, initial="true")
    assert "rules well run; start them, or release" in device.send(ON)["error"]
    assert (device.reason, device.was_on) == ("blocked until the rules well run", False)
    assert (device.send(RELEASE)["reason"], device.is_on) == ("start", True)
    device.run(59)
    assert device.is_on
    device.run(2.1)
    assert (device.is_on, device.request("GET /")["resumes"]) == (False, True)


@each_kind
def test_a_restored_on_outlasts_blocks_and_power_cuts_without_a_write(kind, tmp_path):
    saved = SavedOutputs(tmp_path, "holder")
    device = Watched(kind, env=GUARDED, restore="true", saved=saved)
    device.send(RELEASE)
    device.send(ON)
    state = device.state, saved.load(drivers.PIN)
    for _ in range(2):
        device = device.restarted(restore="true")
        device.send(BLOCK)
        device.run(2)
        assert (device.reason, device.was_on) == ("blocked by dry run", False)
        assert (device.state, saved.load(drivers.PIN)) == state
    assert (device.send(RELEASE)["reason"], device.is_on) == ("restored", True)


@each_kind
def test_only_a_lasting_on_from_before_a_block_returns(kind):
    device = Watched(kind, env=GUARDED)
    device.send(RELEASE)
    for before, during, returns in (
        (ON, TOGGLE, True),
        (ON, OFF, False),
        (OFF, ON, False),
        (TOGGLE, BLOCK, False),
        (ON | {"for_s": 600}, BLOCK, False),
        (HOLD, BLOCK, False),
    ):
        device.send(OFF)
        device.send(before)
        device.send(BLOCK)
        device.send(during)
        assert not device.is_on
        device.send(RELEASE)
        assert device.is_on == returns, (before, during)


@each_kind
def test_each_file_has_its_own_verdict_and_a_guard_can_come_and_go(kind):
    device = Watched(kind)
    device.send(ON)
    device.variables["DEVICE_GUARDS"] = "porch:relay.on well:relay.all"
    device.run(5)
    assert device.is_on
    device.send(RELEASE)
    device.run(12.2)
    assert (device.is_on, device.reason) == (False, "blocked until the rules porch run")
    device.send(BLOCK)
    device.send(RELEASE, file="porch")
    assert not device.is_on
    device.variables["DEVICE_GUARDS"] = ""
    device.run(61.1)
    assert device.is_on


@pytest.mark.parametrize(
    "guards", [" ".join(f"{n}:relay.on" for n in "abcde"), "a" * MOST_GUARD_BYTES + ":relay.on"]
)
def test_too_many_guards_keep_the_output_off(guards):
    device = Watched("switch", env={"DEVICE_GUARDS": guards}, initial="true")
    for file in "abcde":
        assert device.send(RELEASE, file=file)["reason"] == "no_verdict"
    assert not device.was_on


@pytest.mark.parametrize("kind", ["c-pin", "python-bus"])
def test_a_users_driver_reads_more_guards_than_a_built_in_one(kind):
    guards = " well:relay.on".rjust(MOST_OWN_GUARD_BYTES, "a")
    device = Watched(kind, env={"DEVICE_GUARDS": guards})
    device.send(RELEASE)
    assert device.send(ON)["ok"] and device.is_on


def test_a_compiled_driver_with_named_outputs_states_its_limit_for_guards():
    assert Watched("c-cover-declared-bus").request("GET /describe")["guard_bytes"] == MOST_OWN_GUARD_BYTES


@pytest.mark.parametrize("kind", ENTITIES)
def test_a_climate_returns_after_a_block_and_a_cover_does_not(kind):
    name, on, _ = commands_of(kind)
    device = Watched(kind, env=GUARDED)
    assert (device.send(on)["ok"], device.was_on) == (False, False)
    device.request(f"POST /outputs/{name}", RELEASE)
    assert device.send(on)["ok"] and device.is_on
    device.request(f"POST /outputs/{name}", BLOCK)
    assert not device.is_on
    device.request(f"POST /outputs/{name}", RELEASE)
    assert device.is_on == ("climate" in kind)


def test_a_level_that_a_driver_restores_itself_returns_after_the_verdict():
    device = Watched(drivers.SAVING_RELAY)
    device.send(ON)
    device.run(3)
    device = Watched(drivers.SAVING_RELAY, state=device.state, env=GUARDED)
    device.run(0.3)
    assert not device.is_on
    device.send(RELEASE)
    assert device.is_on


def test_a_missing_verdict_cuts_a_fade_short():
    device = Watched("light", env=GUARDED)
    for command in (RELEASE, ON, OFF | {"over_s": 600}):
        device.send(command)
    device.run(61)
    assert not device.is_on


# --- what others have done


@each_kind
def test_an_on_that_has_not_seen_an_off_is_refused(kind):
    device = Watched(kind)
    serial = device.request("GET /")["serial"]
    assert device.send(OFF)["stop_serial"] == serial + 1
    device.send(ON, rule="cycle", seen=serial)
    assert (device.status, device.is_on) == (409, False)
    assert device.send(ON, rule="cycle", seen=serial + 1)["by"] == "cycle" and device.is_on
    assert device.send(OFF, rule="cycle")["stop_serial"] == serial + 1
    assert device.send(OFF, rule="leak", seen=0)["stop_serial"] == serial + 2


@each_kind
def test_an_idle_release_changes_and_publishes_nothing(kind):
    device = Watched(kind, env=GUARDED)
    device.send(RELEASE)
    before = device.send(HOLD)
    device.run(0.3)
    events, sent = len(device.events), device.board.uarts[1].sent
    after = device.send(RELEASE)
    assert [after[key] for key in ("held_by", "serial", "off_at")] == [
        "frost",
        before["serial"],
        before["off_at"],
    ]
    assert (len(device.events), device.board.uarts[1].sent) == (events, sent)


# --- interlocks


@each_kind
def test_the_later_member_wins_on_one_node(kind):
    up, down = motor(kind)
    up.send(HOLD)
    for winner, loser, name in ((down, up, "down"), (up, down, "up")):
        winner.send(ON)
        assert (winner.status, winner.is_on, loser.is_on) == (200, True, False)
        assert loser.reason == f"turned off by its interlock with {name}.on"
    up.send(OFF)
    down.run(1)
    assert not down.is_on


@each_kind
def test_an_interlock_is_not_blamed_on_a_rule_after_a_block(kind):
    up, down = motor(kind)
    up.send(ON)
    down.send(ON)
    assert not up.is_on
    up.send(BLOCK)
    up.send(RELEASE)
    assert up.reason == "turned off by its interlock with another output"


@each_kind
def test_members_that_both_start_on_do_not_overlap(kind):
    up, down = motor(kind, initial="true")
    for _ in range(3):
        up.run(0.1)
        down.run(0.1)
    assert (up.is_on, down.is_on) == (False, True)


def test_a_member_that_fades_out_or_hangs_is_not_off():
    up, down = motor("light")
    up.send(ON)
    up.send(OFF, over_s=600)
    down.send(ON)
    assert (up.is_on, down.is_on) == (False, True)
    up.neighbors = []
    assert (up.send(ON)["reason"], up.status) == ("waiting", 202)
    up.run(3)
    assert (up.request("GET /")["reason"], down.is_on) == ("no_arbiter", True)


def test_a_member_whose_off_fails_keeps_the_other_off():
    up, down = motor("c-bus")
    up.send(ON)
    working = up.calls.call
    up.calls.call = lambda name, *a: -5 if name == "esp32_uart_write" else working(name, *a)
    assert (down.send(ON)["reason"], down.was_on) == ("waiting", False)


@each_kind
def test_a_member_on_another_node_needs_a_grant_of_each_file(kind):
    up = member(kind, "up", guards=f"{MOTOR} door:up.on,lock.on")
    grant = {"action": "grant", "rule": "interlock"}
    outdated = up.send(ON)["serial"]
    up.run(3.2)
    assert (up.request("GET /")["reason"], up.was_on) == ("no_arbiter", False)
    serial = up.send(ON, for_s=1)["serial"]
    assert up.status == 202
    up.send(grant, file="motor", seen=outdated)
    assert up.status == 409
    up.send(grant, file="motor", seen=serial)
    up.run(2)
    assert not up.was_on
    up.send(grant, file="door", seen=serial)
    up.run(0.9)
    assert up.is_on
    up.run(0.2)
    assert (up.is_on, up.reason) == (False, "its time limit has ended")


@pytest.mark.parametrize("kind", ENTITIES)
def test_a_cover_or_a_climate_starts_only_when_the_other_member_is_off(kind):
    name, on, _ = commands_of(kind)
    guards, node = f"motor:up.{name},down.on", Interlocks()
    up = member(kind, "up", node, guards)
    assert "not known to be off" in up.send(on)["error"]
    up.run(4)
    assert not up.was_on
    up, down = connect(up, member("switch", "down", node, guards))
    down.send(ON)
    assert (down.is_on, up.send(on)["ok"], up.is_on, down.is_on) == (True, True, True, False)


def garden(language, source=drivers.GARDEN, **options):
    code = source[language]
    return Watched(drivers.compile_c(lambda _: code) if language == "c" else code, **options)


@pytest.mark.parametrize("language", drivers.GARDEN)
def test_two_outputs_of_one_driver_exclude_each_other(language):
    device = garden(language, env={"DEVICE_GUARDS": "zones:relay.lawn,relay.beds"})
    device.run(1.1)
    seen = set()
    device.watch = lambda: seen.add(device.levels)
    for members, levels in (
        ({"lawn": True}, "010"),
        ({"beds": True}, "001"),
        ({"beds": False, "lawn": True}, "010"),
        ({"lawn": False, "beds": True}, "001"),
    ):
        assert (device.send({"action": "set"} | members)["ok"], device.levels) == (True, levels)
    assert "a command of its own" in device.send({"action": "set", "lawn": True, "beds": True})["error"]
    assert "011" not in seen


# --- limits


@pytest.mark.parametrize("language", ["python", "c"])
@pytest.mark.parametrize("has_main", [False, True])
def test_a_bare_limit_leaves_no_output_out(language, has_main):
    source = dict(drivers.GARDEN)
    if not has_main:
        source["python"] = source["python"].replace("driver.output(pins[0])", "")
        source["c"] = (
            source["c"].replace("#define HAS_OUTPUT", "").replace("static const char *set_level", "//")
        )
    device = garden(language, source, max_on_s=2, beds_max_on_s=4)
    device.send({"action": "set", "lawn": True, "beds": True})
    device.board.pins[drivers.PIN].outside = False  # it floats without a main output
    for levels in ("11", "01", "00"):
        assert device.levels[1:] == levels
        device.run(2.1)


def test_a_block_without_a_file_outlasts_a_reload():
    source = drivers.PYTHON["python-bus"]
    device = rig.Driver(source)
    assert device.send({"action": "block", "rule": "dry run"})["blocked_by"] == "dry run"
    device.files["/python/code"] = rig.python.packed(textwrap.dedent(source) + "\nprint('reloaded')")
    device.run(1)
    assert "reloaded" in device.log
    assert device.send(ON)["error"] == "blocked by dry run"


def test_a_limit_without_an_output_is_refused():
    source = """
        from kube32 import driver
        driver.action("water")(lambda: print("watering"))
    """
    device = Watched(source, max_on_s=2)
    assert "max-on-s limits nothing" in device.send({"action": "water"})["error"]
    assert device.log == []
    with pytest.raises(rig.python.Exit, match="max-on-s limits nothing"):
        Watched(drivers.compile_c(lambda text: text), max_on_s=2)
