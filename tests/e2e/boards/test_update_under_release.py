"""A rollout under a control plane of 0.5.0, which drains a project's program from its board."""

from contextlib import closing
from pathlib import Path

import pytest

from tests.conftest import SimCluster, own_port
from tests.e2e.support.ota_images import NEXT, image
from tests.python.cluster import ask, write
from tests.support.builds import build
from tests.support.releases import release

pytestmark = [pytest.mark.nightly, pytest.mark.timeout(3600)]
COUNTER = """
    from kube32 import route

    visits = []

    @route("/")
    def index(request):
        visits.append(1)
        return [len(visits)]
"""


@pytest.mark.parametrize("rolls_back", [False, True])
def test_the_program_is_on_its_board_again_with_its_memory(tmp_path, monkeypatch, rolls_back):
    monkeypatch.setenv("KUBE32_TRIAL_MS", "1500 120000")
    old = release("bf2ab460", with_firmware=False)
    newer = image(tmp_path, (build("native", target="k32node") / "k32node").read_bytes())
    if rolls_back:
        marker = f"K32_FIRMWARE:kind=native;version={NEXT};".encode()
        newer.write_bytes(Path("/bin/false").read_bytes() + marker)
    with closing(SimCluster(tmp_path, control_plane_kind="simulator")) as cluster:
        cluster.start("control", "--listen", f"127.0.0.1:{own_port()}", "--no-ingress", program=old.sim)
        cluster.board("shed", keeps=True)
        cluster.run(str(old.cli), "deploy", write(tmp_path / "door", {"main.py": COUNTER}), "--node", "shed")
        assert ask(cluster, "door") == [1]
        output = cluster.cli("firmware", "rollout", "--to", str(newer), code=int(rolls_back))
        assert ("rolled back" in output) == rolls_back
        assert cluster.kubectl("get", "pods", "-o=jsonpath={.items[*].spec.nodeName}") == "shed"
        assert "is back from node control" in output
        assert ask(cluster, "door") == [2]
