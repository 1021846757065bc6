"""Rules of Deployments, DaemonSets and Jobs, with kube-apiserver's error messages."""

from kube32.api.admission.fields import fill
from kube32.api.admission.modules import check_template_modules
from kube32.api.admission.problems import Problems
from kube32.api.admission.revisions import note_modules, note_revisions
from kube32.api.admission.selectors import check_selector, is_empty
from kube32.api.admission.shares import check_share
from kube32.api.kinds.pods import check_template, default_template, rewrite_volumes
from kube32.api.kinds.strategy import Strategy
from kube32.contract import Limits, Resource, text
from kube32.contract.admission import DEFAULTS, LISTS
from kube32.model.label_selectors import selects
from kube32.model.objects import Obj

_UNLIMITED = 2**31 - 1
_POLICIES = ("Always",)
_JOB_POLICIES = ("OnFailure", "Never")
_JOB_PARALLEL = 100_000
_JOB_MANAGER = "kubernetes.io/job-controller"
_JOB_FIXED = LISTS["job_immutable"]
_CONTROLLER_UID = "batch.kubernetes.io/controller-uid"
_JOB_NAME = "batch.kubernetes.io/job-name"
_LEGACY_UID, _LEGACY_NAME = "controller-uid", "job-name"


def _default_deployment(obj: Obj, limits: Limits) -> None:
    """Sets the default values of a Deployment."""
    spec = _spec_with_template(obj, limits)
    spec.setdefault("replicas", 1)
    strategy: Obj = spec.setdefault("strategy", {})
    fill(strategy, type="RollingUpdate")
    if strategy["type"] == "RollingUpdate":
        strategy["rollingUpdate"] = DEFAULTS["deployment_rolling"] | strategy.get("rollingUpdate", {})
    spec.setdefault("revisionHistoryLimit", limits.deployment_history)
    spec.setdefault("progressDeadlineSeconds", limits.deployment_progress_s)
    obj.setdefault("status", {})


def _default_daemon_set(obj: Obj, limits: Limits) -> None:
    """Sets the default values of a DaemonSet."""
    spec = _spec_with_template(obj, limits)
    strategy: Obj = spec.setdefault("updateStrategy", {})
    fill(strategy, type="RollingUpdate")
    if strategy["type"] == "RollingUpdate":
        strategy["rollingUpdate"] = DEFAULTS["daemon_rolling"] | strategy.get("rollingUpdate", {})
    spec.setdefault("revisionHistoryLimit", limits.deployment_history)
    fill(obj.setdefault("status", {}), **DEFAULTS["daemon_status"])


def _default_job(obj: Obj, limits: Limits) -> None:
    """Sets the default values of a Job."""
    spec = _spec_with_template(obj, limits)
    if "completions" not in spec and "parallelism" not in spec:
        spec["completions"] = 1
    spec.setdefault(
        "backoffLimit", _UNLIMITED if "backoffLimitPerIndex" in spec else limits.job_backoff_limit
    )
    failures = spec.get("podFailurePolicy")
    fill(
        spec,
        **DEFAULTS["job"],
        podReplacementPolicy="Failed" if failures is not None else "TerminatingOrFailed",
    )
    for rule in (failures or {}).get("rules") or ():
        for pattern in rule.get("onPodConditions") or ():
            fill(pattern, status="True")
    labels = ((spec.get("template") or {}).get("metadata") or {}).get("labels")
    if labels and not obj.setdefault("metadata", {}).get("labels"):
        obj["metadata"]["labels"] = dict(labels)
    obj.setdefault("status", {})


def _spec_with_template(obj: Obj, limits: Limits) -> Obj:
    """Returns the spec, after setting the default values of its pod template."""
    spec: Obj = obj.setdefault("spec", {})
    if "template" in spec:
        default_template(spec["template"], limits)
    return spec


