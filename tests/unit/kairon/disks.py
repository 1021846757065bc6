"""Machines with disks, and their snapshots."""

from pathlib import Path

from tests.unit.controllers.peers import eventually
from tests.unit.kairon.world import World, finalizers

from kube32.client.objects import Resource

DISK = [{"name": "data", "claimName": "data"}]


async def make(world: World, kind: Resource, name: str, **spec: object) -> None:
    body = {
        "apiVersion": kind.api_version,
        "kind": kind.kind,
        "metadata": {"name": name, "namespace": "default"},
        "spec": spec,
    }
    await world.client.create(kind, body, "default")


async def ended(world: World, kind: Resource, name: str) -> dict:
    """The status once nothing is left to do."""

    async def look() -> dict | None:
        found = await world.client.get(kind, name, "default")
        done = (found.get("status") or {}).get("phase") in ("Succeeded", "Failed")
        return found["status"] if done and not finalizers(found) else None

    return await eventually(look)


async def with_disk(world: World, *, storage: bool = True, **options: object) -> Path:
    """A machine that runs from a claim; the claim's disk."""
    folder = await world.storage() if storage else world.folder / "claims"
    folder.mkdir(exist_ok=True)
    await world.control()
    await world.node("a", claims=folder, **options)
    await world.claim("data")
    await world.machine("db", image=None, volumes=DISK, guestAgent={"enabled": True})
    await world.reach("db", "Running")
    return next(folder.glob("default.data.*.img"))
