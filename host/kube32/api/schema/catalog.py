"""The list of all kinds that the server currently offers: built-in kinds of its profile, and custom kinds.

Data that is computed from the kinds (routes, discovery, OpenAPI) is cached here with `derived`, so that the
next request sees every change of the custom kinds.
"""

import re
from collections.abc import Callable, Hashable, Iterable, Mapping
from dataclasses import replace
from typing import Any, TypeVar, cast

from kube32.contract import RESOURCES, Resource

T = TypeVar("T")
_VERSION = re.compile(r"v([0-9]+)(?:(alpha|beta)([0-9]+))?")
_STABILITY = {"": 2, "beta": 1, "alpha": 0}
_NONE: Mapping[str, Resource] = {}


def version_order(version: str) -> tuple[int, int, int, int, str]:
    """Sorts versions by Kubernetes' preference: v2, v1, v1beta2, v1beta1, v1alpha1, then other names."""
    match = _VERSION.fullmatch(version)
    if match is None or len(version) > 63:
        return (1, 0, 0, 0, version)
    stability = _STABILITY[match[2] or ""]
    return (0, -stability, -int(match[1]), -int(match[3] or 0), version)


def _offered(resource: Resource, profile: str) -> Resource:
    """Returns the resource without the subresources that the profile does not have."""
    kept = {n: s for n, s in resource.subresources.items() if profile in s.profiles}
    return resource if len(kept) == len(resource.subresources) else replace(resource, subresources=kept)


class Catalog:
    """All kinds by group, version and plural. `generation` increases when custom kinds change.

    Use it in the API server's thread. Only `find` is thread-safe.
    """

    def __init__(self, profile: str, *, resources: Iterable[Resource] = RESOURCES) -> None:
        self.profile = profile
        self.generation = 0
        self._static = tuple(_offered(r, profile) for r in resources if profile in r.profiles)
        self._static_groups = frozenset(r.group for r in self._static)
        self._custom: tuple[Resource, ...] = ()
        self._by_plural: dict[tuple[str, str], dict[str, Resource]] = {}
        self._by_kind: dict[tuple[str, str, str], Resource] = {}
        self._derived: dict[tuple[str | None, Hashable], Any] = {}
        self._index()

    @property
    def resources(self) -> tuple[Resource, ...]:
        """Every kind in every version, built-in kinds first."""
        return self._static + self._custom

    @property
    def custom(self) -> tuple[Resource, ...]:
        """Only the custom kinds."""
        return self._custom

    def is_built_in(self, group: str) -> bool:
        """Whether the group has built-in kinds."""
        return group in self._static_groups

    def kinds(self, group: str, version: str) -> Mapping[str, Resource]:
        """Returns the kinds of a group and version by their plural. Empty if the version is not served."""
        return self._by_plural.get((group, version), _NONE)

    def find(self, group: str, version: str, plural: str) -> Resource | None:
        """Returns the kind with this plural, or None if it is not served."""
        return self.kinds(group, version).get(plural)

    def of_kind(self, group: str, version: str, kind: str) -> Resource | None:
        """Returns the kind with this name, or None if it is not served."""
        return self._by_kind.get((group, version, kind))

    def group_versions(self) -> tuple[tuple[str, str], ...]:
        """Returns every (group, version), starting with the core group. A group's preferred version comes first."""
        return tuple(sorted(self._by_plural, key=lambda gv: (gv[0], version_order(gv[1]))))

    def resources_of(self, group: str, version: str) -> tuple[Resource, ...]:
        """Returns the kinds of a group and version."""
        return tuple(self.kinds(group, version).values())

    def set_custom(self, resources: Iterable[Resource]) -> None:
        """Replaces all custom kinds."""
        before, self._custom = self._custom, tuple(resources)
        self._index()
        changed = _changed_groups(before, self._custom)
        self._derived = {
            key: made for key, made in self._derived.items() if key[0] is not None and key[0] not in changed
        }
        self.generation += 1

    def derived(self, key: Hashable, make: Callable[[], T], *, group: str | None = None) -> T:
        """Returns the result of `make`. It is cached until kinds in `group` change (None: any kinds)."""
        found = self._derived.get((group, key))
        if found is None:
            found = self._derived[group, key] = make()
        return cast(T, found)

    def _index(self) -> None:
        by_plural: dict[tuple[str, str], dict[str, Resource]] = {}
        for resource in self.resources:
            by_plural.setdefault((resource.group, resource.version), {})[resource.plural] = resource
        # Each dictionary is replaced as a whole, so that another thread sees either the old or the new one.
        self._by_plural = by_plural
        self._by_kind = {(r.group, r.version, r.kind): r for r in self.resources}


def _changed_groups(before: Iterable[Resource], after: Iterable[Resource]) -> set[str]:
    """Returns the groups of all kinds that were added or removed. Kinds are compared by identity."""
    old, new = {id(r): r.group for r in before}, {id(r): r.group for r in after}
    return {g for i, g in old.items() if i not in new} | {g for i, g in new.items() if i not in old}
