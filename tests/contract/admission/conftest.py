import os
import subprocess

import pytest

from kube32.boards.cluster_limits import control_plane_limits
from kube32.contract import limits_for
from tests.contract.admission.servers import Servers
from tests.support.builds import build
from tests.unit.api.server import Api, make_server


@pytest.fixture(scope="session")
def k32api():
    """KUBE32_API_PROGRAM names another build, such as one with sanitizers."""
    return os.environ.get("KUBE32_API_PROGRAM") or build("native", target="k32api") / "k32api"


@pytest.fixture
async def servers(k32api, tmp_path):
    reference = make_server(tmp_path, control_plane_limits(limits_for("board-psram"), 2 << 20))
    reference.cluster.has_board_limits = True
    await reference.start()
    command = [k32api, tmp_path / "firmware"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:  # noqa: ASYNC220
        yield Servers(process, Api(reference))
    await reference.close()
    assert process.returncode == 0
