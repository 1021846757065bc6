"""Grants a Python pod the topics that its code names, and warns of each topic that the code computes."""

from collections.abc import Iterable

from kube32.console.findings import Finding
from kube32.contract import NAMES
from kube32.model import topics
from kube32.model.objects import Obj, spec_of
from kube32.project import manifests
from kube32.python.analysis.needs import Needs

_MQTT = "mqtt."
_INPUTS = "inputs"


def grant(annotations: Obj, needs: Needs) -> None:
    """Adds the known topics to the pod's annotations."""
    _add(annotations, NAMES.ann_topics, needs.topics)
    _add(annotations, NAMES.ann_mqtt_subscribe, _of_mqtt(needs.topics))
    granted = {_MQTT + topic for topic in _listed(annotations, NAMES.ann_mqtt_subscribe)}
    # The user may have listed further topics. Spaces separate those, unless the whole entry has a grant.
    rest = (entry for entry in _listed(annotations, NAMES.ann_topics) if entry not in granted)
    _add(annotations, NAMES.ann_mqtt_subscribe, _of_mqtt(word for entry in rest for word in entry.split()))
    _add(annotations, NAMES.ann_mqtt_publish, needs.mqtt_topics)


def _of_mqtt(names: Iterable[str]) -> set[str]:
    return {name.removeprefix(_MQTT) for name in names if name.startswith(_MQTT)}


def _listed(annotations: Obj, key: str) -> list[str]:
    return topics.entries_of(str(annotations.get(key, "")))


def _add(annotations: Obj, key: str, wanted: set[str]) -> None:
    listed = _listed(annotations, key)
    if wanted:
        annotations[key] = ",".join([*listed, *sorted(wanted - set(listed))])


def _annotations_of(obj: Obj) -> Obj:
    return (manifests.pod_of(obj) or {}).get("metadata", {}).get("annotations") or {}


def lists_in(obj: Obj) -> frozenset[str]:
    """The annotations of a workload's pod, or the fields of a Device. Call it before the known topics are added."""
    return frozenset(spec_of(obj) if obj["kind"] == "Device" else _annotations_of(obj))


def warnings(obj: Obj, needs: Needs, own_lists: frozenset[str]) -> list[Finding]:
    """Names each call with a computed topic, unless the user has listed topics, in the manifest or by an option.

    Beside a granted topic it is only a note, because the call may compute that one.
    """
    if obj["kind"] == "Device":
        calls = [] if _INPUTS in own_lists else needs.unknown_topics
        return [
            place.note(f"cannot resolve the Device of {text}; list it in inputs: [NAME]")
            for place, text in calls
        ]
    known = {NAMES.ann_topics: needs.topics, NAMES.ann_mqtt_publish: needs.mqtt_topics}
    found = []
    for (place, _), key in needs.unknown_topics.items():
        granted = _listed(_annotations_of(obj), key)
        if key not in own_lists and known[key].issuperset(granted):
            message = f"this topic is not a literal, so list it in the pod's annotation {key}"
            found.append(place.note(message) if granted else place.warning(message))
    return found
