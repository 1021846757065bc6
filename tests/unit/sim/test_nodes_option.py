"""--nodes: what each node of a process has for itself, and numbers that cannot be."""

from pathlib import Path

import pytest

from kube32.console.errors import UserError
from kube32.contract import LIMITS
from kube32.sim.offer import offers_of
from kube32.sim.options import MOST_NODES, NodeFlags, SimOptions, check_nodes


def options(nodes: int, kubelet_port: int = 0, **flags: Path) -> SimOptions:
    """Those of a process whose first node is called desk."""
    return SimOptions(
        name="desk",
        nodes=nodes,
        profile="sim",
        data_dir=Path("/data"),
        ready_file=None,
        node=NodeFlags(**flags),
        node_ip="127.0.0.1",
        kubelet_port=kubelet_port,
    )


def test_each_node_has_a_name_a_directory_and_a_port() -> None:
    seats = options(3, kubelet_port=10250).seats
    assert [seat.name for seat in seats] == ["desk", "desk-2", "desk-3"]
    assert [str(seat.directory) for seat in seats] == ["/data/node", "/data/node-2", "/data/node-3"]
    assert [seat.kubelet_port for seat in seats] == [10250, 10251, 10252]
    assert [seat.first for seat in seats] == [True, False, False]


def test_free_ports_stay_free() -> None:
    assert [seat.kubelet_port for seat in options(3).seats] == [0, 0, 0]


def test_no_two_nodes_share_their_storage(tmp_path: Path) -> None:
    wanted = options(3, storage=tmp_path)
    places = [offer.storage for _, offer in offers_of(wanted)]
    assert places == [tmp_path, tmp_path / "desk-2", tmp_path / "desk-3"]
    assert all(place is not None and place.is_dir() for place in places)


def test_each_node_has_storage_and_offers_it() -> None:
    offers = [offer for _, offer in offers_of(options(2))]
    assert [str(offer.storage) for offer in offers] == ["/data/node/storage", "/data/node-2/storage"]
    assert all(
        offer.resources["hardware.kube32.io/sd"] == "110" and "SD" in offer.capabilities for offer in offers
    )


def test_storage_that_is_not_a_directory_is_refused(tmp_path: Path) -> None:
    file = tmp_path / "file"
    file.touch()
    wanted = options(1, storage=file)
    with pytest.raises(UserError, match=f"--storage {file} is not a directory"):
        offers_of(wanted)


def test_storage_is_made_if_only_its_own_folder_is_missing(tmp_path: Path) -> None:
    offers_of(options(1, storage=tmp_path / "lab-files"))
    assert (tmp_path / "lab-files").is_dir()
    with pytest.raises(UserError, match="No such file or directory"):
        offers_of(options(1, storage=tmp_path / "mistyped" / "lab-files"))


@pytest.mark.parametrize("count", [1, 2, MOST_NODES])
def test_a_possible_number_is_taken(count: int) -> None:
    assert check_nodes(count, "desk", 0) == count


def test_nodes_that_join_leave_watches_to_others() -> None:
    most = LIMITS.watch_streams // 2
    assert check_nodes(most, "desk", 0, LIMITS) == most
    with pytest.raises(UserError, match=f"uses one of the control plane's {LIMITS.watch_streams} watches"):
        check_nodes(most + 1, "desk", 0, LIMITS)


@pytest.mark.parametrize(
    ("count", "name", "port", "words"),
    [
        (0, "desk", 0, "--nodes 0: give a number from 1 to"),
        (-1, "desk", 0, "--nodes -1: give a number from 1 to"),
        (10000, "desk", 0, "--nodes 10000: give a number from 1 to"),
        (2, "d" * LIMITS.node_name_chars, 0, "choose a shorter name"),
        (3, "desk", 65534, "--kubelet-port 65534: 3 nodes need consecutive ports, and the last would exceed"),
    ],
)
def test_an_impossible_number_is_refused_with_the_rule(count: int, name: str, port: int, words: str) -> None:
    with pytest.raises(UserError, match=words):
        check_nodes(count, name, port)


def test_a_node_offers_its_memory_as_psram_too() -> None:
    [(_, offer)] = offers_of(options(1))
    assert offer.resources["esp32.io/psram"] == str(offer.memory_bytes)
