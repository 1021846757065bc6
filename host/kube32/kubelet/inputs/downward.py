"""The downward API: what fieldRef and resourceFieldRef name, of a pod and of its node."""

import json
import math
import re
from collections.abc import Mapping
from dataclasses import dataclass, field

from kube32.contract import text
from kube32.formats.quantity import parse as parse_quantity
from kube32.model.objects import Obj, key_of, metadata_of, spec_of, uid_of
from kube32.model.pod_address import pod_address

_SUBSCRIPT = re.compile(r"metadata\.(labels|annotations)\['([^']+)'\]")


class ConfigError(Exception):
    """Something that the container's spec names is missing; str() is the waiting message."""


class InputMissing(ConfigError):
    """A ConfigMap, a Secret or one of their keys does not exist."""


@dataclass(frozen=True, slots=True)
class NodeFacts:
    """What a pod is told of its node: the address, and the resources that pods without limits share."""

    ip: str
    allocatable: Mapping[str, str] = field(default_factory=dict)


def field_value(pod: Obj, path: str, node: NodeFacts) -> str:
    """The value that a fieldRef names. Raises ConfigError for a path that the kubelet does not know."""
    meta = metadata_of(pod)
    namespace, name = key_of(pod)
    address = pod_address(pod)
    simple = {
        "metadata.name": name,
        "metadata.namespace": namespace,
        "metadata.uid": uid_of(pod),
        "spec.nodeName": str(spec_of(pod).get("nodeName", "")),
        "spec.serviceAccountName": str(spec_of(pod).get("serviceAccountName", "")),
        "status.hostIP": node.ip,
        "status.hostIPs": node.ip,
        "status.podIP": address,
        "status.podIPs": address,
    }
    if path in simple:
        return simple[path]
    if match := _SUBSCRIPT.fullmatch(path):
        return str((meta.get(match.group(1)) or {}).get(match.group(2), ""))
    if path in ("metadata.labels", "metadata.annotations"):
        entries = meta.get(path.removeprefix("metadata.")) or {}
        return "\n".join(f"{k}={json.dumps(str(v), ensure_ascii=False)}" for k, v in sorted(entries.items()))
    raise ConfigError(text.statuses.field_unknown(path=path))


def resource_value(pod: Obj, reference: Obj, container: Obj | None, node: NodeFacts) -> str:
    """The value that a resourceFieldRef names: a container's limit or request divided by the divisor, rounded up.

    A limit that is not set is what the node has for pods. Raises ConfigError for anything else.
    """
    name = reference.get("containerName")
    if name or container is None:
        everything = [*(spec_of(pod).get("containers") or []), *(spec_of(pod).get("initContainers") or [])]
        container = next((c for c in everything if c.get("name") == name), None)
    part, _, resource = str(reference.get("resource", "")).partition(".")
    if container is None or part not in ("limits", "requests") or not resource:
        raise ConfigError(text.statuses.field_unknown(path=reference.get("resource", "")))
    resources = container.get("resources") or {}
    otherwise = node.allocatable.get(resource, "0") if part == "limits" else "0"
    amount = (resources.get(part) or {}).get(resource, otherwise)
    divisor = str(reference.get("divisor") or "1")
    try:
        value, by = parse_quantity(str(amount)), parse_quantity("1" if divisor == "0" else divisor)
        return str(math.ceil(value / by))
    except ValueError, ZeroDivisionError:
        raise ConfigError(text.statuses.field_unknown(path=reference.get("resource", ""))) from None
