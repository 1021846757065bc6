"""kube32-sim start, when a port that the user never chose is free at the probe and taken at the bind."""

import json

import pytest

from tests.conftest import node_program, own_port
from tests.e2e.support.home import home as home


@pytest.mark.parametrize("control_plane", [(), ("--control-plane", "devkit")], ids=["simulator", "firmware"])
def test_the_ingress_gives_way(home, control_plane):
    if control_plane:
        node_program()  # the user's empty home has no build cache
    address = f"127.0.0.1:{own_port()}"
    home.sim("up", "desk", "--listen", address, *control_plane)
    home.sim("stop")
    # The cluster's own API server takes the port after the probe, and releases it when the start fails.
    file = home.folder / ".kube32/desk/cluster.json"
    file.write_text(json.dumps({**json.loads(file.read_text()), "ingress": address}))
    said = home.sim("start")
    ingress = json.loads(file.read_text())["ingress"]
    assert f"{address} is in use by another program; the Ingress now listens on {ingress}" in said
    assert f"Cluster desk runs at https://{address}" in said
    assert f"Ingresses are at http://{ingress}" in said
