"""kube32-cli node remove, and the revocation behind it."""

import signal
from dataclasses import replace
from itertools import count, product

import pytest
from click.testing import CliRunner

from kube32.cli.command import app
from kube32.contract import JOIN_PATH
from kube32.model.join_secrets import NO_END, join_secret
from kube32.operations.nodes import removal
from tests import warm
from tests.conftest import BIN
from tests.e2e.support.cardputer import facts
from tests.e2e.support.credentials import (
    NODES,
    PODS,
    Credential,
    Issuer,
    started,
    tls_join_body,
    token_request,
)
from tests.e2e.support.desk import HARDWARE, Desk
from tests.e2e.support.world import WITNESS

SERVICES = "/api/v1/services"


@pytest.fixture(scope="module")
def api(tmp_path_factory, control_plane_kind):
    with started(tmp_path_factory.mktemp("removal"), control_plane_kind) as issuer:
        yield issuer


def remove(api, *arguments, code=0):
    """Returns stdout and stderr."""
    done = warm.run([str(BIN / "kube32-cli"), "node", "remove", *arguments], api.cluster.environment)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout, done.stderr


def node_names(api):
    return {node["metadata"]["name"] for node in api.json("GET", NODES)["items"]}


@pytest.mark.both_control_planes
def test_a_running_board_is_drained_first(own_cluster):
    api = Issuer(own_cluster)
    own_cluster.board("board", "--console", str(own_cluster.folder / "board.tty"))
    api.deploy("moves", WITNESS, "board")
    api.pod_of("moves", "stays", "board", annotations={"kube32.io/migration": "Never"})
    api.json("PATCH", f"{PODS}/stays", {"metadata": {"labels": {"app": "stays"}}})
    api.ready("moves")
    api.ready("stays")
    assert api.seen("moves").requests == 1
    lost = (
        "warning: pod default/stays has the annotation kube32.io/migration: Never, "
        "so it is deleted and its state is lost\n"
    )
    assert remove(api, "board", "--dry-run") == (
        "pod default/moves would be evicted\nnode board would be removed (dry run)\n",
        lost,
    )
    assert not api.json("GET", f"{NODES}/board")["spec"].get("unschedulable")

    budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
    spec = {"minAvailable": 1, "selector": {"matchLabels": {"app": "stays"}}}
    api.json("POST", budgets, {"metadata": {"name": "keep"}, "spec": spec})
    _, error = remove(api, "board", "--timeout", "0", code=1)
    assert "cordoned but not removed" in error and "default/stays" in error and "budget keep" in error
    api.json("DELETE", f"{budgets}/keep")

    printed, warned = remove(api, "board")
    assert "node board removed: its credentials are revoked\nits join token had no expiry" in printed
    assert warned == lost
    assert (api.seen("moves").requests, api.pod("moves")["spec"]["nodeName"]) == (2, "control")
    assert node_names(api) == {"control"}
    assert "node board not found" in remove(api, "board", code=1)[1]
    own_cluster.until(
        "the board's console says so",
        lambda: "cannot renew its Lease" in facts(own_cluster, "board", "STATUS")["state"],
    )


