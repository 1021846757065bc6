"""Access control and history in the shipped module."""

import gzip
import struct
import time
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st
from tests.unit.page.rig import AIR, HEATER, PASSWORD, TIMEOUT, UID, Rig, report

from kube32.contract import limits_for
from kube32.model.footprint import pool_overhead
from kube32.page import objects
from kube32.page.format import COMMAND_MS, CONTENT_TYPE, FIXED_BYTES, MAX_SERIES, STEPS

ON = b'heater\n{"action":"set","on":true}'
MINUTE_MS = 60_000
FIRST_TIME = b"\1\0\0\x001"  # it ends a state


def test_it_fits_its_budgets_with_a_full_history():
    rig = Rig(series=[AIR] * MAX_SERIES)
    assert rig.exports["__heap_base"].value(rig.store) <= FIXED_BYTES
    assert objects.memory_bytes(MAX_SERIES) + pool_overhead(limits_for("board")) <= 24 << 10
    assert rig.request(b"GET /any/path\n\n") == 200
    assert rig.headers["Content-Security-Policy"] == "frame-ancestors 'none'"
    assert b"heater" not in gzip.decompress(rig.body)
    loaded, key = len(rig.body), rig.log_in()
    for operation in ("project", "state", "history"):
        assert rig.post(operation, key) == 200
        loaded += len(rig.body)
    assert loaded < 32_500, "7.5 KB are left for the descriptions and reports of a large project"


@pytest.mark.parametrize("operation", ["project", "state", "history", "command", "other"])
def test_nothing_is_served_without_the_key(operation):
    rig = Rig()
    assert rig.post(operation, "\0" * 32, ON) == 401
    key = rig.log_in()
    for wrong in (
        "",
        PASSWORD,
        key[:-1],
        key * 2,
        key[:-1] + "z",
        rig.saved[:32].decode(),
        *[UID] * (operation != "history"),
    ):
        assert (rig.post(operation, wrong, ON), rig.body) == (401, b"")
    assert not rig.calls


@pytest.mark.parametrize("password", [None, "", "seven77", "x" * 129])
def test_a_private_page_does_not_start_without_a_usable_password(password):
    assert not Rig(password=password).has_started


def test_a_public_page_only_reads():
    private = Rig()
    key = private.log_in()
    rig = Rig(is_public=True, password=None, saved=private.saved)
    assert rig.has_started
    assert [rig.post("command", key, ON), rig.post("command", "", ON), rig.post("login")] == [403] * 3
    assert not rig.calls
    assert [rig.post(operation) for operation in ("project", "state", "history")] == [200] * 3


def test_guesses_are_limited_without_locking_out_open_pages():
    rig = Rig()
    key = rig.log_in()
    rig.now += 600 * MINUTE_MS
    guesses = ["", PASSWORD[:-1], PASSWORD * 2, PASSWORD.upper(), "hunter22"]
    assert [rig.post("login", guess) for guess in guesses] == [401] * 5
    assert (rig.post("login", PASSWORD), rig.body) == (429, b"30")
    assert rig.post("command", key, ON) == 200
    rig.now += 30_000
    assert [rig.post("login", guess) for guess in (PASSWORD, "a", "b")] == [200, 401, 429]
    assert set(rig.log) == {"a login failed: wrong password"}


def test_what_another_site_can_send_is_refused_and_costs_no_guess():
    rig = Rig()
    for simple in ("text/plain", f"text/plain; {CONTENT_TYPE}", "application/x-www-form-urlencoded") * 2:
        assert rig.post("login", "wrong", content_type=simple) == 403
    assert rig.request(f"POST /?login\n\nContent-Type: {CONTENT_TYPE}\n".encode()) == 403
    assert rig.request(b"OPTIONS /?login\n\n") == 403
    assert rig.post("command", rig.log_in(), ON, "text/plain") == 403


def test_a_login_lasts_through_restarts_until_the_password_changes():
    rig = Rig()
    rig.can_save = False
    key = rig.log_in()
    rig.can_save = True
    rig.run(1)
    assert PASSWORD.encode() not in rig.saved
    assert Rig(saved=rig.saved).post("state", key) == 200
    changed = Rig(saved=rig.saved, password="another one", seed=2)
    assert changed.post("state", key) == 401
    assert Rig(saved=changed.saved).post("state", key) == 401, "the old password does not revive it"
    assert changed.log_in() != key


