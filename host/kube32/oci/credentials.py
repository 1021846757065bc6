"""Registry credentials in Docker's configuration format, which pushes and pods' imagePullSecrets share."""

import base64
import json
import re
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from typing import Any

from kube32.client.api import ApiClient, ApiError
from kube32.formats.text_files import decode
from kube32.model.objects import Obj, name_of, namespace_of, spec_of, uid_of
from kube32.oci.reference import OciError, Reference, canonical_registry


@dataclass(frozen=True, slots=True)
class Login:
    """A user name with its password, an OAuth refresh token (`identity_token`) or a bearer token."""

    user: str
    password: str = field(repr=False)
    identity_token: str = field(default="", repr=False)
    bearer_token: str = field(default="", repr=False)
    # The UID of the Secret that holds it.
    source: str = field(default="", compare=False)


def section(config: Any, name: str) -> Obj:
    """Returns a mapping of the configuration, {} if it is missing. Raises ValueError."""
    if not isinstance(config, dict):
        raise ValueError("expected a JSON object")
    if not isinstance(found := config.get(name), dict | None):
        raise ValueError(f'"{name}" is not a JSON object')
    return found or {}


def matching_keys(keys: Iterable[str], reference: Reference) -> list[str]:
    """Returns the keys that apply to a repository, the most specific first. As for a kubelet, * matches one label."""
    registry = _labels(reference.registry)
    found = []
    for key in keys:
        host, _, path = re.sub(r"^https?://|/v[12]/?$", "", key).partition("/")
        pattern, prefix = _labels(canonical_registry(host)), f"{path.rstrip('/')}/".lstrip("/")
        if (
            f"{reference.repository}/".startswith(prefix)
            and len(pattern) == len(registry)
            and (pattern == registry or all(map(fnmatchcase, registry, pattern)))
        ):
            found.append(
                ((-len(prefix), host.count("*"), canonical_registry(host) != reference.registry), key)
            )
    return [key for _, key in sorted(found)]


def _labels(host: str) -> list[str]:
    """The labels of a host name, followed by its port."""
    name, port = re.fullmatch(r"(.*?)(:\d+)?", host, re.DOTALL).groups("")  # type: ignore[union-attr]
    return [*("localhost" if name == "127.0.0.1" else name).split("."), port]


def stored_login(config: Any, reference: Reference) -> Login | None:
    """Returns the most specific entry of "auths" that holds credentials. Raises ValueError."""
    entries = section(config, "auths")
    for key in matching_keys(entries, reference):
        try:
            if login := _login(entries[key]):
                return login
        except AttributeError, TypeError, ValueError:
            raise ValueError(f'the entry "{key}" has no valid "auth", the base64 of USER:PASSWORD') from None
    return None


def _login(entry: Obj) -> Login | None:
    fields = {name.lower(): str(value) for name, value in entry.items() if value}
    user, password = fields.get("username", ""), fields.get("password", "")
    if auth := fields.get("auth"):
        user, password = base64.b64decode(f"{auth}==").decode().split(":", 1)
    login = Login(user, password, fields.get("identitytoken", ""), fields.get("registrytoken", ""))
    return None if login == Login("", "") else login


def helper_of(config: Any, reference: Reference) -> str:
    """Returns the name of the credential helper for a registry, "" if there is none. Raises ValueError."""
    helpers = section(config, "credHelpers")
    keys = matching_keys(helpers, reference)
    return str((helpers[keys[0]] if keys else config.get("credsStore")) or "")


def login_in(secret: Obj, reference: Reference) -> Login | None:
    """Returns the Secret's most specific entry for a repository. Raises OciError if the Secret is unusable."""
    data = secret.get("data") or {}
    try:
        if ".dockercfg" in data:
            config = {"auths": json.loads(decode(base64.b64decode(data[".dockercfg"])))}
        else:
            config = json.loads(decode(base64.b64decode(data[".dockerconfigjson"])))
        if login := stored_login(config, reference):
            return replace(login, source=uid_of(secret))
        if helper_of(config, reference):
            cause = "names a credential helper, which is not run for pods"
        elif "auths" in config:
            return None
        else:
            cause = 'has no "auths"'
    except KeyError, TypeError, ValueError:
        cause = "has no valid .dockerconfigjson"
    raise OciError(f'Secret "{name_of(secret)}" {cause}: use kubectl create secret docker-registry')


async def logins_of(client: ApiClient, pod: Obj, reference: Reference) -> tuple[list[Login], list[str]]:
    """Returns the pod's logins for a repository, and why some of its pull secrets are unusable."""
    logins, problems = [], []
    for named in spec_of(pod).get("imagePullSecrets") or ():
        try:
            secret = await client.get("Secret", named.get("name", ""), namespace_of(pod))
            if login := login_in(secret, reference):
                logins.append(login)
        except (ApiError, OciError) as error:
            problems.append(str(error))
    return logins, problems
