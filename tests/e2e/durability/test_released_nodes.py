"""Joining, Leases, node status and the OTA upload work with the firmware of every release.

releases/COMMIT-requests.json.xz has the exchanges of that commit's k32node, from record_requests.py. The tests play its
part in them. Never regenerate a recording.
"""

import hashlib
import json
import lzma
import re
import subprocess
from urllib.parse import parse_qs, urlsplit

import pytest

from kube32 import __version__
from kube32.api.identity import pki
from kube32.boards.components import CONTROL_PLANE
from kube32.model.objects import is_true
from kube32.model.releases import is_behind
from tests.conftest import BIN, own_port
from tests.e2e.durability.exchanges import Request, serving, serving_as_control_plane
from tests.e2e.durability.stored import find
from tests.e2e.support.devkit import JOIN
from tests.support.releases import LATEST

VERSIONS = {
    "be556544": "0.2.0",
    "cc1eeec1": "0.3.0",
    "a4a57663": "0.4.0",
    "bf2ab460": "0.5.0",
    "1ae0a7d3": "0.6.0",
    "cd77f52a": "0.7.0",
    "fd5d9d42": "0.8.0",
    "147d37c5": "0.9.0",
}
IMAGE = f"K32_FIRMWARE:kind=native;version=v{__version__};K32_IMAGE:board=native;components={CONTROL_PLANE};".encode()
IMAGE += bytes(range(256)) * 400
every_release = pytest.mark.parametrize("commit", VERSIONS, ids=VERSIONS.get)


def recording(commit):
    return json.loads(lzma.decompress(find(f"{commit}-requests").read_bytes()))


def fields(value, path=""):
    """The paths of the members of a JSON object, at any depth."""
    members = value.items() if isinstance(value, dict) else ()
    return {path}.union(*(fields(member, f"{path}/{name}") for name, member in members))


def join(cluster, exchanges, kubelet_port):
    """Sends a worker's requests with this cluster's tokens, and returns the node's token."""
    host, port, _, context = cluster.access
    token = json.loads(cluster.cli("node", "invite", "-o", "json"))["token"].partition(".")[2]
    for exchange in exchanges:
        headers = dict(exchange["headers"])
        if "Authorization" in headers:
            headers["Authorization"] = f"Bearer {token}"
        body = re.sub(r'"Port":\d+', f'"Port":{kubelet_port}', exchange["body"])
        request = Request(exchange["method"], exchange["target"], headers, body.encode())
        status, response = request.send(host, port, context)
        assert status == exchange["status"], (request, response)
        if request.target == "/cacerts":
            assert response.startswith(b"-----BEGIN CERTIFICATE-----")
        if request.target == JOIN or request.is_watch:
            assert fields(json.loads(exchange["response"])) <= fields(json.loads(response))
        if request.target == JOIN:
            token = json.loads(response)["status"]["token"]
    return token


def kubelet_identity(cluster, exchanges, token):
    """Joins again with a new key for the kubelet, because the recording lacks the node's keys."""
    (body,) = (json.loads(exchange["body"]) for exchange in exchanges if exchange["target"] == JOIN)
    key, body["spec"]["servingRequest"] = pki.make_request("card", body["spec"]["addresses"])
    status, _, response = cluster.http("POST", JOIN, json.dumps(body).encode(), token=token)
    assert status == 201, response
    file = cluster.folder / "kubelet.pem"
    file.write_text(key + json.loads(response)["status"]["servingCertificate"])
    return file


def upload(cluster, kubeconfig, node):
    """Runs a rollout until the node has accepted the image. From then on, today's firmware would respond."""
    (image := cluster.folder / "k32node").write_bytes(IMAGE)
    command = [BIN / "kube32-cli", "--kubeconfig", kubeconfig, "firmware", "rollout", node, "--to", image]
    environment = cluster.environment | {"PYTHONUNBUFFERED": "1"}
    lines = []
    with subprocess.Popen(
        command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as rollout:
        for line in rollout.stdout:
            lines.append(line)
            if "image written" in line:
                rollout.kill()
    assert any("image written" in line for line in lines), "".join(lines)
    return "".join(lines)


def check_upload(requests, recorded, path):
    """The request has the form that the release has accepted."""
    (request,) = (one for one in requests if one.method != "GET" and urlsplit(one.target).path == path)
    assert request.method == recorded["method"]
    query = parse_qs(urlsplit(request.target).query)
    assert query.keys() == parse_qs(urlsplit(recorded["target"]).query).keys()
    assert query["sha256"] == [hashlib.sha256(IMAGE).hexdigest()]
    assert request.body == IMAGE, "the body must have a Content-Length"


def test_the_latest_release_has_a_recording():
    assert LATEST in VERSIONS and recording(LATEST)


@every_release
@pytest.mark.both_control_planes
def test_a_worker_joins_and_gets_its_update(own_cluster, commit):
    cluster, port, requests = own_cluster, own_port(), []
    recorded = recording(commit)["worker"]
    cluster.control_plane()
    token = join(cluster, recorded["joining"], port)
    node = cluster.get("node", "card")
    assert is_true(node, "Ready") and node["status"]["nodeInfo"]["kubeletVersion"] == f"v{VERSIONS[commit]}"
    assert cluster.get("lease", "card", "-n", "kube-node-lease")["spec"]["holderIdentity"] == "card"

    def respond(request):
        requests.append(request)
        return recorded["upload"]["status"], recorded["upload"]["response"].encode()

    with serving(port, kubelet_identity(cluster, recorded["joining"], token), respond):
        said = upload(cluster, cluster.kubeconfig, "card")
    assert f"card: running v{VERSIONS[commit]}; sending" in said
    check_upload(requests, recorded["upload"], "/firmware")
    if is_behind(VERSIONS[commit], __version__):
        said = cluster.cli("deploy", "examples/counter/counter.wasm", "--node", "card", code=1)
        assert said.endswith("; run kube32-build update card\n")


@every_release
def test_a_control_plane_gets_its_update(own_cluster, commit):
    exchanges, requests = recording(commit)["control_plane"], []
    responses = {(one["method"], urlsplit(one["target"]).path): one for one in exchanges}

    def respond(request):
        requests.append(request)
        found = responses.get((request.method, urlsplit(request.target).path))
        return (found["status"], found["response"].encode()) if found else (404, b"{}")

    with serving_as_control_plane(own_cluster.folder, respond) as kubeconfig:
        said = upload(own_cluster, kubeconfig, "control")
        if is_behind(VERSIONS[commit], __version__):
            assert "the control plane runs" in own_cluster.cli(
                "--kubeconfig", str(kubeconfig), "devices", code=1
            )
    assert f"control: running v{VERSIONS[commit]}; sending" in said
    check_upload(requests, exchanges[-1], urlsplit(exchanges[-1]["target"]).path)
