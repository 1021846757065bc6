"""Reads the CHAP credentials of an iSCSI PersistentVolume from its Secret, in Kubernetes' format."""

import base64

from kairon.kinds.machine import Impossible
from kube32.client.api import ApiClient
from kube32.client.objects import Obj

_KEYS = {"user": "node.session.auth.username", "password": "node.session.auth.password"}
_MUTUAL = ("node.session.auth.username_in", "node.session.auth.password_in")
# libiscsi silently truncates longer values.
_LONGEST = 255


async def credentials(client: ApiClient, iscsi: Obj, claim_namespace: str, allowed_namespace: str) -> Obj:
    """Returns the field `chap` of the runtime's volume. Raises Impossible, whose message contains no credential."""
    if not (reference := iscsi.get("secretRef")):
        raise Impossible("iscsi.chapAuthSession requires iscsi.secretRef in the PersistentVolume")
    namespace = reference.get("namespace") or claim_namespace
    about = f"the CHAP Secret {namespace}/{reference['name']}"
    if namespace != allowed_namespace:
        raise Impossible(
            f"cannot read {about}: kairon-node reads Secrets only from the namespace given with "
            "--third-party-csi-secret-namespace"
        )
    if (secret := await client.find("Secret", reference["name"], namespace)) is None:
        raise Impossible(f"{about} does not exist: create it, or correct iscsi.secretRef")
    data = secret.get("data") or {}
    if mutual := [key for key in _MUTUAL if data.get(key)]:
        raise Impossible(f"{about} has {' and '.join(mutual)}, but QEMU does not support mutual CHAP")
    found = {}
    for field, key in _KEYS.items():
        value = base64.b64decode(data.get(key, ""))
        found[field] = text = value.decode(errors="replace")
        if not 0 < len(value) <= _LONGEST or text.encode() != value or not text.isprintable():
            raise Impossible(
                f"{about} needs the key {key}, with 1 to {_LONGEST} bytes of printable UTF-8 and no line break"
            )
    return found