def _check_deployment(obj: Obj, problems: Problems) -> None:
    """Validates a Deployment."""
    spec = _spec(obj)
    _check_selector(spec, "deployment", problems)
    _check_template(spec, "ReplicaSet", problems)
    _check_counts(
        spec, ("replicas", "minReadySeconds", "revisionHistoryLimit", "progressDeadlineSeconds"), problems
    )
    deadline = spec.get("progressDeadlineSeconds")
    if deadline is not None and 0 <= deadline <= spec.get("minReadySeconds", 0):
        message = text.validation.progress_deadline()
        problems.invalid("spec.progressDeadlineSeconds", deadline, message)
    strategy: Obj = spec.get("strategy") or {}
    rolling, path = strategy.get("rollingUpdate"), "spec.strategy.rollingUpdate"
    if strategy.get("type") == "Recreate" and rolling is not None:
        problems.forbidden(path, text.validation.recreate_rolling())
    elif rolling is not None:
        _check_shares(rolling, path, problems)
        if _is_zero(rolling.get("maxUnavailable")) and _is_zero(rolling.get("maxSurge")):
            message = text.validation.surge_both_zero()
            problems.invalid(f"{path}.maxUnavailable", rolling.get("maxUnavailable"), message)


def _check_daemon_set(obj: Obj, problems: Problems) -> None:
    """Validates a DaemonSet."""
    spec = _spec(obj)
    _check_selector(spec, "daemonset", problems)
    _check_template(spec, "DaemonSet", problems)
    _check_counts(spec, ("minReadySeconds", "revisionHistoryLimit"), problems)
    strategy: Obj = spec.get("updateStrategy") or {}
    rolling, path = strategy.get("rollingUpdate"), "spec.updateStrategy.rollingUpdate"
    if strategy.get("type") != "RollingUpdate" or rolling is None:
        return
    _check_shares(rolling, path, problems)
    unavailable, surge = (not _is_zero(rolling.get(k)) for k in ("maxUnavailable", "maxSurge"))
    if unavailable and surge:
        problems.invalid(f"{path}.maxSurge", rolling["maxSurge"], text.validation.daemon_surge_both())
    elif not unavailable and not surge:
        problems.required(f"{path}.maxUnavailable", text.validation.daemon_surge_none())


def _check_job(obj: Obj, problems: Problems) -> None:
    """Validates a Job."""
    spec = _spec(obj)
    if spec.get("selector") is None:
        problems.required("spec.selector")
    else:
        _check_matches(spec, problems)
        if not spec.get("manualSelector"):
            _check_generated(obj, problems)
    counts = (
        "parallelism",
        "completions",
        "activeDeadlineSeconds",
        "backoffLimit",
        "ttlSecondsAfterFinished",
    )
    _check_counts(spec, (*counts, "backoffLimitPerIndex", "maxFailedIndexes"), problems)
    template: Obj | None = spec.get("template")
    if template is None:
        return
    check_template(template, problems.within("spec.template"))
    policy, path = (template.get("spec") or {}).get("restartPolicy"), "spec.template.spec.restartPolicy"
    if policy == "Always":
        problems.required(path, text.validation.job_policy())
    elif spec.get("podFailurePolicy") is not None and policy != "Never":
        problems.invalid(path, policy, text.validation.job_failures_never())
    _check_indexed(spec, problems)


def _check_indexed(spec: Obj, problems: Problems) -> None:
    """Checks fields that an Indexed Job requires, and fields that only an Indexed Job may have."""
    if spec.get("completionMode") == "Indexed":
        if spec.get("completions") is None:
            problems.required("spec.completions", text.validation.job_indexed())
        if (spec.get("parallelism") or 0) > _JOB_PARALLEL:
            message = text.validation.range(low=0, high=_JOB_PARALLEL)
            problems.invalid("spec.parallelism", spec["parallelism"], message)
    else:
        for field in ("backoffLimitPerIndex", "maxFailedIndexes", "successPolicy"):
            if spec.get(field) is not None:
                problems.invalid(f"spec.{field}", spec[field], text.validation.job_indexed_only())
    if spec.get("maxFailedIndexes") is not None and spec.get("backoffLimitPerIndex") is None:
        problems.required("spec.backoffLimitPerIndex", text.validation.job_failed_indexes())


