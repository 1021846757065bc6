"""Registry credentials from a pod's imagePullSecrets."""

import base64
import json
import re
from dataclasses import dataclass, field

from kube32.client.api import ApiClient, ApiError
from kube32.formats.objects import Obj, name_of, namespace_of, spec_of
from kube32.oci.reference import OciError, Reference, canonical_registry


@dataclass(frozen=True, slots=True)
class Login:
    """A user name with its password or token."""

    user: str
    password: str = field(repr=False)


def login_in(secret: Obj, reference: Reference) -> Login | None:
    """Returns the Secret's most specific entry for a repository. Raises OciError if the Secret is malformed."""
    data = secret.get("data") or {}
    try:
        if ".dockercfg" in data:
            entries = json.loads(base64.b64decode(data[".dockercfg"]))
        else:
            entries = json.loads(base64.b64decode(data[".dockerconfigjson"]))["auths"]
        for scope, entry in sorted(entries.items(), key=lambda item: -len(_scope(item[0]))):
            if f"{reference.registry}/{reference.repository}/".startswith(_scope(scope)):
                if entry.get("auth"):
                    return Login(*base64.b64decode(entry["auth"]).decode().split(":", 1))
                return Login(str(entry["username"]), str(entry["password"]))
    except (AttributeError, KeyError, TypeError, ValueError):
        raise OciError(
            f'Secret "{name_of(secret)}" has no valid .dockerconfigjson: use kubectl create secret docker-registry'
        ) from None
    return None


def _scope(key: str) -> str:
    host, _, path = re.sub(r"^https?://|/v[12]/?$", "", key).partition("/")
    return f"{canonical_registry(host)}/{path}".rstrip("/") + "/"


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
