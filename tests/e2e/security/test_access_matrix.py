"""Every kind of credential against every route and verb of the contract.

The scenario node-access/matrix covers the credentials that a client of a board can obtain through the API.
"""

from base64 import b64decode
from contextlib import closing
from dataclasses import dataclass, replace

import pytest
import yaml

from kube32.conformance.access_rules import STATED, is_as_stated, requests, routes
from kube32.model.join_secrets import join_secret
from tests.e2e.support.credentials import Credential, authorization, started, token_request

IN_THE_SCENARIO = (
    *("anonymous", "administrator", "user without a role", "view", "invitation"),
    *("node token", "node certificate", "another node"),
)


@dataclass(frozen=True)
class Client:
    """`roles` are words of RULES; None for an invalid credential. `name` is that of the objects that it requests."""

    credential: Credential
    roles: str | None
    name: str = "tls"

    def accepts(self, route, verb, code):
        return (
            code == 403
            if self.credential.plain and not self.roles
            else is_as_stated(route, verb, self.roles, code)
        )


def give_objects(api, node):
    """Makes everything that is named like the node belong to it."""
    volumes = [
        {"name": "a", "secret": {"secretName": node}},
        {"name": "b", "configMap": {"name": node}},
        {"name": "c", "persistentVolumeClaim": {"claimName": node}},
    ]
    calls = {"securityContext": {"capabilities": {"add": ["SERVICE_CALL"]}}}
    api.json("POST", "/api/v1/namespaces/default/serviceaccounts", {"metadata": {"name": node}})
    api.bound_pod(node, node, {"labels": {"app": node}}, calls, volumes=volumes, serviceAccountName=node)
    api.bound_pod(f"{node}-restored", node, {"annotations": {"kube32.io/restore-from": node}})
    service = {"metadata": {"name": node}, "spec": {"selector": {"app": node}, "ports": [{"port": 80}]}}
    api.json("POST", "/api/v1/namespaces/default/services", service)
    # No node may read these. It learns only that one does not exist, to delete its saved state.
    pod = {"containers": [{"name": "c", "image": "absent"}], "nodeSelector": {"zone": "none"}}
    labels = {"app": "none"}
    replicated = {
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": pod},
    }
    for group, plural, spec in (
        ("apps", "deployments", replicated | {"replicas": 0}),
        ("apps", "daemonsets", replicated),
        ("batch", "jobs", {"suspend": True, "template": {"spec": pod | {"restartPolicy": "Never"}}}),
        ("kube32.io", "devices", {"driver": "chip-temp", "nodeSelector": {"zone": "none"}}),
    ):
        api.json(
            "POST",
            f"/apis/{group}/v1/namespaces/default/{plural}",
            {"metadata": {"name": node}, "spec": spec},
        )


def user(api, name, *options):
    added = api.cluster.cli("user", "add", name, "-o", "-", *options)
    entry = yaml.safe_load(added)["users"][0]["user"]
    if "token" in entry:
        return Credential(entry["token"])
    parts = (b64decode(entry[f"client-{part}-data"]).decode() for part in ("key", "certificate"))
    return api.certificate(name, "".join(parts))


def clients_of(api, is_simulator):
    (token, certificate), plain, removed = api.node("tls"), api.plain_node("plain"), api.node("removed")
    for node in ("tls", "plain"):
        give_objects(api, node)
    former = user(api, "former", "--role", "cluster-admin")
    api.json("DELETE", "/apis/kube32.io/v1/users/former")
    api.json("DELETE", "/apis/kube32.io/v1/nodecredentials/removed")
    found = {
        "anonymous": Client(Credential(), ""),
        "administrator": Client(api.admin, "masters"),
        "user without a role": Client(user(api, "nobody", "--token"), "authenticated"),
        "view": Client(user(api, "viewer", "--role", "view"), "view"),
        "join token": Client(api.permanent_join_token, "join"),
        "invitation": Client(api.invitation(), "join"),
        "node token": Client(token, "node own own-with-tls"),
        "node certificate": Client(certificate, "node own own-with-tls"),
        "another node": Client(token, "node", "plain"),
        "plaintext node": Client(replace(plain, plain=True), "node own", "plain"),
        "plaintext node on the TLS port": Client(plain, "node own", "plain"),
        "administrator on the plaintext port": Client(replace(api.admin, plain=True), None),
        "TLS node on the plaintext port": Client(replace(token, plain=True), None),
        "expired invitation": Client(Credential(join_secret(api.permanent_join_token.token, 1)), None),
        "removed user": Client(former, None),
        "removed node's token": Client(removed[0], None),
        "removed node's certificate": Client(removed[1], None),
    }
    if is_simulator:  # a board has neither RBAC objects nor ServiceAccount tokens
        issued = api.json(
            "POST", "/api/v1/namespaces/default/serviceaccounts/tls/token", token_request("tls")
        )
        found |= {
            "edit": Client(user(api, "editor", "--role", "edit", "--token"), "view edit"),
            "admin": Client(user(api, "owner", "--role", "admin", "--token"), "view edit admin"),
            "pod": Client(Credential(issued["status"]["token"]), "pod"),
        }
    return found


def test_every_route_and_verb_has_a_rule():
    assert {(route, verb) for route, verb, _ in routes("laptop", "default")} == STATED.keys()


@pytest.mark.both_control_planes
def test_every_credential_gets_what_the_rules_state(tmp_path, control_plane_kind):
    is_simulator = control_plane_kind == "simulator"
    profile, wrong = "laptop" if is_simulator else "board-psram", []
    with started(tmp_path, control_plane_kind) as api:
        for label, client in clients_of(api, is_simulator).items():
            if label in IN_THE_SCENARIO and not is_simulator:
                continue
            with closing(api.connect(client.credential)) as connection:
                for route, verb, method, url in requests(profile, "default", client.name):
                    connection.request(method, url, None, authorization(client.credential))
                    response = connection.getresponse()
                    response.read()
                    if not client.accepts(route, verb, response.status):
                        wrong.append(f"{label}: {verb} {route} returned {response.status}")
    assert not wrong, "\n".join(wrong)
