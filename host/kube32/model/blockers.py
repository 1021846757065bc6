"""What keeps a pod from moving, by its spec and its module ("What keeps a pod from moving" in the specification)."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from kube32.contract import ABI, NAMES, text
from kube32.model.needs import amounts, granted_capabilities, volume_claims
from kube32.model.objects import Obj, annotation, containers, spec_of, status_of
from kube32.model.sockets import all_host_ports

NEVER = "Never"
_CAPABILITIES = {name for grant in ABI.grants.values() if not grant.portable for name in grant.capabilities}
_PORTABLE = {name for grant in ABI.grants.values() if grant.portable for name in grant.resources}
_DIGEST = re.compile(r"[0-9a-f]{64}")


@dataclass(frozen=True, slots=True)
class ModuleFacts:
    """What the control plane knows about the module with the pod's digest.

    `entry_point` is None if there is none or it is not known. `stored` is False if the module's bytes are gone.
    """

    entry_point: str | None = None
    stored: bool = True


def blockers_of(pod: Obj, module: ModuleFacts | None = None) -> list[str]:
    """Returns every reason, in the order of the specification's table; none if the pod may move."""
    return [
        *_grants(pod),
        *_storage(pod),
        *(text.blockers.host_port(port=port) for port in all_host_ports(pod)),
        *_policy(pod),
        *_containers(pod),
        *_module(pod, module or ModuleFacts()),
        *_digest(pod),
    ]


def _grants(pod: Obj) -> Iterator[str]:
    asked = _requested(pod)
    for resource in asked:
        if _is_hardware(resource):
            yield text.blockers.grant_resource(resource=resource)
    for name in granted_capabilities(pod, _CAPABILITIES):
        yield text.blockers.grant_capability(name=name)
    if NAMES.resource_i2c in asked or any(annotation(pod, key) for key in ABI.grants["i2c"].annotations):
        yield text.blockers.grant_i2c()


def _containers(pod: Obj) -> Iterator[str]:
    """A snapshot holds the state of one container only."""
    count = len(containers(pod))
    if count > 1:
        yield text.blockers.many_containers(count=count)


def _requested(pod: Obj) -> list[str]:
    """Returns the names of all resources that a container has a request or limit for, other than 0."""
    found: dict[str, None] = {}
    ephemeral = spec_of(pod).get("ephemeralContainers") or []
    for container in [*containers(pod, init=True), *ephemeral]:
        resources = container.get("resources") or {}
        for kind in ("requests", "limits"):
            found |= dict.fromkeys(name for name, amount in amounts(resources.get(kind)).items() if amount)
    return list(found)


def _is_hardware(resource: str) -> bool:
    return resource not in _PORTABLE and resource.startswith(tuple(NAMES.device_prefixes))


def _storage(pod: Obj) -> Iterator[str]:
    for claim in dict.fromkeys(volume_claims(pod)):
        yield text.blockers.volume_claim(claim=claim)


def _policy(pod: Obj) -> Iterator[str]:
    if annotation(pod, NAMES.ann_migration) == NEVER:
        yield text.blockers.migration_never()


def _module(pod: Obj, module: ModuleFacts) -> Iterator[str]:
    if module.entry_point is not None:
        yield text.blockers.entry_point(export=module.entry_point)
    if not module.stored:
        yield text.blockers.digest_missing(digest=pinned_digest(pod))


def _digest(pod: Obj) -> Iterator[str]:
    """If the spec names another module than the pod runs, the pod could not be restored on any node."""
    named = pinned_digest(pod)
    for running in running_digests(pod):
        if named and running != named:
            yield text.blockers.digest_differs(running=running, named=named)


def pinned_digest(pod: Obj) -> str:
    """Returns the digest that the API server pinned when the pod was created, "" if missing."""
    return (annotation(pod, NAMES.ann_wasm_sha256) or "").lower()


def running_digests(pod: Obj) -> list[str]:
    """Returns the digests of the modules that the pod runs, as its node reports them."""
    found: dict[str, None] = {}
    for status in status_of(pod).get("containerStatuses") or []:
        digest = str(status.get("imageID") or "").rpartition(":")[2]
        if _DIGEST.fullmatch(digest):
            found[digest] = None
    return list(found)


def facts_of(pod: Obj, module: Obj | None, *, stored: bool) -> ModuleFacts:
    """Returns what the pod's Module tells, and whether its bytes are stored.

    Of older data and of inline modules it tells nothing: then the node knows whether there is an entry point.
    """
    status, digest = status_of(module or {}), pinned_digest(pod)
    known = not digest or status.get("sha256") == digest
    return ModuleFacts(entry_point_of(status.get("exports") or []) if known else None, stored)


def entry_point_of(exports: list[str]) -> str | None:
    """Returns the entry point among a Module's exports, None if it has none. The pod ABI says which one is first."""
    return next((name for name in ABI.entry_points if name in exports), None)
