"""Converts credentials between a backup's credentials.json and the files of the two control planes."""

import re
import secrets
from datetime import UTC, datetime
from typing import Any

import orjson
from cryptography import x509
from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
)

from kube32.backup.model import SIMULATOR_LIMITS, BackupError, typed
from kube32.formats.times import unix_seconds
from kube32.model.objects import Obj

CA_FILE = "pki/ca.pem"
_NAME = r"[A-Za-z0-9][A-Za-z0-9._@-]{0,252}"
_TOKEN = r"[!-~]{16,256}"
_HEX = r"[0-9a-f]{0,64}"
_DIGEST = r"([0-9a-f]{64})?"
_TIME = r"\d{1,11}"


def normalized(given: Obj) -> Obj:
    """Checks what a control plane or a backup file states, and returns it in the file's form. Raises BackupError."""
    authority(typed(given.get("ca"), str, "the CA"))
    if account_key := given.get("serviceAccountKey"):
        _key(typed(account_key, str, "the ServiceAccount key"), "the ServiceAccount key")
    tokens = typed(given.get("tokens"), dict, "tokens")
    names = ("admin", "join", *(["controllers"] if "controllers" in tokens else []))
    return {
        "ca": given["ca"],
        "serviceAccountKey": account_key or "",
        "tokens": {name: _text(tokens.get(name), _TOKEN, f"the {name} token") for name in names},
        "nodes": {name: _node(name, row) for name, row in _rows(given, "nodes").items()},
        "users": {name: _user(name, row) for name, row in _rows(given, "users").items()},
        "removed": [
            _text(n, _NAME, "a removed user") for n in typed(given.get("removed", []), list, "removed")
        ],
        # A board does not remember removed users: it accepts only those that it lists.
        "listedOnly": bool(given.get("listedOnly", True)),
        "revokedInvitations": {
            _text(expiry, _TIME, "an invitation"): _text(
                node.get("node") if isinstance(node, dict) else node, _NAME, "an invitation's node"
            )
            for expiry, node in _rows(given, "revokedInvitations").items()
        },
    }


def _rows(given: Obj, field: str) -> Obj:
    rows: Obj = typed(given.get(field) or {}, dict, field)
    for name in rows:
        _text(name, _NAME, f"a name in {field}")
    return rows


def _text(value: Any, pattern: str, what: str) -> str:
    if not re.fullmatch(pattern, typed(value, str, what)):
        raise BackupError(f"{what} is invalid")
    return str(value)


def _proofs(row: Obj, what: str) -> Obj:
    return {
        "token": _text(row.get("token", ""), _DIGEST, f"the token of {what}"),
        "serial": _text(row.get("serial", ""), _HEX, f"the serial number of {what}").lstrip("0"),
    }


def _node(name: str, row: Any) -> Obj:
    what = f"node {name}"
    row = typed(row, dict, what)
    return {
        **_proofs(row, what),
        "proof": _text(row.get("proof", ""), _DIGEST, f"the proof field of {what}"),
        "key": _text(row.get("key", ""), f"({_TOKEN})?", f"the key of {what}"),
        "invitation": int(_text(str(row.get("invitation", 0)), _TIME, f"the invitation of {what}")),
    }


def _user(name: str, row: Any) -> Obj:
    what = f"user {name}"
    row = typed(row, dict, what)
    created = row.get("created")
    seconds = created if isinstance(created, int) else int(unix_seconds(created) or 0)
    groups = typed(row.get("groups") or [], list, f"the group list of {what}")
    return {
        **_proofs(row, what),
        "groups": [typed(group, str, f"a group of {what}") for group in groups],
        "created": int(_text(str(seconds), _TIME, f"the creation time of {what}")),
    }


def _key(pem: str, what: str) -> ec.EllipticCurvePrivateKey:
    try:
        key = load_pem_private_key(pem.encode(), None)
    except ValueError, TypeError, UnsupportedAlgorithm:
        raise BackupError(f"{what} is invalid") from None
    if not isinstance(key, ec.EllipticCurvePrivateKey) or not isinstance(key.curve, ec.SECP256R1):
        raise BackupError(f"{what} is not ECDSA P-256")
    return key


def authority(pem: str) -> tuple[ec.EllipticCurvePrivateKey, x509.Certificate]:
    """The CA's key and certificate. Raises BackupError."""
    key = _key(pem, "the CA key")
    try:
        certificate = x509.load_pem_x509_certificate(pem.encode())
    except ValueError:
        raise BackupError("the CA certificate is invalid") from None
    if certificate.public_key() != key.public_key():
        raise BackupError("the CA certificate does not match its key")
    return key, certificate


def ca_certificate(credentials: Obj) -> str:
    """The CA's certificate in PEM, without its key."""
    return authority(credentials["ca"])[1].public_bytes(Encoding.PEM).decode()


def simulator_files(credentials: Obj) -> dict[str, bytes]:
    """The files below a simulator's data directory. It creates those that are missing."""
    tokens = {
        "controllers": secrets.token_urlsafe(SIMULATOR_LIMITS.join_token_bytes),
        **credentials["tokens"],
    }
    files = {
        CA_FILE: credentials["ca"].encode(),
        "pki/tokens.json": orjson.dumps(tokens),
        "pki/nodes.json": orjson.dumps(credentials["nodes"]),
        "pki/users.json": orjson.dumps(
            {name: credentials[name] for name in ("users", "removed", "listedOnly")}
        ),
        "pki/revoked-invitations.json": orjson.dumps(credentials["revokedInvitations"]),
    }
    if credentials["serviceAccountKey"]:
        files["pki/sa.pem"] = credentials["serviceAccountKey"].encode()
    return files


def board_files(credentials: Obj) -> dict[str, bytes]:
    """The files in a board's flash. Raises BackupError for a CA with which the firmware cannot sign."""
    key, certificate = authority(credentials["ca"])
    if certificate.subject.rfc4514_string() != "CN=kube32-ca":
        raise BackupError(
            "the cluster's CA was not created by Kube32, so a board cannot sign with it; restore to kube32-sim instead"
        )
    records = {"pki/tokens.json": {name: credentials["tokens"][name] for name in ("admin", "join")}}
    for name, row in credentials["nodes"].items():
        records[f"pki/nodes/{name}"] = _board_record(row)
    for name, row in credentials["users"].items():
        created = row["created"] and f"{datetime.fromtimestamp(row['created'], UTC):%Y-%m-%dT%H:%M:%SZ}"
        records[f"pki/users/{name}"] = {**_board_record({**row, "created": created}), "groups": row["groups"]}
    for expiry, node in credentials["revokedInvitations"].items():
        records[f"pki/revoked/{expiry}"] = {"node": node}
    private = key.private_bytes(Encoding.PEM, PrivateFormat.TraditionalOpenSSL, NoEncryption())
    return {
        CA_FILE: private + certificate.public_bytes(Encoding.PEM),
        **{path: orjson.dumps(record) for path, record in records.items()},
    }


def _board_record(row: Obj) -> Obj:
    """The firmware compares a serial number as the bytes of its DER integer, which has a sign bit."""
    serial = int(row["serial"] or "0", 16)
    digits = serial.to_bytes(serial.bit_length() // 8 + 1).hex() if serial else ""
    return {name: value for name, value in {**row, "serial": digits}.items() if value}
