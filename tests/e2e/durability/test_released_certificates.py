"""A cluster of 0.9.0 keeps its CA and its nodes, but a node's certificate of then cannot pose as the API server."""

import json
import subprocess

import pytest
import yaml
from cryptography import x509

from tests.conftest import BIN, own_port
from tests.e2e.durability.exchanges import serving
from tests.support.releases import release


def serving_names(credentials):
    certificate = x509.load_pem_x509_certificate(credentials["serving_cert_pem"].encode())
    names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    return {str(name.value) for name in names}


@pytest.mark.simulator_only
def test_the_workers_rejoin_and_their_old_certificates_get_no_token(own_cluster):
    cluster, old = own_cluster, release("147d37c5", with_firmware=False).sim
    listen = "--listen", f"127.0.0.1:{own_port()}"
    joining = "--worker", "--kubeconfig", str(cluster.kubeconfig.with_name("worker.kubeconfig"))

    def rejoined(name, **program):
        """Returns the worker's credentials, after the API server has reached its kubelet with them."""
        worker = cluster.start(name, *joining, keeps=True, **program)
        assert cluster.kubectl("get", "--raw", f"/api/v1/nodes/{name}/proxy/healthz") == "ok"
        assert worker.stop() == 0
        return json.loads((worker.folder / "node/credentials.json").read_text())

    control = cluster.start("control", *listen, keeps=True, program=old)
    before = rejoined("shed", program=old)
    assert serving_names(before) == {"127.0.0.1", "shed.node.kube32"}
    assert rejoined("shed")["token"] == before["token"], "a new worker joins the old control plane"
    board = cluster.board("card")
    assert cluster.kubectl("get", "--raw", "/api/v1/nodes/card/proxy/healthz") == "ok"
    assert board.stop() == 0
    cluster.cli("user", "list")
    assert control.stop() == 0

    cluster.start("control", *listen, keeps=True)
    after = rejoined("shed", program=old)
    assert (after["token"], after["ca_pem"]) == (before["token"], before["ca_pem"])
    assert serving_names(after) == {"shed.node.kube32"}

    stolen, port, requests = cluster.folder / "stolen.pem", own_port(), []
    stolen.write_text(before["serving_key_pem"] + before["serving_cert_pem"])
    misled = cluster.folder / "misled.kubeconfig"
    misled.write_text(cluster.kubeconfig.read_text().replace(listen[1], f"127.0.0.1:{port}"))
    command = [BIN / "kubectl", "--kubeconfig", misled]
    with serving(port, stolen, lambda request: requests.append(request) or (200, b"{}")):
        done = subprocess.run([*command, "get", "--raw", "/api"], capture_output=True, text=True)
    assert "certificate is valid for shed.node.kube32, not kubernetes" in done.stderr
    assert requests == []


@pytest.mark.both_control_planes
def test_a_start_adds_the_server_name_to_the_kubeconfigs_in_its_folder(own_cluster):
    assert own_cluster.control_plane(keeps=True).stop() == 0
    files = [own_cluster.kubeconfig, own_cluster.kubeconfig.with_name("worker.kubeconfig")]
    for file in files:
        config = yaml.safe_load(file.read_text())
        del config["clusters"][0]["cluster"]["tls-server-name"]
        file.write_text(json.dumps(config))
    own_cluster.control_plane(keeps=True)
    for file in files:
        assert yaml.safe_load(file.read_text())["clusters"][0]["cluster"]["tls-server-name"] == "kubernetes"
