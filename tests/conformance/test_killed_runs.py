"""A killed run spoils no later one, and a later run leaves alone what is not a dead run's."""

import asyncio
import signal
import subprocess

import pytest

from kube32.conformance._record import record, recovery
from kube32.conformance.session import Settings
from kube32.conformance.side import connected
from tests.conformance.support import inventory, processes_in
from tests.conftest import BIN
from tests.patience import PATIENCE_S

SCENARIO = """\
import asyncio, os, pathlib
from kube32.conformance import credentials, nodes, pods
from kube32.conformance.helpers import kubectl, scenario

@scenario(disruptive=True)
async def changes_much(s):
    await pods.run_pod(s, "probe", nodeName="tiny")
    await s.create("Device", "lamp", spec={"driver": "switch", "nodeName": "tiny", "pins": {"pin": 1}})
    await pods.ready(s, "lamp-driver")
    await credentials.add_user(s, "guest", "kube32:view")
    settings = s._shared_manifest("ConfigMap", "kube32-egress")
    s.cleanup.push_async_callback(s.send, "DELETE", "/api/v1/namespaces/kube-system/configmaps/kube32-egress")
    await s.call("POST", "/api/v1/namespaces/kube-system/configmaps", settings)
    await nodes.restore_afterwards(s, "tiny")
    await kubectl(s, "taint", "node", "tiny", "example.com/only=demo:NoSchedule")
    await kubectl(s, "cordon", "tiny")
    pathlib.Path(__file__).with_name(s.side.label).touch()
    await asyncio.sleep(600)
"""
pytestmark = pytest.mark.long


def everything(cluster):
    users = cluster.http("GET", "/apis/kube32.io/v1/users")[2]
    return inventory(cluster), users, cluster.kubectl("get", "configmaps,leases", "-n=kube-system", "-o=name")


@pytest.mark.nightly
def test_the_next_run_undoes_a_killed_run_but_not_a_live_one_or_a_users_cordon(
    own_cluster, tmp_path, monkeypatch
):
    cluster, temporary = own_cluster, tmp_path / "tmp"
    temporary.mkdir()
    monkeypatch.setenv("TMPDIR", str(temporary))
    cluster.control_plane("desk")
    cluster.board("tiny", "--profile", "board", "--hardware", "cardputer")
    cluster.worker("spare")
    cluster.kubectl("cordon", "spare")
    cluster.until("the cordon's taint", lambda: cluster.get("node", "spare")["spec"].get("taints"))
    before = everything(cluster)
    (tmp_path / "mine").mkdir()
    (tmp_path / "mine/mine.py").write_text(SCENARIO)
    command = [BIN / "kube32-cli", "conformance", "--disruptive", f"--scenarios={tmp_path / 'mine'}"]
    with subprocess.Popen(command, env=cluster.environment) as killed:
        try:
            cluster.until("the changes", (tmp_path / "mine/tested").exists, 2 * PATIENCE_S)
            assert "Removing" not in cluster.cli("conformance", "--only=store/versions")
            assert "lamp-driver" in cluster.kubectl("get", "pods", "-A")
            assert processes_in(temporary)
        finally:
            killed.send_signal(signal.SIGKILL)
    cluster.until("the reference ends", lambda: not processes_in(temporary))
    output = cluster.cli("conformance", "--strict", "--only=outputs/commands-and-time-limits")
    assert "Removing what the killed run" in output and "1 matching" in output
    assert everything(cluster) == before
    assert not list(temporary.glob("kube32-conformance-*"))


async def test_a_run_on_another_computer_is_dead_only_if_its_lease_stands_still(
    own_cluster, tmp_path, monkeypatch
):

    monkeypatch.setattr(recovery, "_SILENCE_S", 4)
    monkeypatch.setattr(record, "RENEW_S", 0)
    own_cluster.control_plane()
    own_cluster.kubectl("create", "namespace", "conformance-00000a-1")
    settings = Settings("conformance-00000b", tmp_path, PATIENCE_S, False)
    async with connected("tested", own_cluster.kubeconfig) as side:
        other = record.Record(side.client, "conformance-00000a", ())
        await other.create()
        renewals = asyncio.create_task(other.keep_alive())
        assert not await recovery.recover(side, settings)
        renewals.cancel()
        assert await recovery.recover(side, settings)
    assert "conformance-" not in own_cluster.kubectl("get", "namespaces,configmaps", "-A")


def test_leftovers_without_a_record_are_named_with_their_command_and_stay(own_cluster):
    own_cluster.control_plane()
    own_cluster.kubectl("create", "namespace", "conformance-0a1b2c-7")
    output = own_cluster.cli("conformance", "--only=store/versions")
    assert "kubectl delete namespace/conformance-0a1b2c-7" in output
    assert "conformance-0a1b2c-7" in own_cluster.kubectl("get", "namespaces")
