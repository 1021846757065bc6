"""Join secrets that end by themselves: what `kube32-sim invite` gives away, in place of the cluster's own join token.

`join-<Unix time>-<signature>`, signed with that token. So a control plane stores only those that it has revoked.
"""

import hashlib
import hmac
import re
import ssl
import time
from base64 import urlsafe_b64encode

_FORM = re.compile(r"join-([0-9]{1,90})-([A-Za-z0-9_-]{43})")
NO_END = 0


def ca_fingerprint(ca_pem: str) -> str:
    """The first half of a join token: the SHA-256 of the cluster's CA certificate, in hex."""
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert(ca_pem)).hexdigest()


def join_secret(token: str, ends_s: int) -> str:
    """A secret that is good until a Unix time, or for ever with NO_END. `token` is the cluster's own."""
    signature = hmac.digest(token.encode(), f"join {ends_s}".encode(), "sha256")
    return f"join-{ends_s}-{urlsafe_b64encode(signature).decode().rstrip('=')}"


def expiry_of(secret: str) -> int:
    """The expiry time that a secret states, which also identifies it. NO_END for any other token."""
    found = _FORM.fullmatch(secret)
    return NO_END if found is None else int(found[1])


def joins(secret: str, token: str) -> bool:
    """Whether a secret was made with this token and has not ended."""
    found = _FORM.fullmatch(secret)
    if found is None:
        return False
    ends_s = int(found[1])
    return hmac.compare_digest(join_secret(token, ends_s), secret) and (
        ends_s == NO_END or time.time() < ends_s
    )