def test_commands_reach_only_the_projects_devices():
    rig = Rig()
    key = rig.log_in()
    for name in (b"", b"door", b"heater.other", b"heater/x", b"heater\0", b"heate", b"shed-rules"):
        assert rig.post("command", key, name + b"\n{}") == 404
    assert rig.post("command", key, ON) == 200
    assert rig.calls == [("http://heater/", b'{"action":"set","on":true}')]


@pytest.mark.parametrize(("operation", "body"), [("command", ON), ("start", b"cycle"), ("stop", b"cycle")])
def test_a_command_is_refused_unless_its_tap_is_recent(operation, body):
    rig = Rig()
    rig.responses[f"http://shed-rules/{operation}"] = {"id": 1}
    key, rig.now = rig.log_in(), 1 << 33
    rig.post("state", key)
    assert rig.body.endswith(str(rig.now).encode())
    rig.calls.clear()
    for at in (rig.now - COMMAND_MS - 1, rig.now + COMMAND_MS + 1, "", "undefined"):
        assert rig.post(f"{operation}&at={at}", key, body) == 408
    assert not rig.calls
    assert rig.post(f"{operation}&at={rig.now - COMMAND_MS}", key, body) == 200


def test_a_command_cannot_pass_for_a_rules():
    rig = Rig()
    key = rig.log_in()
    for member in (b'"rule":', b' "rule" :', rb'"\u0072ule":', rb'"ru\le":', b'"rule",', b'"rule"}:'):
        assert rig.post("command", key, b'heater\n{"action":"release",%s"x"}' % member) == 400
    assert not rig.calls
    for value in ('"rule"', r'"a \"rule\" in C:\\users"', '"Straße ☀"'):
        assert rig.post("command", key, b'heater\n{"action":"set","label":%s}' % value.encode()) == 200


@pytest.mark.tier("medium")
@given(st.sampled_from(["login", "command", "import", "state"]), st.binary(max_size=1300))
def test_any_body_gets_a_response(operation, body):
    rig = Rig()
    for credential in (rig.log_in(), UID):
        assert rig.post(operation, credential, body) >= 200
    assert rig.request(body) >= 200


def test_a_silent_device_does_not_slow_every_refresh():
    rig = Rig(is_public=True)
    rig.responses["http://air/"] = TIMEOUT
    for _ in range(4):
        rig.post("state")
        assert b'"on": false' in rig.body
    assert rig.calls.count(("http://air/", b"")) == 1
    rig.responses["http://air/"] = report(temperature_c=3)
    rig.now += 8000
    rig.post("state")
    assert b'"temperature_c": 3' in rig.body


def test_rules_with_too_many_reasons_still_have_their_states():
    rig = Rig()
    rig.responses |= {"http://shed-rules/why": {"why": "x" * 7000}, "http://shed-rules/": {"id": 7}}
    rig.post("state", rig.log_in())
    assert rig.body.endswith(b'{"id": 7}\n' + FIRST_TIME)


def test_history_has_means_and_gaps():
    rig = Rig()
    rig.run(2.5)
    rig.responses |= {"http://air/": report(temperature_c=-1.5), "http://heater/": report(on=True)}
    rig.run(2.5)
    rig.responses |= {"http://air/": {"ok": False}, "http://heater/": {"ok": False, "output": {"on": True}}}
    rig.run(5)
    rig.responses["http://air/"] = report(temperature_c=0)
    rig.run(1)
    assert rig.values(0)[-4:] == pytest.approx([None, 10, None, 0])
    assert rig.values(1)[-4:] == pytest.approx([None, 0.5, 1, 1])


def test_a_brightness_is_recorded_as_the_light_shines():
    series = [HEATER | {"reading": name} for name in ("brightness_pct", "fan_brightness_pct")]
    rig = Rig(series=series)
    for is_on, fade in ((False, {}), (True, {}), (False, {"level_pct": 30})):
        rig.responses["http://heater/"] = (
            report(on=is_on, brightness_pct=80, fan=not is_on, fan_brightness_pct=60) | fade
        )
        rig.run(5)
    assert [rig.values(at)[-4:-1] for at in range(2)] == [[0, 80, 30], [60, 0, 60]]


def test_a_pulse_between_two_samples_is_recorded():
    rig = Rig()
    for on_at in (7, 400_000, 400_000):
        rig.responses["http://heater/"]["on_at"] = on_at
        rig.run(5)
    assert [value > 0 for value in rig.values(1)[-4:-1]] == [False, True, False]


