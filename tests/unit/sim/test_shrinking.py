"""A worker does not drop a node that has saved pods. tests/e2e/cli/test_life_cycle.py covers clusters."""

import pytest

from kube32.console.errors import UserError
from kube32.sim import shrinking
from kube32.sim.clusters import ClusterFolder, Record


def test_a_worker_keeps_the_nodes_that_have_saved_pods(tmp_path, monkeypatch):
    monkeypatch.setenv("KUBE32_HOME", str(tmp_path))
    worker = ClusterFolder("shed")
    kept = worker.path / "node-2" / "pods" / "uid" / "kept"
    kept.mkdir(parents=True)
    (kept / "main.k32s").touch()
    worker.write(Record(3, join="https://desk:6443"))
    shrinking.check_worker(worker, 2)
    with pytest.raises(UserError, match="node shed-2 has saved pods; give --nodes 3"):
        shrinking.check_worker(worker, 1)
