"""The objects that a migration's target reads from the cluster, because the snapshot does not hold their data."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from kube32.contract import NAMES, text
from kube32.model.objects import Obj, containers, spec_of

_ACCOUNT = "ServiceAccount"
_KINDS = {"configMap": "ConfigMap", "secret": "Secret"}


@dataclass(frozen=True, slots=True)
class Input:
    """An object in the pod's namespace that the container cannot start without, and the keys that it must have."""

    kind: str
    name: str
    keys: tuple[str, ...] = ()

    def is_read_again(self, footprint: Mapping[str, object]) -> bool:
        """A node reports configBytes 0 for configuration that its snapshot omits. Tokens are never in a snapshot."""
        return self.kind == _ACCOUNT or footprint.get("configBytes") == 0

    def blockers(self, found: Obj | None) -> list[str]:
        """What is missing, given the stored object."""
        if found is None:
            return [text.migration.object_missing(kind=self.kind, name=self.name)]
        has = {*(found.get("data") or ()), *(found.get("binaryData") or ())}
        missing = (key for key in self.keys if key not in has)
        return [text.migration.key_missing(kind=self.kind, name=self.name, key=key) for key in missing]


def inputs_of(pod: Obj) -> list[Input]:
    """The required inputs of the pod's first container: variables, then mounted volumes."""
    return list(dict.fromkeys(_inputs(pod, containers(pod)[0])))


def _inputs(pod: Obj, container: Obj) -> Iterator[Input]:
    for entry in container.get("envFrom") or ():
        yield from _required(entry, "Ref")
    for entry in container.get("env") or ():
        yield from _required(entry.get("valueFrom") or {}, "KeyRef")
    mounted = {mount.get("name") for mount in container.get("volumeMounts") or ()}
    for volume in spec_of(pod).get("volumes") or ():
        if volume.get("name") not in mounted:
            continue
        for source in (volume, *((volume.get("projected") or {}).get("sources") or ())):
            yield from _required(source, "")
            if source.get("serviceAccountToken") is not None:
                yield Input(_ACCOUNT, str(spec_of(pod).get("serviceAccountName") or NAMES.service_account))


def _required(source: Obj, suffix: str) -> Iterator[Input]:
    for field, kind in _KINDS.items():
        reference = source.get(field + suffix) or {}
        name = reference.get("secretName") or reference.get("name")
        if name and not reference.get("optional"):
            items = (reference, *(reference.get("items") or ()))
            yield Input(kind, str(name), tuple(str(item["key"]) for item in items if item.get("key")))