def test_it_keeps_exactly_a_day_also_after_50_days():
    rig = Rig()
    rig.now += (1 << 32) - 60 * MINUTE_MS
    for step in range(300):
        rig.responses["http://air/"] = report(temperature_c=step)
        rig.run(5, 5 * MINUTE_MS)
    assert rig.values() == [*range(13, 300), None]


@pytest.mark.parametrize("clock_delay_min", [0, 0.5])
def test_a_pause_is_a_gap_of_its_length(clock_delay_min):
    rig = Rig()
    rig.run(1)
    epoch, rig.epoch = rig.epoch + 60 * MINUTE_MS, 0
    rig.call("k32_restored")
    rig.run(clock_delay_min)
    rig.epoch = epoch
    rig.run(1)
    assert rig.values()[-14:] == [None, 21.5, *[None] * 11, 21.5]


def test_a_pause_of_unknown_length_drops_the_history():
    rig = Rig()
    rig.run(11)
    rig.epoch = 0
    rig.call("k32_restored")
    assert rig.post("history", UID) == 503
    rig.run(2)
    assert rig.values() == [*[None] * (STEPS - 1), 21.5]


def test_setting_the_clock_late_makes_no_gap():
    rig = Rig()
    epoch, rig.epoch = rig.epoch, 0
    rig.run(5)
    rig.epoch = epoch
    rig.run(1)
    assert rig.values()[-3:] == [None, 21.5, 21.5]


def test_the_next_pod_takes_the_history_over_once():
    old, wanted = Rig(), [HEATER, AIR | {"unit": "F"}, AIR]
    old.run(6)
    bodies = replace(old.history(), last_step_s=time.time() - 11 * 60).imports_for(wanted)
    new, late = Rig(series=wanted), Rig(series=wanted)
    assert new.post("import", new.log_in(), bodies[0]) == 403
    assert new.post("import", UID, struct.pack("<I", len(wanted)) + bodies[0][4:]) == 403
    assert [new.post("import", UID, body) for body in bodies * 2] == [200, 200, 403, 403]
    new.run(1)
    found = [new.values(series)[-4:] for series in range(3)]
    assert found == [[0, 0, None, 0], [None, None, None, 21.5], [21.5, 21.5, None, 21.5]]
    late.run(3)
    assert late.post("import", UID, bodies[0]) == 403


@pytest.mark.parametrize("error_h", [7, -400 * 24])
def test_a_wrong_time_that_is_corrected_leaves_the_history_alone(error_h):
    rig = Rig()
    for step_h in (error_h, -error_h, 0):
        for _ in range(30):
            rig.responses["http://air/"]["uptime_ms"] = rig.now
            rig.run(1 / 6)
        rig.responses["http://air/"]["uptime_ms"] = rig.now
        rig.epoch += step_h * 60 * MINUTE_MS
    assert rig.values()[-5:] == [None, 21.5, 21.5, 21.5, None]


def test_a_freeze_is_a_gap_if_a_driver_has_run_meanwhile():
    rig = Rig()
    rig.responses["http://air/"]["uptime_ms"] = rig.now
    rig.run(1 / 6)
    rig.epoch += 60 * MINUTE_MS
    rig.responses["http://air/"]["uptime_ms"] = rig.now + 60 * MINUTE_MS
    rig.run(1)
    assert rig.values()[-14:] == [None, 21.5, *[None] * 11, 21.5]


def test_a_refresh_reads_only_the_named_outputs_of_the_project():
    rig = Rig(is_public=True)
    rig.responses["http://heater/outputs/pump"] = {"blocked_by": "dry"}
    assert rig.post("state", rest=struct.pack("<3I", 2, 1 << 31, 1)) == 200
    assert rig.body.endswith(bytes(8) + b'\x16\0\0\0{"blocked_by": "dry"}\n' + FIRST_TIME)
    assert [url for url, _ in rig.calls if "outputs" in url] == ["http://heater/outputs/pump"]
    assert [rig.post("state", rest=bytes(length)) for length in (3, 20)] == [400, 400]


@pytest.mark.parametrize("verb", ["start", "stop"])
def test_only_a_login_starts_or_stops_a_sequence(verb):
    rig = Rig()
    rig.responses[f"http://shed-rules/{verb}"] = {"id": 1}
    assert Rig(is_public=True).post(verb, "", b"cycle") == 403
    assert (rig.post(verb, UID, b"cycle"), rig.calls) == (401, [])
    assert rig.post(verb, rig.log_in(), b"cycle") == 200
    assert rig.calls == [(f"http://shed-rules/{verb}", b"cycle")]
