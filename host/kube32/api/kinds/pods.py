"""Rules of pods and pod templates: default values, validation, and what an update may change."""

import re

from kube32.api.admission import names, volumes
from kube32.api.admission.annotations import check_annotations
from kube32.api.admission.containers import check_containers
from kube32.api.admission.fields import fill
from kube32.api.admission.identity import fill_identity
from kube32.api.admission.meta import check_annotation_keys, check_labels
from kube32.api.admission.modules import (
    changed_images,
    check_modules,
    check_pins,
    note_min_release,
    pin_changed,
    pin_module,
)
from kube32.api.admission.problems import Problems
from kube32.api.admission.protections import check_new_pod, check_relabeled_pod
from kube32.api.admission.revisions import modules_of_owner
from kube32.api.kinds.strategy import Strategy
from kube32.api.status import forbidden_because
from kube32.contract import NAMES, Limits, Resource, resource_of, text
from kube32.contract.admission import DEFAULTS, LISTS
from kube32.model.checkpoints import awaits, is_open
from kube32.model.objects import Obj, annotation, namespace_of

_EVICTING_TAINTS = (NAMES.taint_not_ready, NAMES.taint_unreachable)
_FILE_VOLUMES = LISTS["file_volumes"]
_QOS_RESOURCES = ("cpu", "memory")
_MAX_INT32 = 2**31 - 1
_NO_VALUES = ("Exists", "DoesNotExist")
_INTEGER = re.compile(r"[+-]?[0-9]{1,18}")


def default_pod(obj: Obj, limits: Limits) -> None:
    """Sets the default values of a pod."""
    spec: Obj = obj.setdefault("spec", {})
    _default_spec(spec, limits)
    default_admitted(spec)
    for container in _containers_of(spec):
        _requests(container)
    _tolerations(spec, limits)
    status = obj.setdefault("status", {})
    status.setdefault("phase", "Pending")
    status["qosClass"] = qos_class(obj)


def default_admitted(spec: Obj) -> None:
    """Sets what Kubernetes' admission adds to a new pod. An update of the spec may not change these fields."""
    fill(spec, **DEFAULTS["pod"], serviceAccountName=spec.get("serviceAccount") or NAMES.service_account)
    spec["serviceAccount"] = spec["serviceAccountName"]


def default_template(obj: Obj, limits: Limits) -> None:
    """Sets the default values of a pod template.

    Like in Kubernetes, some defaults are only set when a pod is created.
    """
    spec: Obj = obj.setdefault("spec", {})
    _default_spec(spec, limits)
    account = spec.get("serviceAccountName") or spec.get("serviceAccount")
    if account:
        spec["serviceAccountName"] = spec["serviceAccount"] = account


def _containers_of(spec: Obj) -> list[Obj]:
    """Returns the init containers and the regular containers."""
    return [*(spec.get("initContainers") or ()), *(spec.get("containers") or ())]


def _default_spec(spec: Obj, limits: Limits) -> None:
    """Sets the default values that pods and pod templates have in common."""
    fill(
        spec,
        **DEFAULTS["pod_spec"],
        terminationGracePeriodSeconds=limits.pod_termination_grace_s,
        schedulerName=NAMES.scheduler_name,
    )
    spec.setdefault("securityContext", {})
    for container in _containers_of(spec):
        _container(container)
    for volume in spec.get("volumes", ()):
        _volume(volume, limits)


def _container(container: Obj) -> None:
    fill(container, **DEFAULTS["container"])
    container.setdefault("resources", {})
    for port in container.get("ports", ()):
        fill(port, protocol="TCP")
    for env in container.get("env", ()):
        reference = (env.get("valueFrom") or {}).get("fieldRef")
        if reference is not None:
            fill(reference, apiVersion="v1")
    for probe in LISTS["probes"]:
        if probe in container:
            _probe(container[probe])


def _requests(container: Obj) -> None:
    """Copies limits to requests where a request is missing."""
    resources: Obj = container["resources"]
    if resources.get("limits"):
        requests = resources.setdefault("requests", {})
        for name, value in resources["limits"].items():
            requests.setdefault(name, value)


def _probe(probe: Obj) -> None:
    for key, value in DEFAULTS["probe"].items():
        probe[key] = probe.get(key) or value
    if "httpGet" in probe:
        fill(probe["httpGet"], **DEFAULTS["http_get"])
    if "grpc" in probe:
        probe["grpc"].setdefault("service", "")


