"""Which projects an object belongs to (docs/reference/projects.md)."""

from kube32.contract import NAMES
from kube32.model.objects import Obj, annotation, labels_of

SHARED_WITH = NAMES.ann_shared_with
"""The annotation with the projects that list an object, besides the one in its label."""
WORKLOADS = ("Deployment", "DaemonSet", "Job", "Pod")
COMPONENT = NAMES.label_component
PAGE_COMPONENT, RULES_COMPONENT = NAMES.component_page, NAMES.component_rules
"""Its values on the objects of a project's page, and on a pod that runs rules."""
LAYOUT_COMPONENT, LAYOUT_KEY = "project-layout", "layout.json"
"""Its value on the ConfigMap with a project's layout, and the key of that layout."""


def is_of_page(obj: Obj) -> bool:
    """Whether it is the Deployment, the pod or a Service of a project's page."""
    return labels_of(obj).get(COMPONENT) == PAGE_COMPONENT


def is_layout(obj: Obj) -> bool:
    """Whether it is the ConfigMap with a project's layout."""
    return labels_of(obj).get(COMPONENT) == LAYOUT_COMPONENT


def owners_of(obj: Obj) -> list[str]:
    """The project in the label comes first. Without the label, there are none."""
    if not (first := labels_of(obj).get(NAMES.label_project)):
        return []
    return [first, *filter(None, (annotation(obj, SHARED_WITH) or "").split(","))]


def zone_of(obj: Obj) -> str:
    """The time zone in a summary of rules, or on another object of a project; or ""."""
    data = (obj.get("data") or {}) if NAMES.label_rules in labels_of(obj) else {}
    return data.get("timezone") or data.get("log-timezone") or annotation(obj, NAMES.ann_timezone) or ""


def project_of(obj: Obj) -> str:
    """The project that owns an object, or ""."""
    return str(labels_of(obj).get(NAMES.label_project, ""))
