"""Keeps a PVC from having both a file in `--claims` and a PersistentVolume, of which only one would hold its data."""

from kairon.kinds.machine import Impossible
from kairon.kinds.tables import words
from kairon.kinds.volumes import PERSISTENT_VOLUME
from kube32.client.api import ApiClient, ApiError
from kube32.client.objects import Obj, key_of, name_of, spec_of, to_int, uid_of
from kube32.client.status import Written


def _placeholder(claim: Obj) -> str:
    return f"kairon-file-{uid_of(claim)}"


def has_volume(claim: Obj) -> bool:
    """Whether the claim names a PersistentVolume."""
    return spec_of(claim).get("volumeName", "") not in ("", _placeholder(claim))


async def _volumes(client: ApiClient) -> list[Obj] | None:
    """None if the cluster has no such kind, and so binds nothing."""
    try:
        return (await client.list(PERSISTENT_VOLUME)).items
    except ApiError as error:
        if not error.is_not_found:
            raise
        return None


def _fits(volume: Obj, claim: Obj) -> bool:
    """Whether Kubernetes may bind them, if the claim has no class."""
    offered, wanted = spec_of(volume), spec_of(claim)
    if reserved := offered.get("claimRef"):
        is_named = (reserved.get("namespace"), reserved.get("name")) == key_of(claim)
        return is_named and reserved.get("uid") in (None, uid_of(claim))
    return (
        not offered.get("storageClassName")
        and offered.get("volumeMode") == wanted.get("volumeMode")
        and set(offered["accessModes"]) >= set(wanted["accessModes"])
        and to_int(offered["capacity"]["storage"]) >= to_int(wanted["resources"]["requests"]["storage"])
    )


async def await_binding(client: ApiClient, claim: Obj) -> None:
    """Raises Impossible if the claim asks for a PersistentVolume, or one is there for it."""
    spec = spec_of(claim)
    if spec.get("volumeName") or (volumes := await _volumes(client)) is None:
        return
    if spec.get("storageClassName") or spec.get("selector") or any(_fits(one, claim) for one in volumes):
        raise Impossible(words("claim_unbound", name=name_of(claim)))


async def prevent_binding(client: ApiClient, written: Written, claim: Obj) -> Obj:
    """Returns the claim, to which Kubernetes then binds nothing, because it names a volume that does not exist."""
    if spec_of(claim).get("volumeName") or await _volumes(client) is None:
        return claim
    return await written.change(claim, {"spec": {"volumeName": _placeholder(claim)}})
