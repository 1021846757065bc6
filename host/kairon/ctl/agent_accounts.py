"""Gives each node agent a ServiceAccount of its own, whose writes the API server limits to the agent's node."""

import asyncio
import sys

from kairon.ctl.cluster import Cluster
from kairon.ctl.errors import CtlError
from kairon.kinds import upgrade
from kairon.kinds.tables import NAMES, read
from kube32.client.api import ApiError
from kube32.client.kinds import custom
from kube32.client.objects import Obj, name_of, namespace_of, uid_of
from kube32.client.releases import control_plane_version, is_before

MANAGER = "kaironctl"
_ISSUED_S = 30
_RBAC = "rbac.authorization.k8s.io"
_POLICY_KINDS = {
    kind: custom("admissionregistration.k8s.io", "v1", kind, plural, namespaced=False)
    for kind, plural in (
        ("ValidatingAdmissionPolicy", "validatingadmissionpolicies"),
        ("ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings"),
    )
}


async def _apply(cluster: Cluster, objects: list[Obj]) -> None:
    for obj in objects:
        kind = _POLICY_KINDS.get(obj["kind"]) or str(obj["kind"])
        await cluster.client.apply(kind, obj, namespace_of(obj), manager=MANAGER)


def _warn_unrestricted(server: str) -> None:
    print(
        f"warning: every agent can modify all Machines, Nodes and PVCs until you update the API server to {server}, "
        "and run kaironctl install again",
        file=sys.stderr,
    )


async def install_rules(cluster: Cluster) -> bool:
    """Installs the agents' roles. Returns whether an admission policy was installed too, as on Kubernetes."""
    has_policy = False
    if version := await control_plane_version(cluster.client):
        if is_before(version, "0.10"):  # for control planes of 0.9.0
            _warn_unrestricted("Kube32 0.10")
    else:
        try:
            await _apply(cluster, read("agent_policy.yaml"))
            has_policy = True
        except ApiError as error:
            if not error.is_not_found:
                raise
            _warn_unrestricted("Kubernetes 1.30 or later")
    await _apply(cluster, read("agent_rbac.yaml"))
    return has_policy


async def revoke_shared_tokens(cluster: Cluster) -> None:
    """Revokes the agents' tokens for the shared account, because Kubernetes cannot tell whose node they are for."""
    for secret in (await cluster.client.list("Secret", NAMES.system_namespace)).items:
        if upgrade.is_shared_agent_token(secret):
            await _delete(cluster, secret)
            node = name_of(secret).removeprefix(NAMES.lease_node_prefix)
            print(
                f"revoked the credential of node {node}, which was valid for all nodes. Its guests keep running. "
                f"Run kaironctl certificate {node}, copy the files to that host, and restart its kairon-node",
                file=sys.stderr,
            )


async def _delete(cluster: Cluster, secret: Obj) -> None:
    await cluster.client.delete("Secret", name_of(secret), NAMES.system_namespace, uid=uid_of(secret))


def _account_objects(name: str) -> list[Obj]:
    """Returns a ServiceAccount and its bindings to the agents' roles."""
    meta = {"name": name, "namespace": NAMES.system_namespace}
    objects: list[Obj] = [{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": meta}]
    for role in read("agent_rbac.yaml"):
        binding = {
            "apiVersion": f"{_RBAC}/v1",
            "kind": f"{role['kind']}Binding",
            "metadata": role["metadata"] | {"name": name},
            "roleRef": {"apiGroup": _RBAC, "kind": role["kind"], "name": name_of(role)},
            "subjects": [{"kind": "ServiceAccount", **meta}],
        }
        objects.append(binding)
    return objects


async def issue(cluster: Cluster, node: str) -> Obj:
    """Returns the data of the Secret with the node's token and the cluster's CA. Deleting it revokes the token."""
    name, space = f"{NAMES.lease_node_prefix}{node}", NAMES.system_namespace
    await _apply(cluster, _account_objects(name))
    secret = await cluster.client.find("Secret", name, space)
    if secret is not None and upgrade.is_shared_agent_token(secret):
        await _delete(cluster, secret)
        secret = None
    if secret is None:
        body = {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": name, "annotations": {"kubernetes.io/service-account.name": name}},
            "type": "kubernetes.io/service-account-token",
        }
        await cluster.client.create("Secret", body, space)
    try:
        async with asyncio.timeout(_ISSUED_S):
            while True:
                data: Obj = (await cluster.client.get("Secret", name, space)).get("data") or {}
                if data.get("token") and data.get("ca.crt"):
                    return data
                await asyncio.sleep(0.1)
    except TimeoutError:
        raise CtlError(
            f"the cluster did not issue a token for Secret {name} in namespace {space}: "
            "check that the token controller of kube-controller-manager is running"
        ) from None
