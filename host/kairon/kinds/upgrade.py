"""Reads the API objects that earlier releases stored. Their owners' next writes bring them up to date."""

from kairon.kinds.tables import NAMES
from kube32.client.objects import Obj, annotation, metadata_of, name_of, spec_of, status_of

# Begins every Fernet token, and no zlib stream in base64.
_ENCRYPTED = "gAAAA"


def vm_status(machine: Obj) -> Obj:
    """Returns a Machine's status, with `ownDisk` and `volumes` if its node did not store them."""
    status, specified = status_of(machine), list(spec_of(machine).get("volumes") or [])
    claims = status.get("claims", [volume["claimName"] for volume in specified])
    volumes = [{"name": claim, "claimName": claim} for claim in claims]
    for known in (specified, status.get("volumes") or []):
        if [volume["claimName"] for volume in known] == claims:
            volumes = list(known)
    return {"ownDisk": bool(spec_of(machine).get("image")), **status, "volumes": volumes}


def is_restored_from(claim: Obj, snapshot: Obj) -> bool:
    """Judges a restored claim that lacks its snapshot's UID. A restore never precedes its snapshot."""
    saved, restored = (str(metadata_of(one).get("creationTimestamp")) for one in (snapshot, claim))
    return saved <= restored


def are_plain_variables(text: str) -> bool:
    """Whether the UEFI variables in a Machine's status were stored without encryption."""
    return not text.startswith(_ENCRYPTED)


def is_shared_agent_token(secret: Obj) -> bool:
    """Whether a Secret holds an agent's token for the account `kairon`, which all agents shared until 0.9.0."""
    account = annotation(secret, "kubernetes.io/service-account.name")
    return account == "kairon" and name_of(secret).startswith(NAMES.lease_node_prefix)
