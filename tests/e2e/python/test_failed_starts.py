"""deploy reports a driver that crashes at its start, although its pod is Ready for a moment."""

from contextlib import closing

import pytest

from tests.conftest import SimCluster
from tests.e2e.python.cluster import write

DRIVER = """
    import time
    from kube32 import driver
    time.sleep(0.5)
    %s
    driver.readings(n="")(lambda: {"n": 1})
"""


@pytest.mark.both_control_planes
def test_a_crash_after_a_pause_fails_the_deploy_until_it_is_corrected(tmp_path, control_plane_kind):
    with closing(SimCluster(tmp_path, control_plane_kind=control_plane_kind, long_leases=True)) as cluster:
        cluster.control_plane("control", "--hardware", "devkit")
        files = {
            "devices.yaml": "devices: {part: {driver: part.py}}",
            "part.py": DRIVER % "int(driver.setting('gain', 'high'))",
        }
        folder = write(tmp_path / "shed", files)
        for _ in range(2):
            said = cluster.cli("deploy", folder, code=1)
            assert "ValueError" in said and "device part failed to start" in said
        write(tmp_path / "shed", {"part.py": DRIVER % ""})
        assert "its driver restarts" in cluster.cli("deploy", folder)
