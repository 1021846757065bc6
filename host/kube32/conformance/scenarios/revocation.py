"""What the removal of a node revokes besides its own credentials."""

from itertools import product

from kube32.conformance import credentials, stand_ins
from kube32.conformance.credentials import Credential, join_body, session_as, status_as
from kube32.conformance.scenario import scenario
from kube32.conformance.session import Session
from kube32.contract import JOIN_PATH, NAMES, NODE_CREDENTIALS_PATH


@scenario(disruptive=True, rotates_join_token=True)
async def join_token_rotation(s: Session) -> None:
    """Removing a node that had no expiring invitation revokes all invitations. Other nodes stay."""
    name, invitation = s.namespace, await credentials.invite(s, nodes=2)
    path = NODE_CREDENTIALS_PATH.format(node=name)
    s.undo_with("DELETE", path)
    lost = Credential((await s.call("POST", JOIN_PATH, join_body(name)))["status"]["token"])
    await s.compare("dry run", 200, "DELETE", f"{path}?dryRun=All")
    kept = await credentials.join_node(s, f"{name}-kept", invitation)
    revoked = await s.compare("revoke", 200, "DELETE", path)
    s.expect("status.joinToken", revoked["status"]["joinToken"], "Rotated")
    for credential, node in product((invitation, lost), (name, f"{name}-alias")):
        found = await status_as(s, credential, "POST", JOIN_PATH, join_body(node))
        s.expect("HTTP status of a join with a revoked token", found, 401)
    found_kept = [await status_as(s, one, "GET", "/api") for one in kept]
    s.expect("HTTP status with another node's credentials", found_kept, [200, 200])
    await credentials.join_node(s, f"{name}-new", await credentials.invite(s))


@scenario("ServiceAccount/token", disruptive=True)
async def tokens_of_pods(s: Session) -> None:
    """They end with their node's credentials, although the Pod still exists."""
    name, path = s.namespace, s.path("Pod", "own")
    token, _ = await credentials.join_node(s, name, await credentials.invite(s))
    s.undo_with("DELETE", f"{path}?gracePeriodSeconds=0")
    await s.until("the account", lambda: s.items("ServiceAccount"))
    await stand_ins.create_pod(s, "own", {"annotations": {NAMES.ann_restore_from: "saved"}}, nodeName=name)
    request = {"spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "own"}}}
    async with session_as(s, token) as node:
        issued = await node.call("POST", s.path("ServiceAccount", "default", "token"), request)
    pod = Credential(issued["status"]["token"])
    s.expect("HTTP status with the pod's token", await status_as(s, pod, "GET", "/api"), 200)
    await s.call("DELETE", NODE_CREDENTIALS_PATH.format(node=name))
    await s.get("Pod", "own")
    s.expect("HTTP status after the revocation", await status_as(s, pod, "GET", "/api"), 401)
