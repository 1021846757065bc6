"""Records how a release's firmware joins and receives an OTA update, for test_released_nodes.py.

Each update installs today's k32node, and counts only if the node verifies it.
"""

import os
import time
from contextlib import contextmanager
from http.client import HTTPException
from unittest import mock

from kube32.api.identity import pki
from tests.conftest import BIN, node_program, own_port
from tests.e2e.durability import record_projects
from tests.e2e.durability.exchanges import serving, serving_as_control_plane

SHORT_TRIAL = {"KUBE32_TRIAL_MS": "1500 120000"}


def _forwarding(cluster, exchanges, *, as_admin):
    def respond(request):
        host, port, token, context = cluster.access
        headers = dict(request.headers)
        if as_admin:
            request.headers["Authorization"] = f"Bearer {token}"
        try:
            status, response = request.send(host, port, context)
        except OSError, HTTPException:  # the control plane reboots
            return 503, b"{}"
        exchanges.append(
            {
                "method": request.method,
                "target": request.target,
                "headers": headers,
                "body": "" if "/proxy/firmware" in request.target else request.body.decode(),
                "status": status,
                "response": response.decode(),
            }
        )
        if request.is_watch:
            time.sleep(3)  # the node watches again as soon as the response ends
        return status, response

    return respond


def _update(cluster):
    """Returns the tools' exchanges up to the upload. Today's firmware answers the later ones."""
    exchanges = []
    with serving_as_control_plane(
        cluster.folder, _forwarding(cluster, exchanges, as_admin=True)
    ) as kubeconfig:
        cluster.cli("--kubeconfig", str(kubeconfig), "devices", code=None)  # this requests the version
        said = cluster.cli(
            "--kubeconfig", str(kubeconfig), "firmware", "rollout", "--to", str(node_program())
        )
    assert "1 of 1 nodes updated" in said, said
    methods = [exchange["method"] for exchange in exchanges]
    return exchanges[: methods.index("PUT") + 1]


@contextmanager
def _proxy_for_a_worker(cluster, exchanges):
    """It shows the control plane's own certificate, because the worker's token names that CA."""
    keys, identity, port = cluster.folder / "control/pki", cluster.folder / "proxy.pem", own_port()
    identity.write_text((keys / pki.SERVER_FILE).read_text() + pki.read_pair(keys / pki.CA_FILE).cert_pem)
    with serving(port, identity, _forwarding(cluster, exchanges, as_admin=False)):
        yield f"https://127.0.0.1:{port}"


@mock.patch.dict(os.environ, SHORT_TRIAL)
def worker(cluster, release):
    exchanges = []
    cluster.control_plane(keeps=True)
    with _proxy_for_a_worker(cluster, exchanges) as url:
        record_projects.provision(cluster, BIN / "kube32-cli", api=url)
        options = (
            "--worker",
            "--worker-flash",
            "--no-ingress",
            "--console",
            str(cluster.folder / "card.tty"),
        )
        card = cluster.start("card", *options, program=release.k32node, keeps=True)
        cluster.until(
            "the Lease is renewed", lambda: sum("/leases/" in one["target"] for one in exchanges) > 1
        )
        joining = list(exchanges)
        upload = _update(cluster)[-1]
        card.stop()
    return {"joining": joining, "upload": upload}


@mock.patch.dict(os.environ, SHORT_TRIAL)
def control_plane(cluster, release):
    record_projects.start(cluster, release, "--psram", "2Mi")
    return _update(cluster)
