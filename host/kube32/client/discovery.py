"""Which kinds an API server serves now, by aggregated discovery: those of the contract, and custom ones."""

import orjson

from kube32.client.api import ApiClient
from kube32.client.kinds import custom
from kube32.contract import RESOURCES, Resource, Subresource
from kube32.model.objects import Obj

_ACCEPT = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
_KNOWN = {(r.group, r.version, r.plural): r for r in RESOURCES}


async def served(client: ApiClient) -> list[Resource]:
    """Returns each kind once, in the version that its group prefers. Raises ApiError, OSError or ValueError.

    Kinds of the contract are its own rows. Of custom kinds path, scope, verbs and subresources are known.
    """
    found: dict[tuple[str, str], Resource] = {}
    for root in ("/api", "/apis"):
        response = await client.raw("GET", root, headers={"Accept": _ACCEPT})
        async with response:
            await client.check(response)
            document = orjson.loads(await response.read())
        if document.get("kind") != "APIGroupDiscoveryList":
            raise ValueError(f"{root}: the server does not support aggregated discovery")
        for group in document.get("items") or []:
            _read_group(group, found)
    return list(found.values())


def _read_group(group: Obj, found: dict[tuple[str, str], Resource]) -> None:
    name = (group.get("metadata") or {}).get("name", "")
    for version in group.get("versions") or []:
        for row in version.get("resources") or []:
            key = (name, row["resource"])
            if key not in found:
                known = _KNOWN.get((name, version["version"], row["resource"]))
                found[key] = known or _custom(name, version["version"], row)


def _custom(group: str, version: str, row: Obj) -> Resource:
    subresources = {
        sub["subresource"]: Subresource(sub["subresource"], tuple(sub.get("verbs") or ()))
        for sub in row.get("subresources") or []
    }
    return custom(
        group,
        version,
        row["responseKind"]["kind"],
        row["resource"],
        namespaced=row.get("scope") == "Namespaced",
        short_names=tuple(row.get("shortNames") or ()),
        categories=tuple(row.get("categories") or ()),
        verbs=tuple(row.get("verbs") or ()),
        subresources=subresources,
    )
