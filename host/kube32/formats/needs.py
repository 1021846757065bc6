"""What pods ask of their nodes: amounts of resources, hardware capabilities, storage."""

from collections.abc import Collection, Iterator, Mapping
from decimal import ROUND_CEILING, Decimal

from kube32.contract import NAMES
from kube32.formats.objects import Obj, containers, name_of, spec_of
from kube32.formats.quantity import parse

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