def _volume(volume: Obj, limits: Limits) -> None:
    if set(volume) <= {"name"}:
        volume["emptyDir"] = {}
    for kind in _FILE_VOLUMES:
        if kind in volume:
            fill(volume[kind], **DEFAULTS["file_volume"])
    if "hostPath" in volume:
        volume["hostPath"].setdefault("type", "")
    _field_items(volume.get("downwardAPI"))
    for source in (volume.get("projected") or {}).get("sources") or ():
        _field_items(source.get("downwardAPI"))
        if "serviceAccountToken" in source:
            source["serviceAccountToken"].setdefault("expirationSeconds", limits.token_seconds)
    claim = (volume.get("ephemeral") or {}).get("volumeClaimTemplate")
    if claim is not None:
        fill(claim.setdefault("spec", {}), volumeMode="Filesystem")


def rewrite_volumes(pod: Obj) -> None:
    """Replaces the volume source kube32.io/sd, in a pod or template, by the claim that it means."""
    for volume in (pod.get("spec") or {}).get("volumes") or ():
        written = volume.pop(NAMES.volume_sd, None)
        if written is not None:
            volume["persistentVolumeClaim"] = {"claimName": written.get("claim") or ""}


def _field_items(source: Obj | None) -> None:
    for item in (source or {}).get("items") or ():
        if "fieldRef" in item:
            fill(item["fieldRef"], apiVersion="v1")


def _tolerations(spec: Obj, limits: Limits) -> None:
    """Adds the default tolerations, like Kubernetes' admission plugin DefaultTolerationSeconds.

    They let a pod stay for a while on a node that is not ready or unreachable.
    """
    tolerations: list[Obj] = spec.get("tolerations", [])
    missing = [key for key in _EVICTING_TAINTS if not any(_tolerates(t, key) for t in tolerations)]
    if missing:
        spec["tolerations"] = tolerations + [
            {
                "key": key,
                "operator": "Exists",
                "effect": "NoExecute",
                "tolerationSeconds": limits.pod_not_ready_toleration_s,
            }
            for key in missing
        ]


def _tolerates(toleration: Obj, key: str) -> bool:
    named = toleration.get("key") in (key, None, "")
    return named and toleration.get("effect") in ("NoExecute", None, "")


def qos_class(pod: Obj) -> str:
    """Returns the QoS class: Guaranteed, Burstable or BestEffort. It depends on the containers' cpu and memory."""
    resources = [c.get("resources") or {} for c in _containers_of(pod.get("spec") or {})]
    requests, limits = ([_of_qos(r, part) for r in resources] for part in ("requests", "limits"))
    if not any(requests) and not any(limits):
        return "BestEffort"
    guaranteed = all(len(cap) == len(_QOS_RESOURCES) for cap in limits) and requests == limits
    return "Guaranteed" if guaranteed else "Burstable"


def _of_qos(resources: Obj, part: str) -> Obj:
    return {k: v for k, v in (resources.get(part) or {}).items() if k in _QOS_RESOURCES}


def check_pod(obj: Obj, problems: Problems) -> None:
    """Checks everything about a pod that its schema does not express."""
    _check_spec(obj.get("spec") or {}, problems)
    check_annotations((obj.get("metadata") or {}).get("annotations") or {}, problems)


def check_template(template: Obj, problems: Problems) -> None:
    """Validates a pod template. `problems` must already point to the template's path."""
    meta: Obj = template.get("metadata") or {}
    check_labels(meta.get("labels") or {}, "labels", problems)
    check_annotation_keys(meta.get("annotations") or {}, "annotations", problems)
    check_pod(template, problems)


def _check_spec(spec: Obj, problems: Problems) -> None:
    mountable = volumes.check_volumes(spec.get("volumes") or [], problems)
    check_containers(spec, mountable, problems)
    _check_numbers(spec, problems)
    _check_names(spec, problems)
    check_labels(spec.get("nodeSelector") or {}, "spec.nodeSelector", problems)
    for index, toleration in enumerate(spec.get("tolerations") or ()):
        _check_toleration(toleration, f"spec.tolerations[{index}]", problems)
    for index, gate in enumerate(spec.get("readinessGates") or ()):
        kind = gate.get("conditionType", "")
        if kind:
            path = f"spec.readinessGates[{index}].conditionType"
            problems.invalids(path, kind, names.qualified_name(kind))
    _check_node_affinity(spec, problems)


