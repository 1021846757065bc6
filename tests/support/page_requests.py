"""Signs requests for a project's page as docs/reference/projects.md describes it, with Python's own HMAC."""

import hmac


def mac(key: str, message: bytes) -> str:
    return hmac.new(key.encode(), message, "sha256").hexdigest()


def signed(key: str, operation: str, nonce: bytes, rest: bytes = b"") -> tuple[str, bytes]:
    """The query and the body."""
    query = f"{operation}&nonce={nonce.decode()}"
    return query, mac(key, query.encode() + b"\n" + rest).encode() + b"\n" + rest
