"""Helpers for the files of the pki directory: hashes of tokens, and reading JSON files."""

import hashlib
from pathlib import Path
from typing import Any, cast

import orjson

from kube32.console.errors import UserError

ADVICE = "restore it from a backup, or delete it, which discards its credentials and revocations"


def digest_of(token: str) -> bytes:
    """Returns the SHA-256 of a token. Looking up the hash instead of the token prevents timing attacks."""
    return hashlib.sha256(token.encode("utf-8", "surrogatepass")).digest()


def read_object(path: Path) -> dict[str, Any] | None:
    """Reads a JSON object from a file. Returns None if the file does not exist; raises UserError if it is damaged."""
    try:
        value = orjson.loads(path.read_bytes())
    except FileNotFoundError:
        return None
    except OSError as error:
        raise UserError(f"cannot read {path}: {error.strerror}") from error
    except orjson.JSONDecodeError as error:
        raise UserError(f"damaged or truncated: {error}; {ADVICE}", file=path) from error
    if not isinstance(value, dict):
        raise UserError(f"damaged (it is not a JSON object); {ADVICE}", file=path)
    return cast(dict[str, Any], value)
