"""Joins, invitations and users on the firmware's control plane."""

import http.client
import signal
import time
from contextlib import closing

from kube32.model.join_secrets import join_secret
from tests.e2e.support.devkit import CONFIG_MAPS
from tests.e2e.support.joins import join, join_token

USERS = "/apis/kube32.io/v1/users"


def add_user(devkit, name, code=201, **spec):
    user = {"apiVersion": "kube32.io/v1", "kind": "User", "metadata": {"name": name}, "spec": spec}
    return devkit.world.json("POST", USERS, user, code)


def test_workers_of_every_kind_join_and_are_reached_after_a_power_cut(devkit):
    invitation = (
        "--join",
        f"https://127.0.0.1:{devkit.port}",
        "--token",
        devkit.join("any", invite=True)[1]["status"]["token"],
    )
    devkit.start("laptop", "--worker", *invitation)
    devkit.board("secure", *invitation)
    devkit.plain_board("plain")
    devkit.until("the Nodes are durable", lambda: devkit.journal.read_bytes().count(b"/registry/nodes/plain"))
    kubeconfig = devkit.kubeconfig.read_text()
    devkit.processes["control"].stop(signal.SIGKILL)
    devkit.boot()
    assert devkit.kubeconfig.read_text() == kubeconfig
    leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"
    devkit.until("all renew their Leases", lambda: len(devkit.world.json("GET", leases)["items"]) == 4)
    for node in ("control", "laptop", "secure", "plain"):
        assert devkit.http("GET", f"/api/v1/nodes/{node}/proxy/healthz")[0] == 200, node
    assert (
        devkit.kubectl("get", "nodes", "-o", "name", "-l", "node-role.kubernetes.io/control-plane")
        == "node/control\n"
    )


def test_an_invitation_expires_and_cannot_be_extended(devkit):
    now = int(time.time())
    expired = join_secret(join_token(devkit), now - 1)
    for refused in (expired, expired.replace(str(now - 1), str(now + 3600)), "join-0-", " "):
        assert join(devkit, "a", refused)[0] == 401
    assert join(devkit, "a", join_secret(join_token(devkit), now + 3600))[0] == 201
    assert join(devkit, "b", join_secret(join_token(devkit), 0))[0] == 201


def test_a_user_has_the_rights_of_its_groups(devkit):
    token = add_user(devkit, "reader", groups=["kube32:view"])["status"]["token"]
    assert devkit.http("GET", CONFIG_MAPS, token=token)[0] == 200
    assert [devkit.http("POST", path, b"{}", token=token)[0] for path in (CONFIG_MAPS, USERS)] == [403, 403]
    assert token.encode() not in devkit.journal.read_bytes()
    add_user(devkit, "a/b", 422)
    add_user(devkit, "node", 422, groups=["system:nodes"])
    (listed,) = devkit.world.json("GET", USERS)["items"]
    assert (listed["spec"], listed["status"]) == ({"groups": ["kube32:view"]}, {"credential": "token"})


def test_the_plaintext_listener_serves_only_plaintext_nodes(devkit):
    def status(token):
        with closing(http.client.HTTPConnection("127.0.0.1", devkit.plain_port)) as connection:
            connection.request("GET", "/version", headers={"Authorization": f"Bearer {token}"})
            return connection.getresponse().status

    old, new = (devkit.join("tiny", plain=True)[1]["status"]["token"].split(".")[0] for _ in range(2))
    assert status(new) == 200
    for token in (old, "", devkit.access[2], join_token(devkit), join(devkit, "a")[1]["status"]["token"]):
        assert status(token) == 403
