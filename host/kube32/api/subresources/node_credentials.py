"""Handles DELETE /apis/kube32.io/v1/nodecredentials/<node>, which undoes a join."""

import asyncio

from kube32.api.call import dry_run_of
from kube32.api.cluster import Cluster
from kube32.api.http import Request, Response
from kube32.api.routes import RequestInfo
from kube32.api.status import ApiFailure, dump, internal
from kube32.contract import NAMES, text


async def handle(cluster: Cluster, request: Request, info: RequestInfo) -> Response:
    """Revokes a node's certificate and token, and ends its open requests.

    status.joinToken is "Revoked" if it joined with an invitation that expires, "None" for a plaintext node, and
    otherwise "Rotated". Raises ApiFailure 404, 409 for the control plane's own node, 422 or 500.
    """
    credentials, node = cluster.credentials, info.name
    dry_run = dry_run_of(request.query.get("dryRun", ()))
    if credentials.is_local(node):
        raise ApiFailure(409, text.identity.node_is_local(name=node))
    # A client that disconnects must not leave the node revoked with its watches open.
    join_token = await asyncio.shield(_revoke(cluster, node, dry_run))
    answer = {"kind": "NodeCredential", "apiVersion": "kube32.io/v1", "metadata": {"name": node}}
    return Response(200, dump({**answer, "status": {"joinToken": join_token}}))


async def _revoke(cluster: Cluster, node: str, dry_run: bool) -> str:
    credentials = cluster.credentials
    async with credentials.joining:
        if not credentials.has_joined(node):
            details = {"name": node, "group": "kube32.io", "kind": "nodecredentials"}
            raise ApiFailure(404, text.identity.node_unknown(name=node), details=details)
        is_invited, is_plain = credentials.invitation_of(node), credentials.proof_of(node)
        if not dry_run:
            try:
                await asyncio.to_thread(credentials.revoke_node, node)
            except OSError as error:
                raise internal(text.answers.join_failed(cause=error.strerror or str(error))) from error
            cluster.access.open_requests.cancel(NAMES.user_node_prefix + node)
    return "Revoked" if is_invited else "None" if is_plain else "Rotated"
