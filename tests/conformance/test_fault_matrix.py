"""The selection and the options of the fault matrix. `make conformance-faults` runs its scenarios."""

from collections import Counter

import pytest

from kube32.conformance.fault_matrix import CELLS, FAULTS, ROLES, SEEDS_TO_COVER, WORKLOADS, selection


@pytest.mark.parametrize("first", [0, 5, 20261226])
def test_successive_seeds_cover_the_matrix(first):
    selections = [selection(seed) for seed in range(first, first + SEEDS_TO_COVER)]
    assert Counter(cell for cells in selections for cell in cells) == Counter(CELLS)
    assert len(CELLS) == 32
    for cells in selections:
        assert [set(values) for values in zip(*cells, strict=True)] == [{*ROLES}, {*FAULTS}, {*WORKLOADS}]


def test_a_seed_lists_its_cells(own_cluster):
    listed = own_cluster.cli("conformance", "--list", "--only", "faults", "--fault-seed", "3")
    assert sorted(listed.splitlines()) == sorted(f"{cell.name} --fault" for cell in selection(3))
    assert "needs --fault" in own_cluster.cli("conformance", "--fault-seed", "3", code=2)
    assert "need --fault" in own_cluster.cli("conformance", "--only", "faults", code=2)


@pytest.mark.tier("nightly")
def test_a_command_that_fails_ends_the_run(own_cluster, tmp_path):
    own_cluster.control_plane()
    own_cluster.worker("worker")
    run = ("conformance", "--only", "faults/worker-power-cut-bare-pod", "--fault")
    calls = tmp_path / "calls"
    output = own_cluster.cli(*run, f"fail() {{ echo $@ >{calls}; return 3; }}; fail", code=2)
    assert "the --fault command exited with status 3" in output
    assert calls.read_text() == "power-cut worker\n"
