"""Rules of Role, ClusterRole and their bindings, with kube-apiserver's error messages."""

from kube32.api.admission import names
from kube32.api.admission.fields import fill
from kube32.api.admission.problems import Problems
from kube32.api.admission.selectors import check_selector
from kube32.api.kinds.strategy import Strategy
from kube32.contract import Resource, text
from kube32.contract.rbac import GROUP as RBAC
from kube32.model.objects import Obj

_SUBJECTS = ("User", "Group", "ServiceAccount")


class RoleStrategy(Strategy):
    """Rules of Role. Its rules cannot refer to URL paths (nonResourceURLs)."""

    def check(self, obj: Obj, problems: Problems) -> None:
        for index, rule in enumerate(obj.get("rules") or ()):
            _check_rule(rule, f"rules[{index}]", True, problems)


class ClusterRoleStrategy(Strategy):
    """Rules of ClusterRole."""

    def check(self, obj: Obj, problems: Problems) -> None:
        for index, rule in enumerate(obj.get("rules") or ()):
            _check_rule(rule, f"rules[{index}]", False, problems)
        aggregation = obj.get("aggregationRule")
        if aggregation is None:
            return
        selectors, path = (
            aggregation.get("clusterRoleSelectors") or [],
            "aggregationRule.clusterRoleSelectors",
        )
        if not selectors:
            problems.required(path, text.validation.aggregation_none())
        for index, selector in enumerate(selectors):
            check_selector(selector, f"{path}[{index}]", problems)


class RoleBindingStrategy(Strategy):
    """Rules of RoleBinding."""

    roles: tuple[str, ...] = ("Role", "ClusterRole")

    def default(self, resource: Resource, obj: Obj) -> None:
        if "roleRef" in obj:
            fill(obj["roleRef"], apiGroup=RBAC)
        for subject in obj.get("subjects") or ():
            if subject.get("kind") in ("User", "Group"):
                fill(subject, apiGroup=RBAC)

    def check(self, obj: Obj, problems: Problems) -> None:
        _check_binding(obj, self.roles, problems)

    def check_update(self, old: Obj, new: Obj, problems: Problems) -> None:
        """Refuses to change the role of a binding."""
        if old.get("roleRef") != new.get("roleRef"):
            problems.invalid("roleRef", new.get("roleRef"), text.validation.role_ref())


class ClusterRoleBindingStrategy(RoleBindingStrategy):
    """Rules of ClusterRoleBinding."""

    roles = ("ClusterRole",)


def _check_rule(rule: Obj, path: str, namespaced: bool, problems: Problems) -> None:
    paths = rule.get("nonResourceURLs") or []
    if paths:
        if namespaced:
            problems.invalid(f"{path}.nonResourceURLs", paths, text.validation.rule_namespaced())
        if any(rule.get(field) for field in ("apiGroups", "resources", "resourceNames")):
            problems.invalid(f"{path}.nonResourceURLs", paths, text.validation.rule_both())
        return
    if not rule.get("apiGroups"):
        problems.required(f"{path}.apiGroups", text.validation.rule_groups())
    if not rule.get("resources"):
        problems.required(f"{path}.resources", text.validation.rule_resources())


def _check_binding(obj: Obj, kinds: tuple[str, ...], problems: Problems) -> None:
    role: Obj = obj.get("roleRef") or {}
    if role.get("apiGroup", RBAC) not in ("", RBAC):
        problems.unsupported("roleRef.apiGroup", role["apiGroup"], (RBAC,))
    if role.get("kind") and role["kind"] not in kinds:
        problems.unsupported("roleRef.kind", role["kind"], kinds)
    if role.get("name"):
        problems.invalids("roleRef.name", role["name"], names.path_segment(role["name"]))
    for index, subject in enumerate(obj.get("subjects") or ()):
        _check_subject(subject, f"subjects[{index}]", problems, anywhere="Role" not in kinds)


def _check_subject(subject: Obj, path: str, problems: Problems, *, anywhere: bool) -> None:
    kind, name, group = (subject.get(key) or "" for key in ("kind", "name", "apiGroup"))
    if kind == "ServiceAccount":
        if name:
            problems.invalids(f"{path}.name", name, names.subdomain(name))
        if group:
            problems.unsupported(f"{path}.apiGroup", group, ("",))
        # In a RoleBinding the account is of the binding's own namespace by default.
        if anywhere and not subject.get("namespace"):
            problems.required(f"{path}.namespace")
    elif kind in _SUBJECTS:
        if group != RBAC:
            problems.unsupported(f"{path}.apiGroup", group, (RBAC,))
    elif kind:
        problems.unsupported(f"{path}.kind", kind, _SUBJECTS)
