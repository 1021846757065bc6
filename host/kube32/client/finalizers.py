"""Finalizers: added and removed by whoever has something to clean up, without touching those of others."""

from kube32.client.api import ApiError
from kube32.client.status import Written
from kube32.model.objects import Obj, metadata_of


def has_finalizer(obj: Obj, name: str) -> bool:
    """Whether the object has the finalizer."""
    return name in (metadata_of(obj).get("finalizers") or ())


async def add_finalizer(written: Written, obj: Obj, name: str) -> Obj:
    """Adds a finalizer if it is missing; the object afterwards. Raises ApiError (conflict) if that has changed."""
    if has_finalizer(obj, name):
        return obj
    names = [*(metadata_of(obj).get("finalizers") or ()), name]
    return await written.change(obj, {"metadata": {"finalizers": names}})


async def remove_finalizer(written: Written, obj: Obj, name: str) -> None:
    """Removes a finalizer, if the object still has it. Raises ApiError (conflict) if the object has changed."""
    if not has_finalizer(obj, name):
        return
    names = [n for n in metadata_of(obj)["finalizers"] if n != name]
    try:
        await written.change(obj, {"metadata": {"finalizers": names or None}})
    except ApiError as error:
        if not error.is_not_found:
            raise
