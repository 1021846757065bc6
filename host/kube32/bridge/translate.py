"""Translates a Kubernetes pod into its copy for the site."""

import copy
import hashlib
import json
from collections.abc import Iterator

from kube32.bridge import names
from kube32.client.ownership import Owner
from kube32.client.status import difference
from kube32.contract import NAMES
from kube32.model.objects import (
    Obj,
    annotation,
    containers,
    controller_of,
    key_of,
    labels_of,
    metadata_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    uid_of,
)
from kube32.model.pins import is_pin

# Kubernetes or the bridge has acted on these fields, so they do not reach the site.
_HANDLED = frozenset(
    (
        *(
            "affinity",
            "nodeName",
            "nodeSelector",
            "schedulerName",
            "tolerations",
            "topologySpreadConstraints",
        ),
        *("overhead", "preemptionPolicy", "priority", "priorityClassName", "runtimeClassName"),
        *(
            "automountServiceAccountToken",
            "imagePullSecrets",
            "readinessGates",
            "serviceAccount",
            "serviceAccountName",
        ),
    )
)
_VOLUME_FIELDS = frozenset(("name", "configMap", "downwardAPI", "emptyDir", "projected", "secret"))
_PROJECTIONS = frozenset(("configMap", "downwardAPI", "secret"))
# Kubernetes adds this volume to every pod, for an API that modules have no socket to reach.
_TOKEN_VOLUME = "kube-api-access-"
_NOT_COPIED = (names.PREFIX, names.SITE_NODE, NAMES.ann_former_uids, "kubectl.kubernetes.io/last-applied")
# The site changes these after the pod's creation.
_COPIED_ONCE = (NAMES.ann_wasm_base64, NAMES.ann_restore_from)

# Besides the spec, these annotations decide what a pod does.
_OF_TEMPLATE = ("kube32.io/", "batch.kubernetes.io/job-completion-index")


class Refused(Exception):
    """A pod cannot run in the site. str() names the cause; `reason` is its containers' waiting reason."""

    def __init__(self, message: str, reason: str = "CreateContainerConfigError") -> None:
        super().__init__(message)
        self.reason = reason


def site_pod(pod: Obj, owner: Owner) -> Obj:
    """Returns the copy, with the pod's images as written. Raises Refused."""
    namespace, name = names.site_key(key_of(pod))
    made = owner.new("Pod", name, namespace)
    made["spec"] = _spec(pod)
    made["spec"]["automountServiceAccountToken"] = False
    if (wanted := annotation(pod, names.SITE_NODE)) is not None:
        made["spec"]["nodeSelector"] = _node_selector(wanted)
    _check_volumes(made)
    made["metadata"]["labels"] = labels_of(pod) | owner.labels
    made["metadata"]["labels"].pop(names.ORPHAN, None)
    made["metadata"]["annotations"] = _annotations(pod) | _identity(pod, made)
    return made


def _node_selector(wanted: str) -> dict[str, str]:
    if "=" not in wanted:
        return {"kubernetes.io/hostname": wanted.strip()}
    terms = [term.partition("=") for term in wanted.split(",")]
    if not all(equals for _, equals, _ in terms):
        raise Refused(f'annotation {names.SITE_NODE}: "{wanted}" is neither a node name nor KEY=VALUE,...')
    return {key.strip(): value.strip() for key, _, value in terms}


def _spec(pod: Obj) -> Obj:
    """The spec without the handled fields and the token volume."""
    spec = copy.deepcopy({key: value for key, value in spec_of(pod).items() if key not in _HANDLED})
    volumes = spec.get("volumes") or []
    tokens = {v["name"] for v in volumes if v["name"].startswith(_TOKEN_VOLUME) and "projected" in v}
    volumes[:] = [volume for volume in volumes if volume["name"] not in tokens]
    for container in containers({"spec": spec}, init=True):
        mounts = container.get("volumeMounts") or []
        mounts[:] = [mount for mount in mounts if mount["name"] not in tokens]
    return spec


def _check_volumes(pod: Obj) -> None:
    for volume in spec_of(pod).get("volumes") or ():
        projected = {kind for source in _projections(volume) for kind in source}
        if kinds := (volume.keys() - _VOLUME_FIELDS) | (projected - _PROJECTIONS):
            raise Refused(
                f'volume "{volume["name"]}": {min(kinds)} is not supported in a site; '
                "use configMap, secret, downwardAPI or emptyDir"
            )


