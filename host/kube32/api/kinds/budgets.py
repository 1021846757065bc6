"""Rules of PodDisruptionBudget, with kube-apiserver's error messages."""

from kube32.api.admission.fields import fill
from kube32.api.admission.problems import Problems
from kube32.api.admission.selectors import check_selector
from kube32.api.admission.shares import check_share
from kube32.api.kinds.strategy import Strategy
from kube32.contract import Resource, text
from kube32.contract.admission import DEFAULTS
from kube32.model.objects import Obj, spec_of

_SHARES = ("minAvailable", "maxUnavailable")


class DisruptionBudgetStrategy(Strategy):
    """Rules of PodDisruptionBudget."""

    def default(self, resource: Resource, obj: Obj) -> None:
        fill(obj.setdefault("status", {}), **DEFAULTS["budget_status"])

    def check(self, obj: Obj, problems: Problems) -> None:
        spec = spec_of(obj)
        if all(spec.get(field) is not None for field in _SHARES):
            problems.invalid("spec", spec, text.validation.budget_both())
        for field in _SHARES:
            check_share(spec.get(field), f"spec.{field}", problems, of_all=True)
        check_selector(spec.get("selector") or {}, "spec.selector", problems)
