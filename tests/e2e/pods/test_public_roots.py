"""Whole connections to a server whose chain ends at a public root.

No test has the key of such a root, so a copy of k32node gets the test's own key in place of the real one.
"""

import secrets
import shutil
from contextlib import closing

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec

from kube32.conformance import _peers, agent, outside
from kube32.conformance._certificates import authority, server
from kube32.conformance.runner import run_scenario
from kube32.conformance.scenario import scenario
from kube32.conformance.scenarios import _socket_tls, _sockets
from kube32.conformance.scenarios._socket_errors import _NAME
from kube32.conformance.scenarios._socket_trust import _PAST, _UNKNOWN, _verdict
from kube32.conformance.session import Settings
from kube32.conformance.side import connected
from kube32.net.certificates import Certificate, public_roots
from tests.conftest import SimCluster, node_program, own_port
from tests.patience import PATIENCE_S

REAL = public_roots()["ISRG Root X2"]
ROOT = authority(x509.load_der_x509_certificate(REAL).subject, key=ec.generate_private_key(ec.SECP384R1()))
ISSUER = authority("issuer", ROOT)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    folder = tmp_path_factory.mktemp("public")
    program = folder / "k32node"
    shutil.copy(node_program(), program)
    real_key, own_key = (Certificate.read(der).public_key for der in (REAL, ROOT.der))
    program.write_bytes(program.read_bytes().replace(real_key, own_key))
    with closing(SimCluster(folder)) as cluster:
        cluster.start("control", "--control-plane", "--listen", f"127.0.0.1:{own_port()}", program=program)
        yield cluster


async def sockets(s):
    pod, address = await _sockets._client(s, 1)
    own, old_issuer = server(_NAME, ISSUER), authority("old", ROOT, days=_PAST)
    crossed = authority(ROOT.certificate.subject, authority("unknown"), key=ROOT.key, days=_PAST)
    no_ca, last_ca = server("a.example", ROOT), authority("last", ROOT, path_length=0)
    excess, stranger = authority("excess", last_ca), authority("issuer")
    await _verdict(pod, "valid", own.pair(ISSUER), "")
    await _verdict(pod, "with its root", own.pair(ISSUER, ROOT), "")
    await _verdict(pod, "with an expired cross-signature", own.pair(ISSUER, crossed), "")
    await _verdict(pod, "another name", own.pair(ISSUER), "", "not for the name a.example", name="a.example")
    await _verdict(pod, "expired", server(_NAME, ISSUER, days=_PAST).pair(ISSUER), "", "has expired")
    await _verdict(pod, "expired issuer", server(_NAME, old_issuer).pair(old_issuer), "", "has expired")
    await _verdict(pod, "no issuer", own.pair(), "", _UNKNOWN)
    await _verdict(pod, "another issuer's signature", server(_NAME, stranger).pair(ISSUER), "", _UNKNOWN)
    await _verdict(pod, "an issuer that is no CA", server(_NAME, no_ca).pair(no_ca), "", _UNKNOWN)
    await _verdict(pod, "too long a path", server(_NAME, excess).pair(excess, last_ca), "", _UNKNOWN)
    await _verdict(pod, "the program has a root", own.pair(ISSUER), stranger.pem, _UNKNOWN)

    peer = await _peers.tcp(s, own.pair(ISSUER, crossed))
    start = _sockets._TLS, 1, _NAME, "", _sockets._VERIFY | _socket_tls._CERTIFICATES
    await pod.expect("start", ((_sockets._CONNECT, 1, address, peer.port, 0), 0), (start, 0))
    await _sockets._becomes(pod, 1, _sockets._WRITABLE)
    chain = [await _socket_tls._report(pod, _socket_tls._CERTIFICATES, depth) for depth in range(3)]
    s.expect("the reported chain", chain == [own.der, ISSUER.der, b""])


async def calls(s):
    address = outside.own_address(s)
    node = await _sockets._node_that_may_reach(s, "")
    pod = await agent.start(s, "caller", grants=["SERVICE_CALL"], nodeName=node)
    for days, result in (((-1, 1), 200), (_PAST, agent.Errors.CERT)):
        site = await outside.serve(s, server(address, ISSUER, days=days).pair(ISSUER))
        s.expect("the call", (await pod.ask(site.url)).result, result)


@pytest.mark.parametrize("steps", [sockets, calls])
async def test_the_firmware_checks_the_whole_chain_up_to_a_public_root(cluster, steps, tmp_path):
    settings = Settings(f"conformance-{secrets.token_hex(3)}", tmp_path, PATIENCE_S, disruptive=True)
    async with connected("tested", cluster.kubeconfig) as side:
        result = await run_scenario(scenario(on_node=True, pods=1)(steps), [side], settings, 1)
    assert not result.problems, "\n".join(result.problems)
    assert not result.skipped
