"""A killed run spoils no later one, and a later run leaves alone what is not a dead run's."""

import asyncio
import json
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
pytestmark = pytest.mark.tier("slow")


def everything(cluster):
    users = cluster.http("GET", "/apis/kube32.io/v1/users")[2]
    return inventory(cluster), users, cluster.kubectl("get", "configmaps,leases", "-n=kube-system", "-o=name")


@pytest.mark.tier("nightly")
def test_the_next_run_undoes_a_killed_run_but_not_a_live_one_or_a_cordon(own_cluster, tmp_path, monkeypatch):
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
            beside = cluster.cli("conformance", "--only=store/versions", code=1)
            assert "Removing" not in beside and "1 matching" in beside
            assert "FAILED: node tiny could not take part: it is cordoned" in beside
            assert "lamp-driver" in cluster.kubectl("get", "pods", "-A")
            assert processes_in(temporary)
        finally:
            killed.send_signal(signal.SIGKILL)
    cluster.until("the reference ends", lambda: not processes_in(temporary))
    output = cluster.cli("conformance", "--only=store/versions", code=1)
    assert "Removing what the killed run" in output
    assert "may have cordoned node tiny" in output and "may have cordoned node spare" not in output
    cluster.kubectl("uncordon", "tiny")
    cluster.until("the taints are gone", lambda: not cluster.get("node", "tiny")["spec"].get("taints"))
    assert "1 matching" in cluster.cli("conformance", "--strict", "--only=outputs/commands-and-time-limits")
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
        other = record.Record(side.client, side.access, "conformance-00000a", ())
        await other.create()
        renewals = asyncio.create_task(other.keep_alive())
        assert not await recovery.recover(side, settings)
        renewals.cancel()
        assert await recovery.recover(side, settings)
    assert "conformance-" not in own_cluster.kubectl("get", "namespaces,configmaps", "-A")


RUN = "conformance-abcdef"
USERS = "/apis/kube32.io/v1/users"
UNCORDON = record.Undo("PATCH", "/api/v1/nodes/control", {"spec": {"unschedulable": None}})
BINDING = {
    "apiVersion": "rbac.authorization.k8s.io/v1",
    "kind": "ClusterRoleBinding",
    "metadata": {"name": "editor-admin"},
    "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
    "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "editor"}],
}


@pytest.fixture
def cordoned(own_cluster, monkeypatch):
    monkeypatch.setattr(recovery, "_SILENCE_S", 0)
    own_cluster.control_plane()
    own_cluster.kubectl("cordon", "control")
    return own_cluster


async def recover(cluster, folder):
    async with connected("tested", cluster.kubeconfig) as side:
        assert await recovery.recover(side, Settings("conformance-00000b", folder, PATIENCE_S, False))
    assert RUN not in cluster.kubectl("get", "configmaps", "-n=kube-system")


def store(cluster, data, *options):
    metadata = {"name": RUN, "namespace": "kube-system", "labels": {record.RECORD_LABEL: "true"}}
    stored = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}
    cluster.kubectl(*options, "create", "-f", "-", stdin=json.dumps(stored))


@pytest.mark.simulator_only
async def test_an_unsigned_record_removes_only_what_has_its_name_and_the_rest_is_listed(
    cordoned, tmp_path, capsys
):
    editor = tmp_path / "editor.kubeconfig"
    cordoned.cli("user", "add", "editor", "--role", "edit", "-o", str(editor))
    for name in ("ada", f"{RUN}-1-guest"):
        cordoned.cli("user", "add", name, "-o", "-")
    cordoned.cli("push", "examples/counter/counter.wasm", "--name", "unused")
    refused = [
        record.Undo("POST", "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", BINDING),
        UNCORDON,
        record.Undo("DELETE", f"{USERS}/ada"),
        record.Undo("DELETE", f"{USERS}/{RUN}/../ada"),
        record.Undo("DELETE", f"{USERS}/ada?{RUN}"),
        record.Undo("PATCH", f"/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/{RUN}", BINDING),
    ]
    harmless = [record.Undo("DELETE", f"{USERS}/{RUN}-1-guest"), record.Undo("DELETE", "/\x1b[2J")]
    undo = json.dumps([one.stored() for one in (*refused, *harmless)])
    store(cordoned, {"undo": undo, "modules": "unused"}, "--kubeconfig", str(editor))

    await recover(cordoned, tmp_path)
    assert "editor-admin" not in cordoned.kubectl("get", "clusterrolebindings")
    assert cordoned.get("node", "control")["spec"]["unschedulable"] and cordoned.get("module", "unused")
    users = cordoned.cli("user", "list")
    assert "ada" in users and "guest" not in users
    said = capsys.readouterr().out
    assert all(f"    {one.method} {one.path}" in said for one in refused)
    assert "modules/unused" in said and "guest" not in said and "\x1b" not in said


@pytest.mark.parametrize("change", ["none", "edited", "copied"])
async def test_a_signed_record_is_undone_unless_somebody_has_changed_it(cordoned, tmp_path, change):
    async with connected("tested", cordoned.kubeconfig) as side:
        killed = record.Record(side.client, side.access, RUN, ())
        await killed.create()
        killed.undo.append(UNCORDON)
        await killed.save()
    if change == "edited":
        cordoned.kubectl("patch", "configmap", RUN, "-n=kube-system", '--patch={"data":{"modules":"a"}}')
    elif change == "copied":
        data = cordoned.get("configmap", RUN, "-n=kube-system")["data"]
        cordoned.kubectl("delete", "configmap", RUN, "-n=kube-system")
        store(cordoned, data)
    await recover(cordoned, tmp_path)
    assert cordoned.get("node", "control")["spec"].get("unschedulable", False) == (change != "none")