@pytest.mark.both_control_planes
def test_drivers_and_daemon_pods_stop_before_the_credentials_end(own_cluster, monkeypatch):
    def node_state():
        pins = api.json("GET", HARDWARE)["pins"]
        pods = api.json("GET", f"{NODES}/card/proxy/pods")["items"]
        running = [pod for pod in pods if "deletionTimestamp" not in pod["metadata"]]
        return [pin["pin"] for pin in pins if pin["mode"] == "output"], len(running)

    async def revoke(cluster, name, *, dry_run):
        if not dry_run:
            states.append(node_state())
            if len(states) == 1:
                raise OSError("the connection was lost")
        return await real_revoke(cluster, name, dry_run=dry_run)

    def run():
        arguments = ["--kubeconfig", str(own_cluster.kubeconfig), "node", "remove", "card"]
        return CliRunner().invoke(app, arguments)

    api, desk, states, real_revoke = Issuer(own_cluster), Desk(own_cluster), [], removal._revoke
    start = own_cluster.worker if own_cluster.control_plane_kind == "firmware" else own_cluster.board
    start("card", "--hardware", "cardputer")
    desk.create("valve", driver="switch", pins={"pin": 1}, config={"initial": True})
    own_cluster.cli("push", "examples/counter/counter.wasm")
    spec = {
        "nodeSelector": {"kubernetes.io/hostname": "card"},
        "tolerations": [{"operator": "Exists"}],
        "terminationGracePeriodSeconds": 0,
        "containers": [{"name": "main", "image": "counter"}],
    }
    template = {"metadata": {"labels": {"app": "agent"}}, "spec": spec}
    daemons = {"selector": {"matchLabels": {"app": "agent"}}, "template": template}
    api.json(
        "POST",
        "/apis/apps/v1/namespaces/default/daemonsets",
        {"metadata": {"name": "agent"}, "spec": daemons},
    )
    own_cluster.until("both pods run", lambda: node_state() == ([1], 2))
    assert "pod default/valve-driver would be stopped\n" in remove(api, "card", "--dry-run")[0]

    monkeypatch.setattr(removal, "_revoke", revoke)
    assert run().exit_code != 0
    own_cluster.kubectl("uncordon", "card")
    own_cluster.until("a failed removal lets both return", lambda: node_state() == ([1], 2))
    done = run()
    assert (done.exit_code, states) == (0, [([], 0)] * 2), done.output
    assert "pod default/valve-driver stopped\n" in done.output and "warning" not in done.output
    assert not any(pod["spec"].get("nodeName") for pod in api.json("GET", PODS)["items"])


@pytest.mark.both_control_planes
def test_a_lost_node_stays_revoked_after_a_power_cut(own_cluster):
    api = Issuer(own_cluster, "--enable-flash")
    invitation = api.invitation()
    first = api.node("lost", invitation)
    lost = api.node("lost", first[0])  # a restart: it joins with its own token
    plain, other = api.plain_node("plain"), api.node("other", invitation)
    api.bound_pod("counter", "lost")
    running = {"name": "main", "containerID": "wasm://1", "state": {"running": {}}}
    api.json(
        "PATCH", f"{PODS}/counter/status", {"status": {"phase": "Running", "containerStatuses": [running]}}
    )
    claim = {
        "metadata": {"name": "disk", "annotations": {"volume.kubernetes.io/selected-node": "lost"}},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}},
    }
    api.json("POST", "/api/v1/namespaces/default/persistentvolumeclaims", claim)
    refusal = remove(api, "lost", code=1)[1]
    assert "would be lost: default/counter; try again, or accept the loss of state with --no-drain" in refusal
    assert "lost" in node_names(api) and api.send(lost[1], "GET", SERVICES)[0] == 200
    assert remove(api, "node/lost", "--no-drain") == (
        "node lost removed: its credentials are revoked, and so is the token that it joined with\n",
        "warning: the data of PVC default/disk remains on node lost, where the cluster can no longer use it\n"
        "warning: pod default/counter will be deleted, and its state will be lost\n",
    )
    api.json("DELETE", f"{NODES}/plain")
    assert remove(api, "plain") == ("node plain removed: its credentials are revoked\n", "")

    own_cluster.processes["control"].stop(signal.SIGKILL)
    api.boot()
    for credential in (*lost, plain, invitation):
        assert api.send(credential, "POST", JOIN_PATH, tls_join_body("lost"))[0] == 401
    code, status = api.send(replace(plain, plain=True), "GET", SERVICES)
    assert (code, status["details"]["causes"]) == (403, [{"reason": "PlaintextRefused"}])
    assert [api.send(credential, "GET", SERVICES)[0] for credential in other] == [200, 200]
    assert not node_names(api) & {"lost", "plain"} and not api.json("GET", PODS)["items"]
    api.node("lost", api.permanent_join_token)  # the name is free for a new board
    assert api.send(lost[1], "GET", SERVICES)[0] == 401