def _check_generated(obj: Obj, problems: Problems) -> None:
    """Checks that the generated labels of the pod template match the Job's uid and name."""
    meta: Obj = obj.get("metadata") or {}
    labels = _labels(_spec(obj))
    for label, value in ((_CONTROLLER_UID, meta.get("uid", "")), (_JOB_NAME, meta.get("name", ""))):
        if labels.get(label) != value:
            path = f"spec.template.metadata.labels[{label}]"
            problems.invalid(path, labels.get(label, ""), text.validation.job_label(value=value))


def generate_selector(job: Obj) -> None:
    """Generates a new Job's selector and adds the matching labels to its pod template, as kube-apiserver does."""
    spec = _spec(job)
    template = spec.get("template")
    if spec.get("manualSelector") or template is None:
        return
    meta, before = job["metadata"], _labels(spec)
    labels = dict(before)
    for own, legacy, value in (
        (_CONTROLLER_UID, _LEGACY_UID, meta["uid"]),
        (_JOB_NAME, _LEGACY_NAME, meta["name"]),
    ):
        labels.setdefault(own, value)
        labels.setdefault(legacy, value)
    template.setdefault("metadata", {})["labels"] = labels
    if (meta.get("labels") or {}) == before:
        meta["labels"] = dict(labels)
    selector = spec.setdefault("selector", {})
    selector.setdefault("matchLabels", {}).setdefault(_CONTROLLER_UID, meta["uid"])


def _check_owner_update(old: Obj, new: Obj, problems: Problems) -> None:
    """Refuses to change the selector."""
    check_template_modules(old, new, problems)
    _check_fixed(old, new, ("selector",), problems)


def _check_job_update(old: Obj, new: Obj, problems: Problems) -> None:
    """Refuses to change selector, completions and template.

    A suspended Job that has never started may still change where its pods run.
    """
    _check_fixed(old, new, _JOB_FIXED, problems)
    before, after = _spec(old), _spec(new)
    if before.get("completions") != after.get("completions"):
        _check_completions(before, after, problems)
    was, now = before.get("template") or {}, after.get("template") or {}
    if before.get("suspend") and not (old.get("status") or {}).get("startTime"):
        was, now = _unplaced(was), _unplaced(now)
    if was != now:
        problems.invalid("spec.template", after.get("template"), text.validation.immutable())


def _check_completions(before: Obj, after: Obj, problems: Problems) -> None:
    """Allows changing the completions of an Indexed Job, if they still equal its parallelism."""
    if before.get("completionMode") != "Indexed" or None in (
        before.get("completions"),
        after.get("completions"),
    ):
        problems.invalid("spec.completions", after.get("completions"), text.validation.immutable())
    elif after.get("completions") != after.get("parallelism"):
        problems.invalid("spec.completions", after.get("completions"), text.validation.job_completions())


def _unplaced(template: Obj) -> Obj:
    """Returns the template without the fields that determine where its pods run."""
    spec = {
        k: v
        for k, v in (template.get("spec") or {}).items()
        if k not in ("nodeSelector", "tolerations", "affinity", "schedulingGates")
    }
    return {**template, "metadata": {}, "spec": spec}


def _spec(obj: Obj) -> Obj:
    return obj.get("spec") or {}


def _labels(spec: Obj) -> dict[str, str]:
    return ((spec.get("template") or {}).get("metadata") or {}).get("labels") or {}


def _check_selector(spec: Obj, kind: str, problems: Problems) -> None:
    selector = spec.get("selector")
    if selector is None:
        return
    if is_empty(selector):
        problems.invalid("spec.selector", selector, text.validation.selector_empty(kind=kind))
    _check_matches(spec, problems)


def _check_matches(spec: Obj, problems: Problems) -> None:
    selector: Obj = spec["selector"]
    count = len(problems.causes)
    check_selector(selector, "spec.selector", problems)
    broken = len(problems.causes) > count
    if not broken and "template" in spec and not is_empty(selector) and not selects(selector, _labels(spec)):
        message = text.validation.selector_template()
        problems.invalid("spec.template.metadata.labels", _labels(spec), message)


