"""Finds the credentials of a backup that were revoked later: by the cluster that it replaces, or by this user."""

from collections.abc import Mapping

import orjson

from kube32.backup import credentials, revocation_log
from kube32.backup.model import Backup, BackupError
from kube32.model.join_secrets import ca_fingerprint
from kube32.model.objects import Obj

_BOARD_FOLDERS = {"nodes": "pki/nodes/", "users": "pki/users/", "revokedInvitations": "pki/revoked/"}
_UNREADABLE = (
    "warning: the replaced cluster's credentials cannot be read, so its revocations are not kept; "
    "repeat kube32-cli node remove and user remove"
)


def carry_over(backup: Backup, files: Mapping[str, bytes], used_revision: int) -> tuple[list[str], list[str]]:
    """Gives the backup the later revocations of the cluster whose credential `files` these are.

    Returns the backup's credentials that must go, as node/NAME or user/NAME, and lines for the user. Another
    cluster knows nothing about them, and neither does an earlier state of the same one.
    """
    if credentials.CA_FILE not in files or 0 < used_revision <= backup.source.revision:
        return [], []
    saved = backup.credentials
    try:
        current = _read(files, saved)
    except BackupError, ValueError, LookupError, TypeError:
        return [], [_UNREADABLE]
    if credentials.ca_certificate(current) != credentials.ca_certificate(saved):
        return [], []
    nodes = [name for name in saved["nodes"] if name not in current["nodes"]]
    users = [
        name for name, row in saved["users"].items() if _proof(current["users"].get(name)) != _proof(row)
    ]
    # A node that has joined again holds only its new credential.
    saved["nodes"] |= {name: row for name, row in current["nodes"].items() if name in saved["nodes"]}
    # The CA has signed the certificates of later users too, so a simulator must know that they are not valid.
    strangers = {*current["removed"], *current["users"]} - saved["users"].keys()
    saved["removed"] = sorted({*saved["removed"], *strangers})
    saved["listedOnly"] = saved["listedOnly"] or current["listedOnly"]
    saved["revokedInvitations"] |= current["revokedInvitations"]
    saved["tokens"] |= current["tokens"]
    return [*(f"node/{name}" for name in nodes), *(f"user/{name}" for name in users)], []


def logged(backup: Backup, saved_nodes: Obj) -> list[str]:
    """The backup's credentials that this user has revoked since it was made. Raises BackupError.

    `saved_nodes` are its nodes before `carry_over`, which gives one that has joined again its new credential.
    """
    secrets = backup.credentials
    held = {f"user/{name}" for name in secrets["users"]}
    held |= {f"node/{name}" for name, row in secrets["nodes"].items() if row == saved_nodes[name]}
    fingerprint = ca_fingerprint(credentials.ca_certificate(secrets))
    return [word for word in revocation_log.since(fingerprint, backup.source.created_ms) if word in held]


def _proof(row: Obj | None) -> tuple[str, str] | None:
    return None if row is None else (row["token"], row["serial"])


def _read(files: Mapping[str, bytes], saved: Obj) -> Obj:
    """A simulator has a file for each kind. One that is missing has been lost, and revokes nothing."""
    found: Obj = {"ca": files[credentials.CA_FILE].decode(), "tokens": orjson.loads(files["pki/tokens.json"])}
    if "controllers" not in found["tokens"]:
        for field, folder in _BOARD_FOLDERS.items():
            paths = [path for path in files if path.startswith(folder)]
            found[field] = {path.removeprefix(folder): orjson.loads(files[path]) for path in paths}
        return credentials.normalized(found)
    found |= {"nodes": saved["nodes"], "users": saved["users"], "listedOnly": False}
    if users := files.get("pki/users.json"):
        found |= orjson.loads(users)
    for field, path in (("nodes", "pki/nodes.json"), ("revokedInvitations", "pki/revoked-invitations.json")):
        if path in files:
            found[field] = orjson.loads(files[path])
    return credentials.normalized(found)
