"""Rules of PersistentVolumeClaims and StorageClasses, with kube-apiserver's error messages."""

from kube32.api.admission import names
from kube32.api.admission.fields import fill
from kube32.api.admission.problems import Problems
from kube32.api.admission.selectors import check_selector
from kube32.api.kinds.strategy import Strategy
from kube32.contract import NAMES, Resource, resource_of, text
from kube32.contract.admission import LISTS
from kube32.formats import quantity
from kube32.model.objects import Obj

_MODES = LISTS["access_modes"]
_KAIRON_RESTORES = "machinesnapshotrestores.kairon.zyvor.dev"
_VOLUME_MODES = ("Block", "Filesystem")


class ClaimStrategy(Strategy):
    """Rules of PersistentVolumeClaim."""

    answers_deleted = True

    def prepare_create(self, obj: Obj) -> None:
        """A new claim is Pending. Like in Kubernetes, a finalizer protects it before any pod can use it."""
        meta = obj["metadata"]
        finalizers = list(meta.get("finalizers") or ())
        if NAMES.finalizer_pvc not in finalizers:
            meta["finalizers"] = [*finalizers, NAMES.finalizer_pvc]
        obj["status"] = {"phase": "Pending"}

    def default(self, resource: Resource, obj: Obj) -> None:
        """Sets the default StorageClass, whose storage is on the nodes, unless the claim names one or none ("")."""
        spec: Obj = obj.setdefault("spec", {})
        fill(spec, volumeMode="Filesystem")
        spec.setdefault("storageClassName", self._default_class())
        obj.setdefault("status", {}).setdefault("phase", "Pending")

    def _default_class(self) -> str:
        """The default StorageClass, the newest if there are several."""
        found = [entry.obj["metadata"] for entry in self.store.scan(resource_of("StorageClass").prefix)[0]]
        found = [
            meta for meta in found if (meta.get("annotations") or {}).get(NAMES.ann_default_class) == "true"
        ]
        newest = max(
            found, key=lambda meta: (meta.get("creationTimestamp") or "", meta["name"]), default=None
        )
        return NAMES.storage_class if newest is None else str(newest["name"])

    def check(self, obj: Obj, problems: Problems) -> None:
        spec: Obj = obj.get("spec") or {}
        modes = spec.get("accessModes") or []
        if not modes:
            problems.required("spec.accessModes", text.validation.access_mode_none())
        for mode in modes:
            if mode not in _MODES:
                problems.unsupported("spec.accessModes", mode, _MODES)
        if "ReadWriteOncePod" in modes and len(modes) > 1:
            problems.forbidden("spec.accessModes", text.validation.access_mode_alone())
        asked = ((spec.get("resources") or {}).get("requests") or {}).get("storage")
        if asked is None:
            problems.required("spec.resources[storage]")
        elif quantity.parse(asked) <= 0:
            problems.invalid("spec.resources[storage]", asked, text.validation.greater_zero())
        if spec.get("storageClassName"):
            problems.invalids(
                "spec.storageClassName", spec["storageClassName"], names.subdomain(spec["storageClassName"])
            )
        if spec.get("volumeMode", "Filesystem") not in _VOLUME_MODES:
            problems.unsupported("spec.volumeMode", spec["volumeMode"], _VOLUME_MODES)
        check_selector(spec.get("selector") or {}, "spec.selector", problems)

    def check_create(self, obj: Obj, problems: Problems) -> None:
        """Refuses a source for a node's storage. Whoever takes the empty volume for a copy may delete the original."""
        spec: Obj = obj.get("spec") or {}
        for field in ("dataSource", "dataSourceRef"):
            if not spec.get(field) or self._is_restored_by_kairon(spec[field]):
                continue
            if self._is_on_nodes(spec.get("storageClassName") or ""):
                problems.forbidden(f"spec.{field}", text.validation.claim_source())

    def _is_restored_by_kairon(self, source: Obj) -> bool:
        """Kairon fills a machine's volume from a VolumeSnapshot, if it is installed."""
        key = resource_of("CustomResourceDefinition").object_key("", _KAIRON_RESTORES)
        return source.get("kind") == "VolumeSnapshot" and self.store.get(key) is not None

    def _is_on_nodes(self, storage_class: str) -> bool:
        found = self.store.get(resource_of("StorageClass").object_key("", storage_class))
        if found is None:
            return storage_class == NAMES.storage_class
        return bool(found.obj.get("provisioner") == NAMES.storage_provisioner)

    def check_update(self, old: Obj, new: Obj, problems: Problems) -> None:
        """Refuses changes of the spec, except for binding a volume and, once bound, for requesting more storage.

        What a claim asks for that was made for a pod, nobody has said so far: its manifest may come later.
        """
        before, after = dict(old.get("spec") or {}), dict(new.get("spec") or {})
        made = NAMES.ann_made_for in ((old.get("metadata") or {}).get("annotations") or {})
        if made:
            for spec in (before, after):
                spec.pop("accessModes", None)
                spec["resources"] = {}
        if not before.get("volumeName"):
            before.pop("volumeName", None)
            after.pop("volumeName", None)
        if before.get("storageClassName") is None:
            after.pop("storageClassName", None)
        bound = (old.get("status") or {}).get("phase") == "Bound"
        if bound:
            for spec in (before, after):
                spec["resources"] = {**(spec.get("resources") or {}), "requests": {}}
        if before != after:
            problems.forbidden("spec", text.validation.claim_fixed())
        if bound and not made:
            _check_size(old, new, problems)


class StorageClassStrategy(Strategy):
    """Rules of StorageClass."""

    def default(self, resource: Resource, obj: Obj) -> None:
        own = obj.get("provisioner") == NAMES.storage_provisioner
        fill(obj, reclaimPolicy="Delete", volumeBindingMode="WaitForFirstConsumer" if own else "Immediate")

    def check_update(self, old: Obj, new: Obj, problems: Problems) -> None:
        """Refuses to change what claims of this class were made by."""
        for field in ("parameters", "provisioner", "reclaimPolicy", "volumeBindingMode"):
            if (old.get(field) or None) != (new.get(field) or None):
                problems.forbidden(field, text.validation.class_fixed(field=field))


def _check_size(old: Obj, new: Obj, problems: Problems) -> None:
    held = ((old.get("status") or {}).get("capacity") or {}).get("storage")
    asked = (((new.get("spec") or {}).get("resources") or {}).get("requests") or {}).get("storage")
    if held and asked and quantity.parse(asked) < quantity.parse(held):
        problems.forbidden("spec.resources.requests.storage", text.validation.claim_smaller())
