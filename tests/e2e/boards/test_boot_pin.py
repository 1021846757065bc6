"""The pins that the chip's ROM drives, and requests for a number of pins."""

from contextlib import closing

import pytest

from tests.conftest import SimCluster, own_port
from tests.e2e.support.desk import CORE, HARDWARE
from tests.e2e.support.projects import House


def request_pins(house, count):
    house.cluster.cli("push", "examples/counter/counter.wasm")
    limits = {"esp32.io/gpio": str(count)}
    container = {"name": "a", "image": "wasm://counter", "resources": {"limits": limits}}
    spec = {"nodeName": "card", "containers": [container]}
    house.send("POST", f"{CORE}/pods", {"metadata": {"name": "relays"}, "spec": spec})


@pytest.mark.both_control_planes
def test_a_request_for_all_pins_does_not_get_gpio_43(own_cluster):
    own_cluster.control_plane("card", "--hardware", "xiao-s3")
    house = House(own_cluster)
    request_pins(house, 10)
    house.wait(f"{CORE}/pods/relays", lambda pod: "not enough free GPIO" in pod["status"].get("message", ""))


@pytest.mark.both_control_planes
def test_a_request_gets_the_pins_of_the_roms_loader_last(own_cluster):
    own_cluster.control_plane("card", "--hardware", "devkit")
    house = House(own_cluster)
    request_pins(house, 26)

    def high_pins():
        pins = house.send("GET", HARDWARE)[1]["pins"]
        return [pin["pin"] for pin in pins if pin["owners"] and pin["pin"] > 37]

    own_cluster.until("the pod has its pins", high_pins)
    assert high_pins() == [39, 41, 42, 47, 48]


def test_a_pod_that_has_gpio_43_by_count_keeps_it_with_a_warning(tmp_path):
    board = ("card", "--listen", f"127.0.0.1:{own_port()}", "--hardware", "xiao-s3")
    with closing(SimCluster(tmp_path, control_plane_kind="simulator")) as cluster:
        node, house = cluster.start(*board, keeps=True), House(cluster)

        def pins():
            return [pin["pin"] for pin in house.send("GET", HARDWARE)[1]["pins"] if pin["owners"]]

        request_pins(house, 1)
        cluster.until("the pod has its pin", lambda: pins() == [1])
        node.stop()
        [record] = node.folder.rglob("pins")
        record.write_text("43")  # as 0.8.0 could have recorded it
        cluster.start(*board, keeps=True)
        house.wait(
            f"{CORE}/events", lambda found: "PinDrivenAtBoot" in [each["reason"] for each in found["items"]]
        )
        assert pins() == [43]
