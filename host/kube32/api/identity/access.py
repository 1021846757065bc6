"""Authenticates requests, authorizes them, and checks that a write does not grant rights that its user lacks.

Requests without credentials come from system:anonymous, as in Kubernetes.
"""

import time
from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from kube32.api.http import Request, UserInfo
from kube32.api.identity import impersonation, jwt
from kube32.api.identity.account_secrets import AccountSecrets
from kube32.api.identity.accounts import NODE_NAME
from kube32.api.identity.credentials import Credentials
from kube32.api.identity.open_requests import OpenRequests
from kube32.api.nodes.liveness import NodeLiveness
from kube32.api.rbac import authorizer, escalation, kairon_agents
from kube32.api.rbac.index import Decision
from kube32.api.rbac.policy import Rbac
from kube32.api.rbac.rules import Attributes
from kube32.api.routes import RequestInfo
from kube32.api.status import ApiFailure, unauthorized
from kube32.contract import NAMES, Limits, resource_of, text
from kube32.contract.mqtt import WORDS as MQTT
from kube32.model.objects import name_of
from kube32.store import Store

ANONYMOUS = UserInfo(NAMES.user_anonymous, (NAMES.group_unauthenticated,))


def _is_broker_secret(info: RequestInfo, obj: dict[str, Any] | None) -> bool:
    is_there = info.resource is resource_of("Secret") and info.namespace == MQTT["secret_namespace"]
    return is_there and name_of(obj or {}) == MQTT["secret_name"]


class Access:
    """Authentication by the cluster's credentials, and authorization by RBAC roles and the Node authorizer."""

    def __init__(
        self,
        credentials: Credentials,
        store: Store,
        limits: Limits,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._credentials = credentials
        self._store = store
        self._limits = limits
        self._liveness = NodeLiveness(store, limits, clock)
        self.rbac = Rbac(store, limits)
        self.open_requests = OpenRequests()
        if limits.profile in resource_of("ServiceAccount").subresources["token"].profiles:
            AccountSecrets(store, credentials.accounts, credentials.ca_pem, limits)

    # --- authentication ---

    def authenticate(self, request: Request) -> UserInfo:
        """Returns the user of a request.

        This is the user of the client certificate or bearer token, the user that they impersonate, or
        system:anonymous. Raises ApiFailure 401 for invalid or revoked credentials, 400 or 403 if impersonation
        is malformed or not allowed.
        """
        headers = request.headers
        if request.peer_certificate:
            found = self._credentials.by_certificate(request.peer_certificate)
            if found is None:
                raise unauthorized()
            user = found
        elif (header := headers.get("Authorization")) is not None:
            scheme, _, token = header.partition(" ")
            found = self._token_user(token.strip()) if scheme.lower() == "bearer" else None
            if found is None:
                raise unauthorized()
            user = found
        else:
            user = ANONYMOUS
        if impersonation.asked_for(headers):
            return impersonation.apply(request, user, self.decide, self._limits)
        return user

    def _token_user(self, token: str) -> UserInfo | None:
        user = self._credentials.by_token(token)
        if user is None and jwt.looks_like(token):
            try:
                user, _ = self.review_token(token, [NAMES.token_issuer])
            except jwt.BadToken:
                return None
        return user

    def review_token(self, token: str, audiences: Sequence[str]) -> tuple[UserInfo, list[str]]:
        """Returns the owner of a token, and those of `audiences` that it is valid for. Raises jwt.BadToken."""
        user = self._credentials.by_token(token)
        if user is not None:
            if common := [a for a in audiences if a == NAMES.token_issuer]:
                return user, common
            raise jwt.BadToken("the token is only valid for the API server")
        if len(token) > self._limits.token_bytes:
            raise jwt.BadToken("this cluster did not issue it")
        user, common = self._credentials.accounts.user(token, audiences, self._store)
        for node in user.extra.get(NODE_NAME, ()):
            if self._is_removed(node):  # it has the tokens of its pods, which outlast it for a while
                raise jwt.BadToken(f"node {node} has been removed")
        return user, common

    def _is_removed(self, node: str) -> bool:
        known = self._credentials.has_joined(node) or self._credentials.is_local(node)
        return not known and self._store.get(resource_of("Node").object_key("", node)) is None

    def authorize(self, user: UserInfo, info: RequestInfo, request: Request) -> None:
        """Raises ApiFailure 403 if `user` may not make the request."""
        # On every listener, because others can read a plaintext node's credential on the network.
        if info.subresource == "token" and self._credentials.proof_of(authorizer.node_of(user) or ""):
            raise ApiFailure(403, text.answers.plain_token())
        authorizer.authorize(user, info, request, self._store, self.rbac)

    def authorize_create(self, user: UserInfo, info: RequestInfo) -> None:
        """Raises ApiFailure 403 if `user` may not create the object.

        Server-side apply and updates can create an object that does not exist. That requires the verb `create`
        too.
        """
        self.authorize(user, replace(info, verb="create"), Request("POST", "/"))

    def decide(self, user: UserInfo, wanted: Attributes, info: RequestInfo | None = None) -> Decision:
        """Decides whether `user` may do something, and gives the reason. The action need not be a request.

        The Node authorizer needs `info`. Without it, only roles decide about nodes.
        """
        groups = user.groups
        if NAMES.group_masters in groups or NAMES.group_controllers in groups:
            return Decision(True)
        if info is not None:
            request = Request("GET", "/")
            return authorizer.decide(user, wanted, info, request, self._store, self.rbac)
        return self.rbac.decide(user, wanted)

    def admit(
        self, user: UserInfo, info: RequestInfo, old: dict[str, Any] | None, new: dict[str, Any] | None
    ) -> None:
        """Raises ApiFailure 403 if `user` must not write this object, or would grant rights that it does not have.

        See authorizer.admit and rbac.escalation.
        """
        groups = user.groups
        if NAMES.group_masters in groups or NAMES.group_controllers in groups:
            return
        authorizer.admit(user, info, old, new)
        kairon_agents.admit(user, info, old, new, self._store)
        if _is_broker_secret(info, new or old) and not self.decide(user, Attributes("*", "*", "*")).allowed:
            # The control plane connects to any address that it names.
            raise authorizer.refusal(user, authorizer.attributes(info), text.mqtt.admin_only())
        if escalation.concerns(info):
            escalation.admit(self.rbac, user, info, old, new)
        elif authorizer.node_of(user) is None:
            # A node writes no Checkpoints but those for evictions of its own pods.
            escalation.admit_checkpoint(self.rbac, user, info, old, new)

    def is_alive(self, node: str) -> bool:
        """Whether a node name is in use: by the control plane's own node, or by a node that renews its Lease."""
        if self._credentials.is_local(node):
            return True
        return self._liveness.alive(node, known=self._credentials.has_joined(node))

    def is_lost(self, node: str) -> bool:
        """Whether a node has not renewed its Lease for so long that its pods may be started elsewhere."""
        return self._liveness.is_lost(node)

    def hold(self, node: str) -> None:
        """Treats a node name as in use for now, until the node has had time to renew its first Lease."""
        self._liveness.saw(node)
