"""A time zone comes from the newer of the system's rules and those of the package tzdata."""

import copy
import zoneinfo
from datetime import datetime, timedelta
from importlib import resources

import pytest

from kube32.rules.zone_database import newest_zone


@pytest.fixture
def system(tmp_path):
    """A system on which Berlin has the rules of UTC."""
    utc = resources.files("tzdata").joinpath("zoneinfo", "UTC").read_bytes()
    (tmp_path / "Europe").mkdir()
    for name in ("Berlin", "Local"):
        (tmp_path / "Europe" / name).write_bytes(utc)
    zoneinfo.reset_tzpath([tmp_path])
    zoneinfo.ZoneInfo.clear_cache()
    yield tmp_path
    zoneinfo.reset_tzpath()
    zoneinfo.ZoneInfo.clear_cache()


@pytest.mark.parametrize(
    ("file", "text", "hours"),
    [
        ("tzdata.zi", "# version 2020a", 1),
        ("tzdata.zi", "# version 2999a", 0),
        ("+VERSION", "2999a", 0),
        ("x", "", 1),
    ],
)
def test_the_newer_rules_apply(system, file, text, hours):
    (system / file).write_text(text)
    zone = copy.deepcopy(newest_zone("Europe/Berlin"))
    assert (zone.key, datetime(2027, 1, 1, tzinfo=zone).utcoffset()) == (
        "Europe/Berlin",
        timedelta(hours=hours),
    )
    assert newest_zone("Europe/Local").key == "Europe/Local"
