"""Which projects an object belongs to (docs/reference/projects.md)."""

from kube32.contract import NAMES
from kube32.formats.objects import Obj, annotation, labels_of

SHARED_WITH = NAMES.ann_shared_with
"""The annotation with the projects that list an object, besides the one in its label."""
WORKLOADS = ("Deployment", "DaemonSet", "Job", "Pod")


def owners_of(obj: Obj) -> list[str]:
    """The project in the label comes first. Without the label, there are none."""
    if not (first := labels_of(obj).get(NAMES.label_project)):
        return []
    return [first, *filter(None, (annotation(obj, SHARED_WITH) or "").split(","))]