def _projections(volume: Obj) -> list[Obj]:
    return (volume.get("projected") or {}).get("sources") or []


def _identity(pod: Obj, made: Obj) -> dict[str, str]:
    """Points the copy's downward API at annotations with the pod's Kubernetes identity, and returns those."""
    values = {
        "metadata.namespace": namespace_of(pod),
        "metadata.uid": uid_of(pod),
        "spec.nodeName": node_of(pod),
        "spec.serviceAccountName": spec_of(pod).get("serviceAccountName", ""),
    }
    annotations = {names.UID: uid_of(pod)}
    for reference in _field_references(made):
        if (path := reference.get("fieldPath")) in values:
            name = names.PREFIX + path.partition(".")[2].lower()
            annotations[name] = values[path]
            reference["fieldPath"] = f"metadata.annotations['{name}']"
    return annotations


def _field_references(pod: Obj) -> Iterator[Obj]:
    for container in containers(pod, init=True):
        for variable in container.get("env") or ():
            yield (variable.get("valueFrom") or {}).get("fieldRef") or {}
    for volume in spec_of(pod).get("volumes") or ():
        for source in (volume, *_projections(volume)):
            for item in (source.get("downwardAPI") or {}).get("items") or ():
                yield item.get("fieldRef") or {}


def _annotations(pod: Obj) -> dict[str, str]:
    copied = {
        name: value
        for name, value in (metadata_of(pod).get("annotations") or {}).items()
        if not name.startswith(_NOT_COPIED) and not is_pin(name)
    }
    source = {"images": images_of(pod), "annotations": sorted(copied), "template": template_of(pod)}
    return copied | {names.SOURCE: json.dumps(source, separators=(",", ":"))}


def template_of(pod: Obj) -> dict[str, str]:
    """Returns a value that is equal for pods that can replace each other: the UID of their controller, and a hash."""
    controller = (controller_of(pod) or {}).get("uid", "")
    annotations = metadata_of(pod).get("annotations") or {}
    content = (
        "" if controller else name_of(pod),
        labels_of(pod).get("controller-revision-hash"),
        {name: value for name, value in annotations.items() if name.startswith(_OF_TEMPLATE)},
        _spec(pod),
    )
    digest = hashlib.sha256(json.dumps(content, sort_keys=True).encode()).hexdigest()
    return {"controller": controller, "hash": digest[:32]}


def template_of_copy(existing: Obj) -> dict[str, str]:
    """Returns `template_of` its pod. It is {} until a copy of an older bridge has been updated."""
    return dict(json.loads(annotation(existing, names.SOURCE) or "{}").get("template") or {})


def images_of(pod: Obj) -> dict[str, str]:
    """Returns the images by container name."""
    return {container["name"]: container["image"] for container in containers(pod, init=True)}


def changes(pod: Obj, existing: Obj, owner: Owner) -> Obj:
    """Returns the strategic merge patch that updates a copy; {} if it is current. Raises Refused."""
    if spec_of(pod).get("ephemeralContainers"):
        raise Refused("a site does not support spec.ephemeralContainers")
    wanted = annotation(pod, names.SITE_NODE)
    if (None if wanted is None else _node_selector(wanted)) != spec_of(existing).get("nodeSelector"):
        raise Refused(f"annotation {names.SITE_NODE} cannot be changed on an existing pod; recreate the pod")
    source = json.loads(annotation(existing, names.SOURCE) or "{}")
    before = {name: annotation(existing, name) for name in (*source.get("annotations", ()), names.SOURCE)}
    annotations = {k: v for k, v in difference(before, _annotations(pod)).items() if k not in _COPIED_ONCE}
    labels = difference(labels_of(existing), labels_of(pod) | owner.labels)
    metadata = {
        "labels": {name: value for name, value in labels.items() if name != names.ORPHAN},
        "annotations": annotations,
    }
    images = source.get("images") or images_of(pod)
    spec: Obj = {
        field: [
            {key: container[key] for key in ("name", "image", "imagePullPolicy")}
            for container in spec_of(pod).get(field) or ()
            if container["image"] != images.get(container["name"])
        ]
        for field in ("initContainers", "containers")
    }
    if (deadline := spec_of(pod).get("activeDeadlineSeconds")) != spec_of(existing).get(
        "activeDeadlineSeconds"
    ):
        spec["activeDeadlineSeconds"] = deadline
    return _filled({"metadata": _filled(metadata), "spec": _filled(spec)})


def _filled(fields: Obj) -> Obj:
    return {key: value for key, value in fields.items() if value}
