"""A time zone comes from the package tzdata, whatever rules the system has."""

import copy
import zoneinfo
from datetime import datetime, timedelta
from importlib import resources

import pytest

from kube32.rules import zone_database


def test_the_systems_rules_do_not_apply(tmp_path):
    utc = resources.files("tzdata").joinpath("zoneinfo", "UTC").read_bytes()
    (tmp_path / "Europe").mkdir()
    (tmp_path / "Europe" / "Berlin").write_bytes(utc)
    zoneinfo.reset_tzpath([tmp_path])
    zoneinfo.ZoneInfo.clear_cache()
    zone_database.names.cache_clear()
    zone = copy.deepcopy(zone_database.zone_named("Europe/Berlin"))
    assert (zone.key, datetime(2027, 1, 1, tzinfo=zone).utcoffset()) == ("Europe/Berlin", timedelta(hours=1))


@pytest.mark.parametrize("name", ["", "localtime", "Europe", "../UTC", "__init__/x", "tzdata.zi"])
def test_only_a_zones_name_is_accepted(name):
    assert zone_database.zone_named(name) is None
