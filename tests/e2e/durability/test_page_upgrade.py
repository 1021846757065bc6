"""A released project keeps its page's history and its named outputs through an update of its node and a deploy.

releases/COMMIT-page.tar.xz has a folder for each control plane, from `page` in record_projects.py (0.6.0, 0.7.0 and
0.9.0). The page had a day of history and a login, and both outputs were on. Then came a SIGTERM.
releases/1ae0a7d3-probe.tar.xz is a simulator with the project `bed`, made in the same way. Never regenerate them.
"""

import time
from contextlib import closing, contextmanager

import pytest

from tests.conftest import SimCluster, own_port
from tests.e2e.durability.projects import LAMP, PAGE_OPTIONS, PUMP
from tests.e2e.durability.stored import put_runtime_back, unpack
from tests.e2e.support.clocks import make_clocks
from tests.e2e.support.desk import CORE
from tests.e2e.support.page import OLD_VALUE, Phone
from tests.e2e.support.projects import House


@contextmanager
def upgraded(folder, kind, facts, project):
    """The node's clock resumes a minute after the release has stopped, because a history covers only one day."""
    clocks = make_clocks(folder, "control")
    clocks.set(wall_ahead_s=facts["time"] + 60 - time.time())
    with closing(SimCluster(folder, control_plane_kind=kind)) as cluster:
        with clocks.used():
            cluster.start(
                "control", *PAGE_OPTIONS, "--listen", f"127.0.0.1:{own_port()}", "--no-ingress", keeps=True
            )
        house = House(cluster)
        (port,) = house.items(f"{CORE}/services")[f"{project}-page"]["spec"]["ports"]
        yield house, Phone(f"page: http://127.0.0.1:{port['nodePort']}/", facts["key"])


@pytest.mark.tier("nightly")
@pytest.mark.timeout(3600)
@pytest.mark.both_control_planes
@pytest.mark.parametrize("commit", ["1ae0a7d3", "cd77f52a", "147d37c5"])
def test_the_history_and_the_named_outputs_survive_an_update(tmp_path, control_plane_kind, commit):
    facts = unpack(f"{commit}-page", tmp_path, control_plane_kind)
    put_runtime_back(commit, tmp_path)
    series = facts["series"]
    with upgraded(tmp_path, control_plane_kind, facts, "pond") as (house, phone):

        def check(in_order):
            house.turns("control", LAMP, True)
            assert house.readings("relays") == {"pump": False, "lamp": True}
            assert not house.is_high("control", PUMP)
            history = phone.wait(house.cluster).history()
            assert history.legend["series"] == in_order
            assert [means[0] for means in history.means] == [OLD_VALUE] * len(series)

        check(series)
        house.cluster.cli("deploy", str(tmp_path / "pond"))
        phone.wait(house.cluster).log_in()
        chip, *outputs = series
        # A page follows the order of the driver's source, and one of 0.6.0 the alphabet.
        check([chip, *reversed(outputs)] if commit == "1ae0a7d3" else series)


def test_a_page_of_0_6_0_keeps_its_history(tmp_path):
    """That release plotted the probe's voltage, which a new page leaves out."""
    facts = unpack("1ae0a7d3-probe", tmp_path, "simulator")
    with upgraded(tmp_path, "simulator", facts, "bed") as (house, phone):
        assert phone.wait(house.cluster).history().means[0][0] == OLD_VALUE
        for outcome in ("configured", "unchanged"):
            assert f"bed-page {outcome}" in house.cluster.cli("deploy", str(tmp_path / "bed"))
            history = phone.wait(house.cluster).log_in().history()
            assert [series["reading"] for series in history.legend["series"]] == ["voltage_v", "moisture_pct"]
            assert history.means[0][0] == OLD_VALUE
