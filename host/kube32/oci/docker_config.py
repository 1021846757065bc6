"""The user's `docker login`. Only pushes use it: a pod must not pull with the credentials of the host's owner."""

import json
import os
import subprocess
from pathlib import Path

from kube32.formats.text_files import read_text
from kube32.oci.credentials import Login, helper_of, matching_keys, section, stored_login
from kube32.oci.reference import OciError, Reference, canonical_registry

_CONFIG_BYTES = 4 << 20
# A helper may ask the user to unlock a keychain.
_HELPER_S = 120
# Docker's key for Docker Hub.
_HUB = "https://index.docker.io/v1/"


def docker_login(reference: Reference) -> Login | None:
    """Returns the login of the registry's credential helper, or else the one in the file. Raises OciError."""
    path = Path(os.environ.get("DOCKER_CONFIG") or Path.home() / ".docker") / "config.json"
    try:
        config = json.loads(read_text(path, _CONFIG_BYTES).strip() or "{}")
        stored, helper = stored_login(config, reference), helper_of(config, reference)
    except FileNotFoundError:
        return None
    except OSError as error:
        raise OciError(f"cannot read {path}: {error.strerror}") from None
    except ValueError as error:
        raise OciError(f"cannot read {path}: {error}") from None
    usual = _HUB if reference.registry == canonical_registry("docker.io") else reference.registry
    servers = dict.fromkeys((usual, *matching_keys(section(config, "auths"), reference))) if helper else {}
    try:
        return next(filter(None, (_ask(f"docker-credential-{helper}", server) for server in servers)), stored)
    except OciError:
        if stored is None:
            raise
        return stored


def _ask(program: str, server: str) -> Login | None:
    try:
        done = subprocess.run(
            [program, "get"], input=server.encode(), capture_output=True, timeout=_HELPER_S, check=False
        )
    except FileNotFoundError:
        raise OciError(
            f"the credential helper {program} is not on PATH; install it, or remove it from credsStore "
            "or credHelpers in Docker's config.json"
        ) from None
    except (OSError, ValueError, subprocess.TimeoutExpired) as error:
        raise OciError(f"the credential helper {program} failed: {error}") from None
    if done.returncode:
        message = (done.stdout + done.stderr).decode(errors="replace").strip()
        if "credentials not found" in message:
            return None
        raise OciError(f"the credential helper {program} failed: {message}")
    try:
        answer = json.loads(done.stdout)
        user, secret = str(answer["Username"]), str(answer["Secret"])
    except LookupError, TypeError, ValueError:
        raise OciError(f"the credential helper {program} did not return valid credentials") from None
    if not secret:
        return None
    return Login("", "", identity_token=secret) if user == "<token>" else Login(user, secret)
