"""Checks the lists of any kind: order, paging, selectors, namespaces and the metadata-only form."""

from typing import Any
from urllib.parse import quote

from kube32.conformance.session import Session
from kube32.contract import Resource
from kube32.model.objects import name_of, version_of

_METADATA = {"Accept": "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1"}


async def check_lists(s: Session, resource: Resource, selector: str, names: list[str]) -> None:
    """`names` are the objects that the label selector matches; there must be at least two."""
    path, names = resource.collection_path(s.namespace), sorted(names)
    for query, expected in (
        (f"labelSelector={selector}", names),
        (f"labelSelector={selector},absent", []),
        (f"fieldSelector=metadata.name={names[1]}", names[1:2]),
    ):
        s.expect(f"list with {query}", await _names(s, f"{path}?{query}"), expected)
    if resource.namespaced:
        s.expect(
            "list in another namespace", await _names(s, resource.collection_path(f"{s.namespace}-x")), []
        )
    partial = (await s.call("GET", f"{path}?labelSelector={selector}", headers=_METADATA))["items"]
    s.expect(
        "fields of the items in a metadata-only list",
        [sorted(item) for item in partial],
        [["apiVersion", "kind", "metadata"]] * len(names),
    )
    _check_pages(s, await _pages(s, f"{path}?labelSelector={selector}&limit=1", len(names)), names, 1)

    async def unselected() -> Any:
        """Repeated if a controller or a user adds or removes an object meanwhile."""
        before = await _names(s, path)
        limit = len(before) // 3 + 1 if len(before) > 2 else 1
        pages = await _pages(s, f"{path}?limit={limit}", len(before))
        return (pages, before, limit) if before == await _names(s, path) else None

    pages, everything, limit = await s.until("the collection to stop changing during pagination", unselected)
    _check_pages(s, pages, everything, limit)
    remaining = [page["metadata"].get("remainingItemCount") for page in pages]
    s.expect("remainingItemCount", remaining, [*range(len(everything) - limit, 0, -limit), None])


async def _names(s: Session, path: str) -> list[str]:
    return [name_of(item) for item in (await s.call("GET", path))["items"]]


async def _pages(s: Session, path: str, count: int) -> list[Any]:
    """Stops after more pages than `count` objects can fill."""
    pages = [await s.call("GET", path)]
    while (token := pages[-1]["metadata"].get("continue")) and len(pages) <= count:
        pages.append(await s.call("GET", f"{path}&continue={quote(token)}"))
    return pages


def _check_pages(s: Session, pages: list[Any], names: list[str], limit: int) -> None:
    found = [[name_of(item) for item in page["items"]] for page in pages]
    s.expect(
        f"names on each page with limit={limit}",
        found,
        [names[at : at + limit] for at in range(0, len(names), limit)],
    )
    s.expect(
        "resource versions of a list's pages", {version_of(page) for page in pages}, {version_of(pages[0])}
    )
