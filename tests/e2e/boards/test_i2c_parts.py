"""`devices` and the last step of `setup` name the I2C parts that a board has found. Covers kube32_build/setup."""

import pytest
from kube32_build.setup.parts import name_parts

from kube32.client.cluster import Target
from kube32.console.errors import UserError

pytestmark = pytest.mark.tier("slow")
SCAN = "kube32.io/i2c-scan"


def named(cluster, node, scans):
    said = []
    name_parts(Target(cluster.kubeconfig, "", ""), node, said.append, scans=scans)
    return "\n".join(said)


def test_the_printed_lines_deploy_and_then_are_not_printed(own_cluster, tmp_path):
    own_cluster.control_plane()
    own_cluster.worker("card", "--hardware", "cardputer", "--sim-i2c", "pahub,bme688@2,rfid")
    own_cluster.until("the parts are named", lambda: "rfid" in named(own_cluster, "card", scans=False))
    lines = [line for line in own_cluster.cli("devices", code=None).splitlines() if line.startswith("  ")]
    assert lines == [
        '  rfid: {driver: rfid, nodeName: "card", i2c: {address: 0x28}}',
        '  bme688: {driver: bme688, nodeName: "card", i2c: {address: 0x77, mux: {address: 0x70, channel: 2}}}'
        "  # or bme280, bmp280",
    ]
    assert "rfid" not in own_cluster.cli("devices", "-o", "json", code=None)

    (project := tmp_path / "parts").mkdir()
    (project / "devices.yaml").write_text("\n".join(["devices:", *lines]))
    own_cluster.cli("deploy", str(project))
    own_cluster.until("both are healthy", lambda: own_cluster.cli("devices").count("Healthy") == 2)
    assert "devices.yaml" not in own_cluster.cli("devices", code=None)


@pytest.mark.tier("nightly")
def test_a_scan_needs_consent_and_ends_afterwards(own_cluster):
    own_cluster.control_plane()
    own_cluster.worker("card", "--hardware", "cardputer")
    own_cluster.until("it has a bus", lambda: "add --scan-i2c" in named(own_cluster, "card", scans=False))
    assert "Found no I2C part" in named(own_cluster, "card", scans=True)
    assert SCAN not in own_cluster.get("node", "card")["metadata"]["labels"]
    own_cluster.kubectl("label", "node", "card", f"{SCAN}=false")
    with pytest.raises(UserError, match="forbids a scan"):
        named(own_cluster, "card", scans=True)
    assert named(own_cluster, "control", scans=False) == ""
