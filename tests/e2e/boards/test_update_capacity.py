"""A board does not reboot while its pods hold more state than its flash can save."""

from contextlib import closing

from tests.conftest import SimCluster
from tests.e2e.support.console import command

POD = """(module (memory (export "memory") 12) (func (export "k32_tick") (param i32) (result i32) i32.const 0))"""


def test_an_update_is_refused_until_the_pods_fit_in_flash(tmp_path):
    with closing(SimCluster(tmp_path, control_plane_kind="firmware")) as cluster:
        cluster.control_plane(
            "control", "--enable-flash", "--psram", "8Mi", "--console", str(tmp_path / "console")
        )
        for name in "abc":
            cluster.deploy_wat(tmp_path, name, POD, "--memory", "768Ki")

        def update():
            return cluster.http("PUT", f"/api/v1/nodes/control/proxy/firmware?sha256={'0' * 64}", b"no image")

        status, _, body = update()
        assert status == 507 and b"drain it first" in body
        (refusal,) = command(cluster, "K32_CMD:REBOOT")
        assert refusal.startswith("K32_ERR:REBOOT: saving the pods") and "REBOOT:force" in refusal
        cluster.kubectl("delete", "pod", "a")
        assert update()[0] == 400
        cluster.deploy_wat(tmp_path, "a", POD, "--memory", "768Ki")
        assert command(cluster, "K32_CMD:REBOOT:force") == ["K32_OK:REBOOT"]