@pytest.mark.both_control_planes
@pytest.mark.parametrize("kind", ["worker.kubeconfig", "invite --ttl 0"])
def test_a_join_token_without_expiry_is_revoked_under_every_name(own_cluster, kind):
    api = Issuer(own_cluster, "--enable-flash")
    root = api.permanent_join_token
    endless = Credential(join_secret(root.token, NO_END))
    derived = Credential(join_secret(root.token, 2**40))  # whoever has the root token can make invitations
    api.node("lost", root if kind == "worker.kubeconfig" else endless)
    other = api.node("other", root)
    remove(api, "lost", "--dry-run")
    assert api.permanent_join_token == root
    assert "join token" not in remove(api, "lost", "--no-drain")[1]
    replacement = api.permanent_join_token
    for is_rebooted in (False, True):
        for credential, name in product((root, endless, derived), ("lost", "alias")):
            assert api.send(credential, "POST", JOIN_PATH, tls_join_body(name))[0] == 401
        if not is_rebooted:
            own_cluster.processes["control"].stop(signal.SIGKILL)
            api.boot()
    assert api.permanent_join_token == replacement
    api.node("other", other[0])
    api.node("lost", api.invitation())
    api.node("new", replacement)


def fill_journal(api, node):
    """ConfigMaps use up the capacity, and then a Node, which may use all of the reserve, takes the rest."""
    path, names = "/api/v1/namespaces/default/configmaps", count()
    for size in (16384, 1024):
        code = 201
        while code == 201:
            body = {"metadata": {"name": f"filler-{next(names)}"}, "data": {"text": "x" * size}}
            code, answer = api.send(api.admin, "POST", path, body)
        assert "StorageFull" in str(answer), answer
    stored = 0
    for bit in reversed(range(16)):
        patch = {"metadata": {"annotations": {"filler": "x" * (stored + 2**bit)}}}
        code, answer = api.send(api.admin, "PATCH", f"{NODES}/{node}", patch, "application/merge-patch+json")
        assert code == 200 or "StorageFull" in str(answer), answer
        stored += 2**bit if code == 200 else 0


@pytest.mark.parametrize("control_plane_kind", ["firmware"], indirect=True)
def test_a_full_flash_does_not_keep_an_invitation_valid(own_cluster):
    api = Issuer(own_cluster, "--enable-flash")
    invitation = api.invitation()
    lost, other = api.node("lost", invitation), api.node("other", invitation)
    # Removing a taint later would free space in the journal.
    own_cluster.until(
        "control has no taints", lambda: not api.json("GET", f"{NODES}/control")["spec"].get("taints")
    )
    fill_journal(api, "other")
    printed, _ = remove(api, "lost", "--no-drain")
    assert "flash is full, so all join tokens were revoked" in printed
    for is_rebooted in (False, True):
        for credential in (*lost, invitation):
            assert api.send(credential, "POST", JOIN_PATH, tls_join_body("lost"))[0] == 401
        assert [api.send(credential, "GET", SERVICES)[0] for credential in other] == [200, 200]
        if not is_rebooted:
            own_cluster.processes["control"].stop(signal.SIGKILL)
            api.boot()
    api.json("DELETE", "/api/v1/namespaces/default/configmaps/filler-0")
    api.node("lost", api.invitation())


@pytest.mark.both_control_planes
def test_the_control_planes_own_node_is_refused(api):
    assert "runs in the control plane and cannot be removed" in remove(api, "control", code=1)[1]
    assert not api.json("GET", f"{NODES}/control")["spec"].get("unschedulable")


@pytest.mark.simulator_only("a board issues no ServiceAccount tokens")
def test_the_tokens_of_its_pods_end_with_the_node(api):
    node, _ = api.node("asker")
    api.bound_pod("restored", "asker", {"annotations": {"kube32.io/restore-from": "saved"}})
    path = "/api/v1/namespaces/default/serviceaccounts/default/token"
    token = Credential(api.send(node, "POST", path, token_request("restored"))[1]["status"]["token"])
    assert api.send(token, "GET", f"{PODS}/restored")[0] == 200
    remove(api, "asker")
    assert api.pod("restored") and api.send(token, "GET", f"{PODS}/restored")[0] == 401
