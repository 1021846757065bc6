"""Which Service a request is for: by Ingress rules, as Kubernetes matches them."""

from typing import NamedTuple

from kube32.proxy.table import PathRule, RouteTable


class Backend(NamedTuple):
    """A port of a Service. `topics` are those of the Ingress's own stream at the request's path.

    `names_host` says that the rule is not for any host.
    """

    namespace: str
    service: str
    port: int
    topics: frozenset[str] = frozenset()
    names_host: bool = False


def match(table: RouteTable, host: str, path: str) -> Backend | None:
    """Returns the backend for a Host header and a path, None if no rule matches.

    Exact hosts come before wildcards, and wildcards before rules for any host. Exact paths come before prefixes, and
    longer paths before shorter ones. A stream is served at each host of its Ingress, and comes before the paths of
    that host.
    """
    name = host.lower() if host.startswith("[") else host.lower().partition(":")[0]
    fitting = [
        ((rank, *_path_rank(rule, path)), rule)
        for rule in table.rules
        if (rank := _host_rank(rule.host, name))
        and (path in rule.streams or path_fits(rule.path, rule.kind, path))
    ]
    if not fitting:
        return None
    _, best = max(fitting, key=lambda found: found[0])
    topics = best.streams.get(path, frozenset())
    return Backend(best.namespace, best.service, best.port, topics, names_host=bool(best.host))


def _host_rank(wanted: str, host: str) -> int:
    """Returns 3 for the same host, 2 for a wildcard of one label, 1 if any host matches, else 0."""
    if not wanted:
        return 1
    if wanted.startswith("*."):
        label, dot, rest = host.partition(".")
        return 2 if dot and label and rest == wanted[2:] else 0
    return 3 if wanted == host else 0


def _path_rank(rule: PathRule, path: str) -> tuple[bool, int, bool]:
    if not path_fits(rule.path, rule.kind, path):
        return True, -1, False
    return path in rule.streams, len(rule.path), rule.kind == "Exact"


def path_fits(wanted: str, kind: str, path: str) -> bool:
    """Whether the path is the rule's, or below it."""
    if not wanted:
        return True
    if kind == "Exact":
        return path == wanted
    prefix = wanted.rstrip("/")
    return path == prefix or path.startswith(f"{prefix}/")
