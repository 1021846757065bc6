"""Tells a driver which rules can block its outputs, and which interlocks they belong to (docs/internals/rules.md)."""

from kube32.client.api import ApiClient
from kube32.contract import NAMES
from kube32.model.objects import Obj, labels_of, name_of, namespace_of


def guards_in(summary: Obj | None) -> list[str]:
    """The words of a rules file's ConfigMap. Each is an output, or the members of an interlock."""
    data = (summary or {}).get("data") or {}
    return str(data.get(NAMES.rules_guards_key, "")).split()


async def guards_of(client: ApiClient, device: Obj) -> str:
    """The annotation of its driver pod. A watch could still lack rules that were created just before the Device."""
    summaries = await client.list("ConfigMap", namespace_of(device), label_selector=NAMES.label_rules)
    return " ".join(
        f"{labels_of(summary)[NAMES.label_rules]}:{word}"
        for summary in summaries.items
        for word in guards_in(summary)
        if f",{name_of(device)}." in f",{word}"
    )


def with_guards(pod: Obj, guards: str) -> Obj:
    """A copy of the pod with this annotation, or without one if it is empty."""
    annotations = dict(pod["metadata"].get("annotations") or {})
    annotations.pop(NAMES.ann_guards, None)
    if guards:
        annotations[NAMES.ann_guards] = guards
    return {**pod, "metadata": {**pod["metadata"], "annotations": annotations}}
