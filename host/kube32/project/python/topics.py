"""Grants a Python pod the topics that its code names, and warns of each topic that the code computes."""

from collections.abc import Iterable

from kube32.console.findings import Finding
from kube32.contract import NAMES
from kube32.model import topics
from kube32.model.objects import Obj, spec_of
from kube32.project import manifests
from kube32.python.analysis import certainty
from kube32.python.analysis.needs import Needs

_MQTT = "mqtt."
_INPUTS = "inputs"


def grant(annotations: Obj, needs: Needs) -> None:
    """Adds the known topics to the pod's annotations. A list of the user's replaces the filters of computed ones."""
    for key in (NAMES.ann_topics, NAMES.ann_mqtt_publish):
        if key not in annotations:
            _add(annotations, key, _filters_for(needs, key))
    _add(annotations, NAMES.ann_topics, needs.topics)
    _add(annotations, NAMES.ann_mqtt_subscribe, _of_mqtt(needs.topics))
    granted = {_MQTT + topic for topic in _listed(annotations, NAMES.ann_mqtt_subscribe)}
    # The user may have listed further topics. Spaces separate those, unless the whole entry has a grant.
    rest = (entry for entry in _listed(annotations, NAMES.ann_topics) if entry not in granted)
    _add(annotations, NAMES.ann_mqtt_subscribe, _of_mqtt(word for entry in rest for word in entry.split()))
    _add(annotations, NAMES.ann_mqtt_publish, needs.mqtt_topics)


def _filters_for(needs: Needs, key: str) -> set[str]:
    return {entry for call, entry in needs.topic_filters.items() if needs.unknown_topics[call] == key}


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


def warnings(
    obj: Obj, needs: Needs, own_lists: frozenset[str], *, knows_options: bool = False
) -> list[Finding]:
    """Names each call with a computed topic, unless the user has listed topics, in the manifest or by an option.

    Beside a granted topic it is only a note, because the call may compute that one. Without any, the call cannot
    work, which is certain for a subscription only if the caller `knows_options` of earlier deployments.
    """
    if obj["kind"] == "Device":
        calls = [] if _INPUTS in own_lists else needs.unknown_topics
        return [
            place.note(f"cannot resolve the Device of {text}; list it in inputs: [NAME]")
            for place, text in calls
        ]
    known = {NAMES.ann_topics: needs.topics, NAMES.ann_mqtt_publish: needs.mqtt_topics}
    found = []
    for (place, text), key in needs.unknown_topics.items():
        granted = _listed(_annotations_of(obj), key)
        if key in own_lists or not (known[key] | _filters_for(needs, key)).issuperset(granted):
            continue
        message = f"this topic is not a literal, so list it in the pod's annotation {key}"
        if (entry := needs.topic_filters.get((place, text))) in granted:
            message = (
                f"this topic is computed, so the pod gets {entry}; list any other in its annotation {key}"
            )
        if granted:
            found.append(place.note(message))
        elif knows_options or key == NAMES.ann_mqtt_publish:
            found.append(certainty.failure(place, message))
        else:
            found.append(place.warning(message))
    return found
