"""Issues this cluster's credentials (tokens, certificates) and finds out who holds one.

They are created at the first start and kept in <data dir>/pki. Tokens of nodes and users are stored only as
SHA-256. A new certificate for a node or user makes the previous one invalid.
"""

import asyncio
import hmac
import re
import secrets
import socket
import ssl
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import orjson
from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from kube32.api.http import UserInfo
from kube32.api.identity import pki
from kube32.api.identity.accounts import Accounts
from kube32.api.identity.digests import ADVICE, digest_of, read_object
from kube32.api.identity.users import Users
from kube32.api.nodes.names import node_server_name
from kube32.api.rbac.authorizer import node_of
from kube32.console.errors import UserError
from kube32.contract import JOIN, NAMES, Limits
from kube32.model.join_secrets import NO_END, expiry_of, joins

TOKENS_FILE = "tokens.json"
NODES_FILE = "nodes.json"
REVOKED_FILE = "revoked-invitations.json"
CLIENT_FILE = "apiserver-kubelet-client.pem"
_ALWAYS = (
    "localhost",
    "127.0.0.1",
    "::1",
    NAMES.api_server_name,
    "kubernetes.default",
    "kubernetes.default.svc",
)


@dataclass(frozen=True, slots=True)
class NodeCredentials:
    """Everything that a kubelet needs to connect and to serve. Keys and certificates are in PEM."""

    name: str
    cert_pem: str
    key_pem: str
    serving_cert_pem: str
    serving_key_pem: str
    ca_pem: str
    token: str


@dataclass(frozen=True, slots=True)
class NodeRecord:
    """What is stored about a node: its token's digest and its certificate's serial number, both in hex."""

    token_sha256: str
    serial: str
    # Of a node without TLS: by what the API server proves itself to it. Such a node has no certificate.
    proof: str = ""
    # And what signs firmware for it. Whoever listens on the network learns its token and the proof, but not this.
    key: str = ""
    # The expiry time of the invitation that it joined with; NO_END if it used none that expires.
    invitation: int = NO_END


@dataclass(frozen=True, slots=True)
class IssuedNode:
    """The response to a join request: certificates in PEM and the node's token."""

    certificate: str
    serving_certificate: str
    token: str


class TooManyNodes(Exception):
    """The cluster already has `join_nodes` nodes."""


