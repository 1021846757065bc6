"""A project's time zone in Python, on its displays and in its logs."""

import random
from datetime import datetime

import pytest
from tests.support.checking import texts
from tests.unit.python.project_rig import App, project

from kube32.console.errors import UserError
from kube32.operations.rules.log import _zone
from kube32.project.program import use_default_objects
from kube32.rules.zone_database import zone_named
from kube32.rules.zones import hex_table_of

DENVER = zone_named("America/Denver")
MAIN = "import kube32, time\nprint(time.strftime('%H:%M'), time.localtime()[3], time.gmtime()[3])"
RULES = {"rules.yaml": f"timezone: {DENVER}\nflags: [away]"}
DISPLAY = "devices: {oled: {driver: ssd1306, config: {line1: '{time}'}}}"


@pytest.mark.parametrize("name", ["America/Denver", "Africa/Casablanca", "Australia/Lord_Howe", "Asia/Tokyo"])
def test_python_agrees_with_zoneinfo(tmp_path, name):
    zone = zone_named(name)
    seconds = [1805014799, 1805014800, *random.Random(1).sample(range(1704067200, 2840000000), 60)]
    moments = [datetime.fromtimestamp(each, zone).timetuple()[:8] for each in seconds]
    edges = [(2027, *day, hour, 30, 0) for day in ((3, 14), (11, 7), (4, 4), (10, 3)) for hour in range(4)]
    main = f"""
        from utime import localtime, mktime
        for each in {seconds}: print(localtime(each))
        for each in {moments + edges}: print(mktime(each))
    """
    app = App(project(tmp_path / "app", main, f"timezone: {name}"), tmp_path)
    inverse = [int(datetime(*each[:6], tzinfo=zone).timestamp()) for each in moments + edges]
    assert app.log == list(map(str, moments + inverse))


def test_python_has_the_zone_of_the_rules_or_of_the_devices(tmp_path):
    wanted = project(tmp_path / "app", MAIN, files=RULES)
    assert (App(wanted, tmp_path).log, texts(wanted.findings)) == (["01:00 1 8"], [])
    assert DENVER in map(_zone, wanted.rule_objects())
    wanted = project(tmp_path / "app", MAIN, f"timezone: {DENVER}")
    assert (App(wanted, tmp_path).log, texts(wanted.findings)) == (["01:00 1 8"], [])
    use_default_objects(wanted.program, "renamed")  # as the planner does
    assert _zone(wanted.program.main) == DENVER
    with pytest.raises(UserError, match="yaml:1: the time zone is Asia/Tokyo, but rules"):
        project(tmp_path / "app", MAIN, "timezone: Asia/Tokyo")


def test_a_display_gets_the_zone_that_it_needs(tmp_path):
    with pytest.raises(UserError, match="needs a time zone"):
        project(tmp_path, "import kube32", DISPLAY)
    assert project(tmp_path, "import kube32", files=RULES).devices[0]["spec"]["config"][
        "utc-offsets"
    ] == hex_table_of(DENVER)
    assert "utc-offsets" not in str(
        project(tmp_path, "import kube32", DISPLAY.replace("{time}", "{{time}}")).devices
    )


def test_each_form_of_a_driver_has_the_zone_and_the_data_files(tmp_path):
    driver = f"{MAIN}\nprint(open('a.txt').read())\nkube32.driver.readings(a='m')(lambda: {{'a': 1}})"
    settings = f"timezone: {DENVER}\nfiles: [a.txt]\ndevices: {{own: {{driver: parts/own.py}}}}"
    wanted = project(tmp_path / "app", "import kube32", settings, {"parts/own.py": driver, "a.txt": "A"})
    env = {"DEVICE_NAME": "a", "DEVICE_INTERVAL_MS": "1000", "DEVICE_TOPIC": "a", "DEVICE_DRIVER": "a"}
    for form in (wanted.entries[0].program, wanted.entries[0].program.compact):
        app = App(wanted, tmp_path, code=form.packed(), env=env, memory=38 << 10).run(100)
        assert (app.log, app.json("GET /")["readings"]) == (["01:00 1 8", "A"], {"a": 1})


@pytest.mark.parametrize("name", ["", "America/St_Johns", "Europe/Berlin", "Asia/Kathmandu"])
def test_strftime_prints_the_offset_and_the_abbreviation(tmp_path, name):
    seconds, pattern = [1798761600, 1814400000, 2500000000], "%H:%M%z %Z %%z"
    main = f"import time\nfor each in {seconds}: print(time.strftime({pattern!r}, time.localtime(each)))"
    app = App(project(tmp_path / "app", main, name and f"timezone: {name}"), tmp_path)
    zone = zone_named(name or "UTC")
    assert app.log == [datetime.fromtimestamp(each, zone).strftime(pattern) for each in seconds]


def test_the_current_time_has_its_own_offset_in_an_hour_that_repeats(tmp_path):
    main = """
        import time
        for each in (1824942600 - 3600, 1824942600, 1824942600 + 3600):
            time.time = lambda: each
            print(time.strftime('%H:%M %z', time.localtime(each)))
    """
    app = App(project(tmp_path / "app", main, "timezone: Europe/Berlin"), tmp_path)
    assert app.log == ["01:30 +0200", "02:30 +0200", "02:30 +0100"]