def _check_numbers(spec: Obj, problems: Problems) -> None:
    grace = spec.get("terminationGracePeriodSeconds")
    if grace is not None and grace < 0:
        problems.invalid("spec.terminationGracePeriodSeconds", grace, text.validation.not_negative())
    deadline = spec.get("activeDeadlineSeconds")
    if deadline is not None:
        problems.between("spec.activeDeadlineSeconds", deadline, 1, _MAX_INT32)


def _check_names(spec: Obj, problems: Problems) -> None:
    for field, rule in (
        ("nodeName", names.subdomain),
        ("serviceAccountName", names.subdomain),
        ("priorityClassName", names.subdomain),
        ("hostname", names.label),
        ("subdomain", names.label),
    ):
        value = spec.get(field)
        if value:
            problems.invalids(f"spec.{field}", value, rule(value))


def _check_toleration(toleration: Obj, path: str, problems: Problems) -> None:
    key, value = toleration.get("key", ""), toleration.get("value", "")
    operator = toleration.get("operator", "") or "Equal"
    if key:
        problems.invalids(f"{path}.key", key, names.qualified_name(key))
    elif operator != "Exists":
        problems.invalid(f"{path}.operator", toleration.get("operator", ""), text.validation.toleration_key())
    if operator == "Exists" and value:
        problems.invalid(f"{path}.operator", value, text.validation.toleration_value())
    elif operator == "Equal":
        problems.invalids(f"{path}.operator", value, names.label_value(value))
    if toleration.get("tolerationSeconds") is not None and toleration.get("effect") != "NoExecute":
        problems.invalid(f"{path}.effect", toleration.get("effect", ""), text.validation.toleration_effect())


def _check_node_affinity(spec: Obj, problems: Problems) -> None:
    affinity: Obj = (spec.get("affinity") or {}).get("nodeAffinity") or {}
    path = "spec.affinity.nodeAffinity"
    required = affinity.get("requiredDuringSchedulingIgnoredDuringExecution")
    if required is not None:
        at = f"{path}.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms"
        for index, term in enumerate(required.get("nodeSelectorTerms") or ()):
            _check_term(term, f"{at}[{index}]", problems)
    for index, preferred in enumerate(affinity.get("preferredDuringSchedulingIgnoredDuringExecution") or ()):
        at = f"{path}.preferredDuringSchedulingIgnoredDuringExecution[{index}]"
        problems.between(f"{at}.weight", preferred.get("weight", 0), 1, 100)
        _check_term(preferred.get("preference") or {}, f"{at}.preference", problems)


def _check_term(term: Obj, path: str, problems: Problems) -> None:
    for index, rule in enumerate(term.get("matchExpressions") or ()):
        at = f"{path}.matchExpressions[{index}]"
        key, operator, values = rule.get("key", ""), rule.get("operator", ""), rule.get("values") or []
        if key:
            problems.invalids(f"{at}.key", key, names.qualified_name(key))
        if operator in ("In", "NotIn") and not values:
            problems.required(f"{at}.values", text.validation.selector_values())
        elif operator in _NO_VALUES and values:
            problems.forbidden(f"{at}.values", text.validation.selector_no_values())
        elif operator in ("Gt", "Lt") and (len(values) != 1 or not _INTEGER.fullmatch(values[0])):
            problems.required(f"{at}.values", text.validation.selector_one_number())


def _check_update(old: Obj, new: Obj, problems: Problems) -> None:
    """Refuses changes of the spec, except for a few fields.

    Allowed are another image, a shorter deadline, more tolerations, another grace period, and removing scheduling
    gates.
    """
    before: Obj = old.get("spec") or {}
    after: Obj = new.get("spec") or {}
    check_pins(old, new, problems)
    _check_deadline(before.get("activeDeadlineSeconds"), after.get("activeDeadlineSeconds"), problems)
    _check_tolerations(before.get("tolerations") or [], after.get("tolerations") or [], problems)
    _check_gates(before.get("schedulingGates") or [], after.get("schedulingGates") or [], problems)
    if _fixed(before) != _fixed(after):
        problems.forbidden("spec", text.validation.pod_update())


def _check_tolerations(before: list[Obj], after: list[Obj], problems: Problems) -> None:
    """Allows only new tolerations, and changes of tolerationSeconds."""
    kept = [_without_seconds(t) for t in after]
    if any(_without_seconds(t) not in kept for t in before):
        problems.forbidden("spec.tolerations", text.validation.tolerations_added())


