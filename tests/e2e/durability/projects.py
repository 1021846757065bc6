"""What record_projects.py shares with the tests of the projects that it stores."""

import json

from tests.e2e.python.cluster import ask, write
from tests.e2e.support.desk import CORE
from tests.unit.python import file_operations

PUMP, LAMP = 15, 16
PAGE_OPTIONS = ("--hardware", "devkit", "--enable-flash")
HEATER, HEATING_PUMP = 4, 5
PROXY = "/api/v1/namespaces/default/services/files/proxy/"


def options_of(cluster):
    return ["--hardware", "devkit", *["--enable-flash"] * (cluster.control_plane_kind == "firmware")]


def run(cluster, *batch):
    def attempt():
        status, _, body = cluster.http("POST", PROXY, json.dumps(batch).encode())
        return status == 200 and json.loads(body)

    return cluster.until("the program responds", attempt)


def fill(cluster, release):
    """Returns the tree of the stored files."""
    project = {"main.py": file_operations.SERVER, "devices.yaml": "storage: true"}
    cluster.run(str(release.cli), "deploy", write(cluster.folder / "files", project))
    saves = [("save", name, "w", 1, 900) for name in ("logs/a", "logs/old/b", "top")]
    *results, stored = run(cluster, *saves, ("mkdir", "empty"), ("tree",))
    assert results == [None] * 4 and set(stored) == {"logs", "top", "empty"}
    emptied = [("save", "empty/day/c", "w", 2, 7), ("remove", "empty/day/c")]
    *results, stored = run(cluster, *emptied, ("rename", "logs/old", "logs/older"), ("tree",))
    assert results == [None] * 3 and stored["empty"] == {"day": {}} and "b" in stored["logs"]["older"]
    return stored


def projects_of(house):
    return [name for name in ("heating", "shed") if (house.cluster.folder / name).exists()]


def check_heating(house):
    assert ask(house.cluster, "heating") == {"saved": "by the release"}
    assert house.readings("setpoint") == {"value": 28}
    assert house.readings("holiday") == {"on": True}
    house.turns("control", HEATER, True)
    house.wait(f"{CORE}/services/pump/proxy/", lambda report: report.get("blocked_by") == "away")
    assert not house.is_high("control", HEATING_PUMP)
    if "shed" in projects_of(house):
        assert ask(house.cluster, "shed") == ["a secret"]
