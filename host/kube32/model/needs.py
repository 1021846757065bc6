"""What pods ask of their nodes: amounts of resources, hardware capabilities, storage."""

from collections.abc import Collection, Iterator, Mapping
from decimal import ROUND_CEILING, Decimal

from kube32.contract import NAMES
from kube32.formats.quantity import parse
from kube32.model.objects import Obj, containers, name_of, spec_of, status_of

Amounts = dict[str, int]


def _whole(name: str, value: object) -> int:
    """Returns a quantity as a whole number, cpu in thousandths; 0 if it cannot be read."""
    try:
        number = parse(str(value)) * (1000 if name == "cpu" else 1)
    except ValueError:
        return 0
    return int(Decimal(number).to_integral_value(ROUND_CEILING))


def amounts(quantities: Mapping[str, object] | None) -> Amounts:
    """Returns a resource list as whole numbers."""
    return {name: _whole(name, value) for name, value in (quantities or {}).items()}


def granted_capabilities(pod: Obj, among: Collection[str] = tuple(NAMES.grant_capabilities)) -> Iterator[str]:
    """Yields the capabilities that the pod's containers add, each once: by default those that nodes publish."""
    seen = set()
    for container in containers(pod, init=True):
        added = ((container.get("securityContext") or {}).get("capabilities") or {}).get("add") or []
        for name in added:
            if name in among and name not in seen:
                seen.add(name)
                yield name


def volume_claims(pod: Obj) -> Iterator[str]:
    """Yields what the pod stores on the node itself: the names of its claims, and of its kube32.io/sd volumes."""
    for volume in spec_of(pod).get("volumes") or []:
        name = str(volume.get("name", ""))
        claim = volume.get("persistentVolumeClaim")
        driver = volume.get("csi") or volume.get("flexVolume") or {}
        if claim is not None:
            yield str(claim.get("claimName") or name)
        elif volume.get("ephemeral") is not None:
            yield f"{name_of(pod)}-{name}"
        elif driver.get("driver") == NAMES.volume_driver_sd:
            yield name


def config_names(pod: Obj, kind: str) -> Iterator[str]:
    """Yields the names of the ConfigMaps or Secrets that the pod refers to, among empty strings."""
    volume, name, reference = {
        "ConfigMap": ("configMap", "name", "configMapKeyRef"),
        "Secret": ("secret", "secretName", "secretKeyRef"),
    }[kind]
    source = reference.replace("Key", "")
    spec = pod.get("spec") or {}
    for row in spec.get("volumes") or []:
        yield (row.get(volume) or {}).get(name, "")
        for part in (row.get("projected") or {}).get("sources") or []:
            yield (part.get(volume) or {}).get("name", "")
    for container in [*(spec.get("containers") or []), *(spec.get("initContainers") or [])]:
        for row in container.get("env") or []:
            yield ((row.get("valueFrom") or {}).get(reference) or {}).get("name", "")
        for row in container.get("envFrom") or []:
            yield (row.get(source) or {}).get("name", "")
    if kind == "Secret":
        for row in spec.get("imagePullSecrets") or []:
            yield row.get("name", "")


def runs_firmware(node: Obj) -> bool:
    """Whether the node is a board or k32node."""
    return (status_of(node).get("nodeInfo") or {}).get("kernelVersion") == "k32node"
