"""The console tells `flash` how many pods have state that a reset would lose."""

import json

from tests.conftest import BIN
from tests.e2e.support.cable import cable as cable
from tests.e2e.support.desk import Desk


def test_a_driver_counts_only_if_it_is_a_meter(own_cluster, cable):
    theirs, ours = cable
    own_cluster.control_plane("control")
    own_cluster.board("card", "--hardware", "devkit", "--console", theirs)
    desk = Desk(own_cluster)

    def counts():
        said = own_cluster.run(str(BIN / "kube32-build"), "monitor", "STATUS", "--json", "--port", ours)
        status = json.loads(said)["STATUS"]
        return status["pods"], status["statefulPods"]

    desk.create("fan", driver="switch", pins={"pin": 4})
    assert counts() == ("1", "0")
    desk.create("meter", driver="pulse-meter", pins={"pin": 7})
    assert counts() == ("2", "1")