def _check_template(spec: Obj, kind: str, problems: Problems) -> None:
    template = spec.get("template")
    if template is None:
        return
    check_template(template, problems.within("spec.template"))
    pod: Obj = template.get("spec") or {}
    if pod.get("restartPolicy", "Always") != "Always":
        problems.unsupported("spec.template.spec.restartPolicy", pod["restartPolicy"], _POLICIES)
    if pod.get("activeDeadlineSeconds") is not None:
        message = text.validation.deadline_owner(kind=kind)
        problems.forbidden("spec.template.spec.activeDeadlineSeconds", message)


def _check_counts(spec: Obj, fields: tuple[str, ...], problems: Problems) -> None:
    for field in fields:
        value = spec.get(field)
        if value is not None and value < 0:
            problems.invalid(f"spec.{field}", value, text.validation.not_negative())


def _check_shares(rolling: Obj, path: str, problems: Problems) -> None:
    """Checks maxUnavailable and maxSurge: each is a number or a percentage."""
    for field in ("maxUnavailable", "maxSurge"):
        check_share(rolling.get(field), f"{path}.{field}", problems, of_all=field == "maxUnavailable")


def _is_zero(share: int | str | None) -> bool:
    if isinstance(share, str):
        return share.removesuffix("%").strip("0") == ""
    return not share


def _check_fixed(old: Obj, new: Obj, fields: tuple[str, ...], problems: Problems) -> None:
    for field in fields:
        before, after = _spec(old).get(field), _spec(new).get(field)
        if before != after:
            problems.invalid(f"spec.{field}", after, text.validation.immutable())


class DeploymentStrategy(Strategy):
    """Rules of Deployment."""

    def rewrite(self, obj: Obj) -> None:
        rewrite_volumes((obj.get("spec") or {}).get("template") or {})

    def default(self, resource: Resource, obj: Obj) -> None:
        _default_deployment(obj, self.limits)

    def check(self, obj: Obj, problems: Problems) -> None:
        _check_deployment(obj, problems)

    def check_create(self, obj: Obj, problems: Problems) -> None:
        check_template_modules(None, obj, problems)

    def check_update(self, old: Obj, new: Obj, problems: Problems) -> None:
        _check_owner_update(old, new, problems)

    def allocate(self, obj: Obj, old: Obj | None = None) -> None:
        note_revisions(obj, self.modules)


class DaemonSetStrategy(Strategy):
    """Rules of DaemonSet."""

    def rewrite(self, obj: Obj) -> None:
        rewrite_volumes((obj.get("spec") or {}).get("template") or {})

    def default(self, resource: Resource, obj: Obj) -> None:
        _default_daemon_set(obj, self.limits)

    def check(self, obj: Obj, problems: Problems) -> None:
        _check_daemon_set(obj, problems)

    def check_create(self, obj: Obj, problems: Problems) -> None:
        check_template_modules(None, obj, problems)

    def check_update(self, old: Obj, new: Obj, problems: Problems) -> None:
        _check_owner_update(old, new, problems)

    def allocate(self, obj: Obj, old: Obj | None = None) -> None:
        note_modules(obj, old, self.modules)


class JobStrategy(Strategy):
    """Rules of Job."""

    def rewrite(self, obj: Obj) -> None:
        rewrite_volumes((obj.get("spec") or {}).get("template") or {})

    def default(self, resource: Resource, obj: Obj) -> None:
        _default_job(obj, self.limits)

    def complete(self, resource: Resource, obj: Obj) -> None:
        generate_selector(obj)

    def check(self, obj: Obj, problems: Problems) -> None:
        _check_job(obj, problems)

    def check_create(self, obj: Obj, problems: Problems) -> None:
        check_template_modules(None, obj, problems)

    def check_update(self, old: Obj, new: Obj, problems: Problems) -> None:
        _check_job_update(old, new, problems)

    def allocate(self, obj: Obj, old: Obj | None = None) -> None:
        # The status of a Job with another manager is that manager's.
        if _spec(obj).get("managedBy", _JOB_MANAGER) == _JOB_MANAGER:
            note_modules(obj, old, self.modules)
