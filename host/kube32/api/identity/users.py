"""The users that this cluster issued credentials for, stored in pki/users.json.

For each user it keeps the certificate's serial number or the token's digest. A new certificate makes the
previous one invalid. Names of removed users are remembered, so that their certificates are refused.
Certificates that the owner of the CA signed by hand are valid for all other names, as in Kubernetes. That does
not hold for a cluster that was restored from a board, which does not remember whom it removed (`listedOnly`).
"""

import secrets
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import orjson
from cryptography.hazmat.primitives.serialization import Encoding

from kube32.api.http import UserInfo
from kube32.api.identity import pki
from kube32.api.identity.digests import digest_of, read_object
from kube32.console.errors import UserError
from kube32.contract import NAMES, Limits

USERS_FILE = "users.json"


@dataclass(frozen=True, slots=True)
class UserRecord:
    """What is stored about a user.

    `serial` and `token_sha256` are in hex, and one of them is "". `created` is in Unix time.
    """

    groups: tuple[str, ...]
    created: int
    serial: str = ""
    token_sha256: str = ""


@dataclass(frozen=True, slots=True)
class IssuedUser:
    """A new credential: either a certificate in PEM or a token; the other one is "".

    `replaced` says whether the user had an older credential, which is now invalid.
    """

    certificate: str
    token: str
    created: int
    replaced: bool


class TooManyUsers(Exception):
    """The cluster already has `users` users with credentials."""


class Users:
    """All users, by name."""

    def __init__(self, directory: Path, authority: pki.Authority, limits: Limits) -> None:
        self._path = directory / USERS_FILE
        self._authority = authority
        self._limits = limits
        self._records: dict[str, UserRecord] = {}
        self._removed: set[str] = set()
        self._listed_only = False
        self._tokens: dict[bytes, UserInfo] = {}
        self._load()

    @property
    def records(self) -> dict[str, UserRecord]:
        """The stored records by name. Callers must not change them."""
        return self._records

    def by_token(self, digest: bytes) -> UserInfo | None:
        """Returns the user with this token digest, or None."""
        return self._tokens.get(digest)

    def accepts(self, name: str, serial: str) -> bool:
        """Whether a user's certificate is still valid."""
        record = self._records.get(name)
        if record is not None:
            return record.serial == serial
        return not self._listed_only and name not in self._removed

    def issue(self, name: str, groups: tuple[str, ...], request_pem: str) -> IssuedUser:
        """Issues a certificate for the request, or a token if there is none.

        The user's older credential becomes invalid. Raises RequestRefused, TooManyUsers or OSError, and changes
        nothing then. Writes a file: call it outside the event loop, one call at a time.
        """
        old = self._records.get(name)
        if old is None and len(self._records) >= self._limits.users:
            raise TooManyUsers
        now = int(time.time())
        certificate = token = ""
        if request_pem:
            signed = self._authority.sign_user(request_pem, name, groups)
            certificate = signed.public_bytes(Encoding.PEM).decode()
            record = UserRecord(groups, now, serial=f"{signed.serial_number:x}")
        else:
            token = secrets.token_urlsafe(self._limits.join_token_bytes)
            record = UserRecord(groups, now, token_sha256=digest_of(token).hex())
        self._keep({**self._records, name: record}, self._removed - {name})
        return IssuedUser(certificate, token, now, old is not None)

    def remove(self, name: str) -> bool:
        """Revokes a user's credential. Returns False if there is none. Writes a file, like `issue`. Raises OSError."""
        if name not in self._records:
            return False
        left = {other: record for other, record in self._records.items() if other != name}
        self._keep(left, self._removed | {name})
        return True

    def export(self) -> dict[str, Any]:
        """Returns the content of users.json."""
        return self._content(self._records, self._removed)

    def _content(self, records: dict[str, UserRecord], removed: set[str]) -> dict[str, Any]:
        rows = {
            name: {"groups": r.groups, "created": r.created, "serial": r.serial, "token": r.token_sha256}
            for name, r in records.items()
        }
        return {"users": rows, "removed": sorted(removed), "listedOnly": self._listed_only}

    def _keep(self, records: dict[str, UserRecord], removed: set[str]) -> None:
        content = self._content(records, removed)
        pki.write_private(self._path, orjson.dumps(content, option=orjson.OPT_INDENT_2))
        self._set(records, removed)

    def _set(self, records: dict[str, UserRecord], removed: set[str]) -> None:
        self._records, self._removed = records, removed
        self._tokens = {
            bytes.fromhex(r.token_sha256): UserInfo(name, (*r.groups, NAMES.group_authenticated))
            for name, r in records.items()
            if r.token_sha256
        }

    def _load(self) -> None:
        content = read_object(self._path)
        if content is None:
            return
        try:
            records = {name: _record(row) for name, row in content["users"].items()}
            removed = {str(name) for name in content["removed"]}
            self._listed_only = bool(content.get("listedOnly"))
            self._set(records, removed)
        except (TypeError, KeyError, ValueError, AttributeError) as error:
            raise UserError(
                "damaged; restore it from a backup, or delete it, which invalidates all user "
                "tokens and makes revoked certificates valid until you add and remove their users again",
                file=self._path,
            ) from error


def _record(row: Any) -> UserRecord:
    record = UserRecord(
        tuple(str(g) for g in row["groups"]), int(row["created"]), str(row["serial"]), str(row["token"])
    )
    bytes.fromhex(record.token_sha256)
    return record
