"""--hardware alone makes a simulated node judge outside TLS servers as the firmware does."""

import secrets

import pytest
from cryptography import x509

from kube32.conformance import agent, outside
from kube32.conformance._certificates import authority, server
from kube32.conformance.runner import run_scenario
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios import _socket_trust, _sockets
from kube32.conformance.session import Settings
from kube32.conformance.side import connected
from kube32.contract import NAMES
from tests.patience import PATIENCE_S

HOST = "127.0.0.1"
ROOT = authority("root", extensions=[x509.NameConstraints(None, [x509.DNSName("other.example")])])


async def steps(s):
    site = await outside.serve(s, server(HOST, ROOT).pair())
    for node, result in (("control", agent.Errors.CERT), ("control-2", 200)):
        caller = await agent.start(s, f"on-{node}", grants=["SERVICE_CALL"], nodeName=node)
        s.expect(f"a call from {node}", (await caller.ask(site.url)).result, result)
    annotations = {NAMES.ann_connect: f"{HOST}:*"}
    pod = await agent.start(s, "client", _sockets._container(2, 1), annotations, nodeName="control")
    await _socket_trust._expect_anchors_of_boards(pod)
    await _socket_trust._expect_unenforced_restrictions(pod)


@pytest.mark.simulator_only
async def test_only_the_node_with_the_hardware_has_a_boards_limits(own_cluster, tmp_path):
    (tmp_path / "root.pem").write_text(ROOT.pem)
    egress = "--egress-allow", f"{HOST}/32", "--egress-ca", str(tmp_path / "root.pem")
    own_cluster.control_plane("control", "--hardware", "devkit", "--nodes", "2", *egress)
    settings = Settings(f"conformance-{secrets.token_hex(3)}", tmp_path, PATIENCE_S, disruptive=True)
    async with connected("tested", own_cluster.kubeconfig) as side:
        result = await run_scenario(scenario(pods=3)(steps), [side], settings, 1)
    assert not result.problems, "\n".join(result.problems)
    assert not result.skipped