def _without_seconds(toleration: Obj) -> Obj:
    return {k: v for k, v in toleration.items() if k != "tolerationSeconds"}


def _check_gates(before: list[Obj], after: list[Obj], problems: Problems) -> None:
    """Allows only the removal of scheduling gates. The pod can be scheduled once all are gone."""
    known = {g.get("name") for g in before}
    added = next((g.get("name", "") for g in after if g.get("name") not in known), None)
    if added is not None:
        problems.forbidden("spec.schedulingGates", text.validation.gates_added(gate=added))


def _check_deadline(before: int | None, after: int | None, problems: Problems) -> None:
    if before is not None and (after is None or after > before):
        problems.invalid("spec.activeDeadlineSeconds", after, text.validation.deadline_longer())


def _fixed(spec: Obj) -> Obj:
    free = (
        "activeDeadlineSeconds",
        "tolerations",
        "terminationGracePeriodSeconds",
        "schedulingGates",
        "containers",
        "initContainers",
    )
    fixed = {k: v for k, v in spec.items() if k not in free}
    for kind in ("initContainers", "containers"):
        fixed[kind] = [{k: v for k, v in c.items() if k != "image"} for c in spec.get(kind) or ()]
    return fixed


class PodStrategy(Strategy):
    """Rules of Pod."""

    answers_deleted = True

    def rewrite(self, obj: Obj) -> None:
        rewrite_volumes(obj)

    def default(self, resource: Resource, obj: Obj) -> None:
        default_pod(obj, self.limits)

    def complete(self, resource: Resource, obj: Obj) -> None:
        self._check_account(resource, obj)
        check_new_pod(self.store, obj)
        fill_identity(self.store, obj)
        pin_module(obj, self.modules, modules_of_owner(obj, self.store))
        note_min_release(obj, self.modules)

    def _check_account(self, resource: Resource, pod: Obj) -> None:
        """Checks that the pod's ServiceAccount exists.

        The default one may be missing, as it is created a little later.
        """
        account, namespace = pod["spec"].get("serviceAccountName", ""), pod["metadata"]["namespace"]
        if account in ("", NAMES.service_account):
            return
        if self.store.get(resource_of("ServiceAccount").object_key(namespace, account)) is None:
            why = text.answers.account_missing(namespace=namespace, name=account)
            raise forbidden_because(resource, pod["metadata"].get("name", ""), why)

    def check(self, obj: Obj, problems: Problems) -> None:
        check_pod(obj, problems)

    def check_create(self, obj: Obj, problems: Problems) -> None:
        check_modules(obj, problems)

    def prepare_update(self, old: Obj, new: Obj, subresource: str) -> None:
        check_relabeled_pod(self.store, old, new)
        pin_changed(old, new, self.modules)
        if not subresource:
            note_min_release(new, self.modules)

    def keep(self, old: Obj, new: Obj) -> list[str]:
        """A pod that moves goes on with its state, also if its old manifest, which does not name that, replaces it."""
        name = annotation(old, NAMES.ann_restore_from)
        if not name or annotation(new, NAMES.ann_restore_from) == name:
            return []
        checkpoint = self.store.get(resource_of("Checkpoint").object_key(namespace_of(old), name))
        if checkpoint is None or not is_open(checkpoint.obj) or not awaits(old, checkpoint.obj):
            return []
        annotations = {**(new["metadata"].get("annotations") or {}), NAMES.ann_restore_from: name}
        new["metadata"]["annotations"] = annotations
        return [text.warnings.restores(annotation=NAMES.ann_restore_from, checkpoint=name)]

    def check_update(self, old: Obj, new: Obj, problems: Problems) -> None:
        _check_update(old, new, problems)
        if changed_images(old, new):
            check_modules(new, problems)

    def validate_update(self, resource: Resource, old: Obj, new: Obj) -> list[str]:
        said = super().validate_update(resource, old, new)
        return said + [text.warnings.image(path=path) for path in changed_images(old, new)]

    def grace_s(self, obj: Obj, asked: int | None) -> int:
        """Returns the requested grace period, or the pod's own. It is 0 if no kubelet runs the pod."""
        spec = obj.get("spec") or {}
        if not spec.get("nodeName") or (obj.get("status") or {}).get("phase") in ("Succeeded", "Failed"):
            return 0
        if asked is not None:
            return asked
        own = spec.get("terminationGracePeriodSeconds")
        return self.limits.pod_termination_grace_s if own is None else max(int(own), 0)
