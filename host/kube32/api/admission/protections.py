"""Refuses protections that Kube32 cannot enforce, and new pods that break those of other objects."""

from kube32.api.admission.problems import Problems
from kube32.api.status import forbidden_because
from kube32.contract import ABI, NAMES, Limits, Resource, resource_of, text
from kube32.model.objects import (
    Obj,
    annotation,
    containers,
    controller_of,
    is_finished,
    labels_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
)
from kube32.model.protections import unenforced
from kube32.store import Store

POD_SECURITY_LABEL = "pod-security.kubernetes.io/enforce"


def refuse_unenforced(resource: Resource, old: Obj | None, new: Obj, limits: Limits) -> None:
    """Raises ApiFailure 422. It accepts what `old` already has, so that a stored object can be repaired."""
    known = unenforced(resource.builtin, old or {})
    problems = Problems(limits)
    for path, cause in unenforced(resource.builtin, new).items():
        if path not in known:
            problems.forbidden(path, cause)
    problems.refuse(resource, new)


def check_new_pod(store: Store, pod: Obj) -> None:
    """Raises ApiFailure 403 if its Namespace, its node, its ServiceAccount or one of its PVCs forbids the pod."""
    cause = (
        _by_namespace(store, pod) or _by_node(store, pod) or _by_account(store, pod) or _by_claims(store, pod)
    )
    if cause:
        raise forbidden_because(resource_of("Pod"), name_of(pod), cause)


def check_relabeled_pod(store: Store, old: Obj, new: Obj) -> None:
    """Raises ApiFailure 403 if the pod's Namespace allows its capabilities only with the label that it loses."""
    if _is_confined(old) and not _is_confined(new) and (cause := _by_namespace(store, new)):
        raise forbidden_because(resource_of("Pod"), name_of(new), cause)


def _is_confined(pod: Obj) -> bool:
    """Nodes let such a pod call only Devices and its project's rules, whatever its module is.

    A page finds those rules by its own name, which could form an outside host's name if it had a dot.
    """
    component = labels_of(pod).get(NAMES.label_component)
    is_page = component == NAMES.component_page and "." not in name_of(pod)
    return is_page or component == NAMES.component_rules


def _stored(store: Store, kind: str, namespace: str, name: str) -> Obj:
    entry = store.get(resource_of(kind).object_key(namespace, name))
    return {} if entry is None else entry.obj


def _by_namespace(store: Store, pod: Obj) -> str:
    """The levels baseline and restricted allow none of Kube32's capabilities, and so no host port either.

    Only a confined pod may make calls.
    """
    namespace = _stored(store, "Namespace", "", namespace_of(pod))
    if labels_of(namespace).get(POD_SECURITY_LABEL, "") in ("", "privileged"):
        return ""
    forbidden = [grant for name, grant in ABI.grants.items() if not (name == "call" and _is_confined(pod))]
    for container in containers(pod, init=True):
        capabilities = (container.get("securityContext") or {}).get("capabilities") or {}
        for capability in capabilities.get("add") or ():
            if any(grant.asked(set(), {capability}) for grant in forbidden):
                return text.protections.pod_security(capability=capability)
    return ""


def _by_node(store: Store, pod: Obj) -> str:
    """No scheduler sees a pod that names its node. For a project, `deploy --node` overrides the selector."""
    labels = labels_of(_stored(store, "Node", "", node_of(pod)))
    if not labels or (spec_of(pod).get("nodeSelector") or {}).items() <= labels.items():
        return ""
    reference = controller_of(pod) or {}
    kind = "Job" if reference.get("kind") == "Job" else "Deployment"
    owner = _stored(store, kind, namespace_of(pod), reference.get("name", ""))
    is_of_project = NAMES.label_project in labels_of(owner or pod)
    return "" if is_of_project else text.protections.node_selector(node=node_of(pod))


def _by_account(store: Store, pod: Obj) -> str:
    account = _stored(store, "ServiceAccount", namespace_of(pod), spec_of(pod).get("serviceAccountName", ""))
    return next(iter(unenforced("ServiceAccount", account).values()), "")


def _by_claims(store: Store, pod: Obj) -> str:
    namespace = namespace_of(pod)
    for name in _claims_of(pod):
        claim = _stored(store, "PersistentVolumeClaim", namespace, name)
        if holder := _other_holder(store, pod, claim):
            return text.protections.files_elsewhere(claim=name, node=holder)
        if "ReadWriteOncePod" not in (spec_of(claim).get("accessModes") or ()):
            continue
        for entry in store.scan(resource_of("Pod").object_key(namespace, ""))[0]:
            other = entry.obj
            if name in _claims_of(other) and not is_finished(other) and name_of(other) != name_of(pod):
                return text.protections.single_pod(pod=name_of(other))
    return ""


def _other_holder(store: Store, pod: Obj, claim: Obj) -> str:
    """The node that has the PVC's files if the pod names another one, or "". A DaemonSet has files on each node."""
    holder = annotation(claim, NAMES.ann_selected_node) or ""
    allowed = ("", holder, annotation(claim, NAMES.ann_without_files_on))
    if node_of(pod) in allowed or (controller_of(pod) or {}).get("kind") == "DaemonSet":
        return ""
    return holder if _stored(store, "Node", "", holder) else ""


def _claims_of(pod: Obj) -> list[str]:
    sources = (volume.get("persistentVolumeClaim") or {} for volume in spec_of(pod).get("volumes") or ())
    return [source["claimName"] for source in sources if source.get("claimName")]