class Credentials:
    """Issues and checks tokens and certificates. It holds the keys that sign them."""

    def __init__(self, directory: Path, limits: Limits, authority: pki.Authority) -> None:
        """Raises UserError or OSError if a file in `directory` is damaged or not writable."""
        self._directory = directory
        self._limits = limits
        self._authority = authority
        self._users: dict[bytes, UserInfo] = {}
        self._nodes: dict[str, NodeRecord] = {}
        self._local: dict[str, NodeRecord] = {}
        # Expiry time of an invitation -> the removed node that joined with it.
        self._revoked: dict[str, Any] = {}
        self.users = Users(directory, authority, limits)
        self.accounts = Accounts.open(directory, limits)
        self.joining = asyncio.Lock()
        self.ca_pem = authority.cert_pem
        self.admin_token = self.join_token = self.controller_token = ""
        self.on_join_token_rotated: Callable[[], object] = lambda: None

    @classmethod
    def create(cls, data_dir: Path, limits: Limits, *, advertise: list[str]) -> "Credentials":
        """Opens <data_dir>/pki and creates what is missing.

        `advertise` are additional names of this server. Raises UserError if a file is damaged, OSError if the
        directory is not writable.
        """
        directory = data_dir / "pki"
        pki.private_directory(directory)
        credentials = cls(directory, limits, pki.Authority.open(directory, limits))
        host = socket.gethostname()
        names = [*_ALWAYS, *([host] if host.isascii() else []), *advertise]
        credentials._authority.server_pair(directory, names)
        credentials._authority.client_pair(directory / CLIENT_FILE, NAMES.user_apiserver)
        credentials._load_tokens()
        credentials._load_nodes()
        credentials._revoked = read_object(directory / REVOKED_FILE) or {}
        return credentials

    def by_token(self, token: str) -> UserInfo | None:
        """Returns the user of an opaque token, or None if it is unknown."""
        digest = digest_of(token)
        found = self._users.get(digest) or self.users.by_token(digest)
        if found is None and joins(token, self.join_token) and str(expiry_of(token)) not in self._revoked:
            return self._users.get(digest_of(self.join_token))
        return found

    def by_certificate(self, certificate: dict[str, Any]) -> UserInfo | None:
        """Returns the user of a certificate that TLS has verified, or None if it has been replaced or revoked."""
        attributes = [pair for rdn in certificate.get("subject", ()) for pair in rdn]
        names = [value for key, value in attributes if key == "commonName"]
        groups = tuple(value for key, value in attributes if key == "organizationName")
        if len(names) != 1:
            return None
        user = UserInfo(names[0], (*groups, NAMES.group_authenticated))
        serial = str(certificate.get("serialNumber", "")).lower().lstrip("0")
        node = node_of(user)
        if node is None:
            counts = self.users.accepts(user.name, serial)
        else:
            record = self._local.get(node) or self._nodes.get(node)
            counts = record is not None and bool(serial) and record.serial == serial
        return user if counts else None

    # --- nodes ---

    def is_local(self, node: str) -> bool:
        """Whether this node runs inside the control plane."""
        return node in self._local

    def has_joined(self, node: str) -> bool:
        """Whether a node of this name has joined."""
        return node in self._nodes

    def issue_node(
        self,
        name: str,
        request_pem: str,
        serving_request_pem: str,
        addresses: list[str],
        token: str = "",
        invitation: int = NO_END,
    ) -> IssuedNode:
        """Signs the certificate requests of a node and makes its older credentials invalid.

        An older token stays valid if it is passed as `token`. Raises RequestRefused, TooManyNodes or OSError,
        and changes nothing then. Writes a file, so call it outside the event loop.
        """
        certificate = self._authority.sign_client(request_pem, name)
        serving = self._authority.sign_serving(serving_request_pem, name, addresses)
        token = token or self._new_token()
        self._keep_node(
            name, token, NodeRecord(digest_of(token).hex(), _serial(certificate), invitation=invitation)
        )
        return IssuedNode(_pem(certificate), _pem(serving), token)

    def add_plain_node(self, name: str) -> str:
        """Returns a new token and key for a node without TLS, TOKEN.KEY, and makes its older credentials invalid.

        Raises TooManyNodes or OSError, and changes nothing then. Writes a file, so call it outside the event loop.
        """
        token, key = self._new_token(), self._new_token()
        proof = hmac.digest(token.encode(), JOIN["proof"].encode(), "sha256").hex()
        self._keep_node(name, token, NodeRecord(digest_of(token).hex(), "", proof, key))
        return f"{token}.{key}"

    def plain_node(self, token: str) -> str | None:
        """Returns the name of the node without TLS that has this token, None if it is nobody's or another's."""
        user = self._users.get(digest_of(token))
        node = None if user is None else node_of(user)
        return node if node is not None and self.proof_of(node) else None

    def proof_of(self, node: str) -> str:
        """Returns by what the API server proves itself to a node without TLS, "" for all others."""
        record = self._nodes.get(node)
        return "" if record is None or node in self._local else record.proof

    def signature(self, node: str, challenge: str, sha256: str) -> str:
        """Proves an image to a node without TLS, which has given the challenge. "" if the node has no key."""
        record = self._nodes.get(node)
        if record is None or not record.key:
            return ""
        return hmac.digest(record.key.encode(), f"{challenge}\n{sha256}".encode(), "sha256").hex()

    def _keep_node(self, name: str, token: str, record: NodeRecord) -> None:
        old = self._nodes.get(name)
        if old is None and len(self._nodes) >= self._limits.join_nodes:
            raise TooManyNodes
        self._write_nodes({**self._nodes, name: record})
        if old is not None:
            self._users.pop(bytes.fromhex(old.token_sha256), None)
        self._nodes[name] = record
        self._users[digest_of(token)] = _node_user(name)

    def forget_nodes(self, names: list[str]) -> None:
        """Revokes the credentials of nodes. Writes a file, so call it outside the event loop."""
        left = {name: record for name, record in self._nodes.items() if name not in names}
        self._write_nodes(left)
        for name in names:
            record = self._nodes.pop(name, None)
            if record is not None:
                self._users.pop(bytes.fromhex(record.token_sha256), None)

    def invitation_of(self, node: str) -> int:
        """Returns the expiry time of the invitation that a node joined with, or NO_END."""
        record = self._nodes.get(node)
        return NO_END if record is None else record.invitation

    def revoke_node(self, node: str) -> None:
        """Revokes a node's credentials and the token it joined with. Raises OSError; call it outside the event loop."""
        # The invitation goes first, because the node's record names it.
        if invitation := self.invitation_of(node):
            revoked = {ends: name for ends, name in self._revoked.items() if int(ends) >= time.time()}
            revoked[str(invitation)] = node
            pki.write_private(self._directory / REVOKED_FILE, orjson.dumps(revoked))
            self._revoked = revoked
        elif not self.proof_of(node):
            self._rotate_join_token()  # a token without expiry has no identity of its own
        self.forget_nodes([node])

    def _rotate_join_token(self) -> None:
        """Revokes the join token and all invitations, which are derived from it."""
        path, old, new = self._directory / TOKENS_FILE, self.join_token, self._new_token()
        tokens = {"admin": self.admin_token, "join": new, "controllers": self.controller_token}
        pki.write_private(path, orjson.dumps(tokens, option=orjson.OPT_INDENT_2))
        # In this order, because the event loop authenticates requests meanwhile.
        self._users[digest_of(new)] = self._users[digest_of(old)]
        self.join_token = new
        del self._users[digest_of(old)]
        self.on_join_token_rotated()

    def joined_nodes(self) -> list[str]:
        """Returns the names of all nodes that have joined."""
        return list(self._nodes)

    def local_nodes(self) -> list[str]:
        """Returns the names of the nodes inside the control plane, the first one first."""
        return list(self._local)

    def export(self) -> dict[str, Any]:
        """Returns everything that a backup needs, including private keys. Hold `joining` meanwhile."""
        return {
            "ca": self._authority.private_pem,
            "serviceAccountKey": self.accounts.private_pem,
            "tokens": {
                "admin": self.admin_token,
                "join": self.join_token,
                "controllers": self.controller_token,
            },
            "nodes": _rows(self._nodes),
            "revokedInvitations": self._revoked,
            **self.users.export(),
        }

    def local_node_credentials(self, name: str) -> NodeCredentials:
        """Issues credentials for the node inside the control plane. They are valid until this process ends."""
        user = f"{NAMES.user_node_prefix}{name}"
        client = self._authority.make(user, (NAMES.group_nodes,))
        names = [node_server_name(name)]
        serving = self._authority.make(user, (NAMES.group_nodes,), names=names, server=True)
        token = self._new_token()
        self._local[name] = NodeRecord(digest_of(token).hex(), _serial(client.cert))
        self._users[digest_of(token)] = _node_user(name)
        return NodeCredentials(
            name, client.cert_pem, client.key_pem, serving.cert_pem, serving.key_pem, self.ca_pem, token
        )

    # --- TLS ---

    def server_ssl_context(self) -> ssl.SSLContext:
        """The TLS settings of the API server. Clients may present a certificate from this cluster's CA."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.minimum_version = ssl.TLSVersion.TLSv1_2
        context.load_cert_chain(self._directory / pki.SERVER_FILE)
        context.load_verify_locations(cadata=self.ca_pem)
        context.verify_mode = ssl.CERT_OPTIONAL
        context.set_alpn_protocols(["http/1.1"])
        return context

    def kubelet_client_ssl_context(self) -> ssl.SSLContext:
        """The TLS settings for connections from the API server to kubelets."""
        return pki.client_context(self.ca_pem, self._directory / CLIENT_FILE)

    # --- files ---

    def _new_token(self) -> str:
        return secrets.token_urlsafe(self._limits.join_token_bytes)

    def _load_tokens(self) -> None:
        path = self._directory / TOKENS_FILE
        tokens = read_object(path)
        if tokens is None:
            tokens = {name: self._new_token() for name in ("admin", "join", "controllers")}
            pki.write_private(path, orjson.dumps(tokens, option=orjson.OPT_INDENT_2))
        for name in ("admin", "join", "controllers"):
            token = tokens.get(name)
            if not isinstance(token, str) or not re.fullmatch(r"[\x21-\x7e]{16,}", token):
                raise UserError(f"damaged (it has no valid token {name!r}); {ADVICE}", file=path)
        self.admin_token, self.join_token, self.controller_token = (
            tokens[name] for name in ("admin", "join", "controllers")
        )
        everyone = NAMES.group_authenticated
        for token, user, groups in (
            (self.admin_token, NAMES.user_admin, (NAMES.group_masters, everyone)),
            (self.join_token, NAMES.user_join, (everyone,)),
            (self.controller_token, NAMES.user_controllers, (NAMES.group_controllers, everyone)),
        ):
            self._users[digest_of(token)] = UserInfo(user, groups)

    def _load_nodes(self) -> None:
        path = self._directory / NODES_FILE
        for name, row in (read_object(path) or {}).items():
            try:
                record = NodeRecord(
                    row["token"],
                    row["serial"],
                    row.get("proof", ""),
                    row.get("key", ""),
                    int(row.get("invitation", NO_END)),
                )
                digest = bytes.fromhex(record.token_sha256)
            except (TypeError, KeyError, ValueError) as error:
                raise UserError(
                    f"damaged (the entry of node {name!r} is invalid); {ADVICE}", file=path
                ) from error
            self._nodes[name] = record
            self._users[digest] = _node_user(name)

    def _write_nodes(self, nodes: dict[str, NodeRecord]) -> None:
        pki.write_private(
            self._directory / NODES_FILE, orjson.dumps(_rows(nodes), option=orjson.OPT_INDENT_2)
        )


def _rows(nodes: dict[str, NodeRecord]) -> dict[str, dict[str, str]]:
    return {
        name: {
            "token": r.token_sha256,
            "serial": r.serial,
            **({"proof": r.proof} if r.proof else {}),
            **({"key": r.key} if r.key else {}),
            **({"invitation": str(r.invitation)} if r.invitation else {}),
        }
        for name, r in nodes.items()
    }


def _serial(certificate: x509.Certificate) -> str:
    return f"{certificate.serial_number:x}"


def _node_user(name: str) -> UserInfo:
    return UserInfo(f"{NAMES.user_node_prefix}{name}", (NAMES.group_nodes, NAMES.group_authenticated))


def _pem(certificate: x509.Certificate) -> str:
    return certificate.public_bytes(Encoding.PEM).decode()
