"""The values of `kube32-sim up --hardware`."""

import pytest

from kube32.console.errors import UserError
from kube32.sim import simulated_boards
from kube32.sim.clusters import ClusterFolder, Record


@pytest.mark.parametrize(
    ("values", "first", "workers"),
    [
        ([], None, {}),
        ([""], "", {}),
        (["devkit", "cardputer"], "devkit", {"bed-board-2": "cardputer"}),
        (["porch=cardputer", "devkit"], "devkit", {"porch": "cardputer"}),
        (["porch=cardputer", "bed=devkit"], "devkit", {"porch": "cardputer"}),
        (["porch=devkit"], None, {"porch": "devkit"}),
    ],
)
def test_each_value_is_the_board_of_one_node(values, first, workers):
    assert simulated_boards.parse("bed", values) == (first, workers)


@pytest.mark.parametrize(
    ("values", "cause"),
    [
        (["devkit", "bed=devkit"], "node bed already has a board"),
        (["porch="], "to remove one, run kube32-sim rm porch"),
        (["../x=devkit"], "a node name must consist of"),
        (["=devkit"], "a node name must consist of"),
    ],
)
def test_a_faulty_value_is_refused(values, cause):
    with pytest.raises(UserError, match=cause):
        simulated_boards.parse("bed", values)


@pytest.mark.tier("medium")
@pytest.mark.parametrize(
    ("nodes", "wanted", "cause"),
    [
        (1, {"gate": "devkot"}, "devkot"),
        (1, {"bed-3": "cardputer"}, "node bed-3 is a devkit; to replace it: kube32-sim rm bed-3"),
        (1, {"desk": "devkit"}, "is not a simulated board of bed"),
        (2, {"bed-2": "devkit"}, "would both be named bed-2"),
        (3, {}, "would both be named bed-3"),
    ],
)
def test_a_worker_that_cannot_be_added_is_refused(tmp_path, monkeypatch, nodes, wanted, cause):
    monkeypatch.setenv("KUBE32_HOME", str(tmp_path))
    cluster = ClusterFolder("bed")
    for name, record in (("bed-3", simulated_boards.new_record(cluster, "devkit")), ("desk", Record(1))):
        (tmp_path / name).mkdir()
        (tmp_path / name / "lock").touch()
        ClusterFolder(name).write(record)
    simulated_boards.check(cluster, 1, {"bed-2": "devkit", "bed-3": "devkit"})
    with pytest.raises(UserError, match=cause):
        simulated_boards.check(cluster, nodes, wanted)
