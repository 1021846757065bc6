"""RBAC rules (PolicyRule): checks what a rule allows, and whether rules cover other rules."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

from kube32.model.objects import Obj

ALL = "*"
_FIELDS = ("verbs", "apiGroups", "resources", "resourceNames", "nonResourceURLs")


@dataclass(frozen=True, slots=True)
class Attributes:
    """An action to authorize. For URL paths that are not resources, only `verb` and `path` are set."""

    verb: str
    group: str = ""
    resource: str = ""
    subresource: str = ""
    namespace: str = ""
    name: str = ""
    path: str = ""
    is_resource: bool = True

    @property
    def target(self) -> str:
        """The resource as rules name it, for example "pods" or "pods/log"."""
        return f"{self.resource}/{self.subresource}" if self.subresource else self.resource


@dataclass(frozen=True, slots=True)
class Rule:
    """One PolicyRule, prepared for fast checks."""

    verbs: frozenset[str]
    groups: frozenset[str]
    resources: frozenset[str]
    names: frozenset[str]
    urls: tuple[str, ...]

    def allows(self, wanted: Attributes) -> bool:
        """Whether this rule allows the action."""
        if wanted.verb not in self.verbs and ALL not in self.verbs:
            return False
        if not wanted.is_resource:
            return covers_url(self.urls, wanted.path)
        if wanted.group not in self.groups and ALL not in self.groups:
            return False
        if not covers_resource(self.resources, wanted.resource, wanted.subresource):
            return False
        return not self.names or wanted.name in self.names

    def covers(self, other: "Rule") -> bool:
        """Whether this rule allows everything that `other` allows. `other` must come from `broken_down`."""
        if ALL not in self.verbs and not other.verbs <= self.verbs:
            return False
        if other.urls:
            return all(covers_url(self.urls, url) for url in other.urls)
        if ALL not in self.groups and not other.groups <= self.groups:
            return False
        for target in other.resources:
            resource, _, subresource = target.partition("/")
            if not covers_resource(self.resources, resource, subresource):
                return False
        return not self.names or (bool(other.names) and other.names <= self.names)


def covers_resource(resources: frozenset[str], resource: str, subresource: str) -> bool:
    """Whether the list contains the resource. "*/scale" stands for that subresource of every resource."""
    if ALL in resources:
        return True
    if not subresource:
        return resource in resources
    return f"{resource}/{subresource}" in resources or f"*/{subresource}" in resources


def covers_url(urls: Iterable[str], path: str) -> bool:
    """Whether the list contains the URL path. A "*" at the end matches anything."""
    return any(url in (ALL, path) or (url.endswith(ALL) and path.startswith(url[:-1])) for url in urls)


def compile_rules(rows: Any) -> tuple[Rule, ...]:
    """Converts the `rules` of a Role or ClusterRole."""
    return tuple(compile_rule(row) for row in rows or () if isinstance(row, dict))


def compile_rule(row: Obj) -> Rule:
    """Converts one rule. A value that is not a list of strings is ignored."""
    verbs, groups, resources, names, urls = (_texts(row.get(key)) for key in _FIELDS)
    return Rule(frozenset(verbs), frozenset(groups), frozenset(resources), frozenset(names), urls)


def _texts(value: Any) -> tuple[str, ...]:
    return tuple(v for v in value if isinstance(v, str)) if isinstance(value, list) else ()


class TooManyParts(Exception):
    """The rules contain too many combinations to compare them one by one."""


def missing(held: Iterable[Rule], wanted: Any, limit: int) -> list[Obj]:
    """Returns those parts of the `wanted` rules (as JSON objects) that `held` does not cover.

    Raises TooManyParts if more than `limit` combinations would have to be compared.
    """
    owned = tuple(held)
    open_rows = []
    for row in wanted or ():
        whole = compile_rule(row)
        # A rule must not have resources and URLs at the same time, and `covers` would only check one of them.
        if (whole.urls and whole.resources) or not _covered(owned, whole):
            open_rows.append(row)
    if sum(_parts(compile_rule(row)) for row in open_rows) > limit:
        raise TooManyParts
    return compacted(part for part in broken_down(open_rows) if not _covered(owned, compile_rule(part)))


def _parts(rule: Rule) -> int:
    targets = len(rule.groups) * len(rule.resources) * max(1, len(rule.names))
    return len(rule.verbs) * (targets + len(rule.urls))


def _covered(owned: tuple[Rule, ...], part: Rule) -> bool:
    return any(rule.covers(part) for rule in owned)


def broken_down(rows: Any) -> Iterator[Obj]:
    """Splits rules into parts that have a single verb and a single resource or URL."""
    for row in rows or ():
        verbs, groups, resources, names, urls = (_texts(row.get(key)) for key in _FIELDS)
        for verb in verbs:
            for url in urls:
                yield {"nonResourceURLs": [url], "verbs": [verb]}
            for group in groups:
                for resource in resources:
                    part: Obj = {"apiGroups": [group], "resources": [resource], "verbs": [verb]}
                    if not names:
                        yield part
                    for name in names:
                        yield {**part, "resourceNames": [name]}


def compacted(parts: Iterable[Obj]) -> list[Obj]:
    """Combines parts that differ only in their verb."""
    found: dict[tuple[Any, ...], Obj] = {}
    for part in parts:
        key = tuple(tuple(part.get(name, ())) for name in _FIELDS[1:])
        known = found.setdefault(key, {**part, "verbs": []})
        known["verbs"] = [*known["verbs"], *(v for v in part["verbs"] if v not in known["verbs"])]
    return list(found.values())


def shown(row: Obj) -> str:
    """Formats a rule as in Kubernetes' messages: {APIGroups:[""], Resources:["pods"], Verbs:["get"]}."""
    names = (
        ("APIGroups", "apiGroups"),
        ("Resources", "resources"),
        ("NonResourceURLs", "nonResourceURLs"),
        ("ResourceNames", "resourceNames"),
        ("Verbs", "verbs"),
    )
    return "{" + ", ".join(f"{said}:{quoted(row[key])}" for said, key in names if row.get(key)) + "}"


def quoted(texts: Iterable[str]) -> str:
    """Formats a list of strings like Go's %q: ["a" "b"]."""
    return "[" + " ".join(f'"{_escaped(text)}"' for text in texts) + "]"


def _escaped(text: str) -> str:
    return text.replace("\\", "\\\\").replace('"', '\\"')
