"""Validates the annotations that tell Kube32 how to run, move and save a pod (specification, "Pod ABI")."""

import re
from collections.abc import Callable
from typing import Any

from kube32.api.admission import names
from kube32.api.admission.problems import Problems
from kube32.contract import ABI, CONSTANTS, NAMES, text
from kube32.formats.duration import parse_ms
from kube32.model import event_streams
from kube32.model.call_rules import budget_ms, interval_ms, size_between
from kube32.model.hardware.requests import request_of
from kube32.model.objects import Obj, annotation, metadata_of, spec_of
from kube32.model.releases import release_of
from kube32.model.topics import has_topic_limit, topics_of

_ABI = ABI.limits
_DIGEST = re.compile(r"[0-9a-f]{64}")


def annotation_path(name: str) -> str:
    """The field path of an annotation, for example "metadata.annotations[kube32.io/wasm]"."""
    return f"metadata.annotations[{name}]"


def check_annotations(annotations: dict[str, Any], problems: Problems) -> None:
    """Checks every Kube32 annotation that is set: times, sizes, policies, topics, digest, checkpoint to restore."""
    limits = problems.limits
    checks: dict[str, Callable[[str], object]] = {
        NAMES.ann_tick_interval: lambda v: _at_least(interval_ms(v), limits.pod_tick_min_ms),
        NAMES.ann_checkpoint_interval: lambda v: _at_least(parse_ms(v), limits.checkpoint_interval_min_ms),
        NAMES.ann_execution_budget: lambda v: budget_ms(v, limits),
        NAMES.ann_wasm_stack: lambda v: size_between(v, _ABI["stack_least_bytes"], _ABI["stack_most_bytes"]),
        NAMES.ann_request_bytes: lambda v: size_between(
            v, _ABI["request_bytes"], limits.pod_request_body_bytes
        ),
    }
    for name, check in checks.items():
        if name in annotations:
            try:
                check(annotations[name])
            except ValueError as e:
                problems.invalid(annotation_path(name), annotations[name], str(e))
    for name, known in (
        (NAMES.ann_migration, NAMES.migration_policies),
        (NAMES.ann_placement, NAMES.placements),
        (NAMES.ann_empty_dir, NAMES.empty_dir_policies),
        (NAMES.ann_hold_outputs, ("true", "false")),
    ):
        if name in annotations and annotations[name] not in known:
            problems.unsupported(annotation_path(name), annotations[name], known)
    _check_topics(annotations, problems)
    for old, new in NAMES.renamed_annotations.items():
        if old in annotations:
            problems.forbidden(annotation_path(old), text.validation.annotation_renamed(name=new))
    release = annotations.get(NAMES.ann_min_release)
    if release is not None and release_of(release) is None:
        problems.invalid(annotation_path(NAMES.ann_min_release), release, text.validation.release_form())
    pinned = annotations.get(NAMES.ann_wasm_sha256)
    if pinned is not None and not _DIGEST.fullmatch(pinned):
        problems.invalid(annotation_path(NAMES.ann_wasm_sha256), pinned, text.validation.digest_form())
    restore = annotations.get(NAMES.ann_restore_from)
    if restore is not None:
        problems.invalids(annotation_path(NAMES.ann_restore_from), restore, names.subdomain(restore))


def check_event_stream(old: Obj, new: Obj, problems: Problems) -> None:
    """Checks the streams of an Ingress or a Service. A stored value may be invalid, because it once had no effect."""
    name = NAMES.ann_event_stream
    value = annotation(new, name)
    if value and value != annotation(old, name) and not event_streams.is_valid(value):
        limit, topic_limit = CONSTANTS.event_stream_annotation_bytes, _ABI["topic_bytes"]
        problems.invalid(
            annotation_path(name), value, text.streams.form(limit=limit, topic_limit=topic_limit)
        )


def check_bus_settings(old: Obj, new: Obj, problems: Problems) -> None:
    """Checks the annotations of the buses that a pod, or a workload's template, requests.

    Only if its annotations are new or changed, so that an object that is already stored can still be updated.
    """
    if new.get("kind") != "Pod":
        old, new = (spec_of(obj).get("template") or {} for obj in (old, new))
        problems = problems.within("spec.template")
    annotations = metadata_of(new).get("annotations") or {}
    if not annotations or annotations == metadata_of(old).get("annotations") or problems.causes:
        return
    request = request_of(new)
    subject, _, detail = (request.error if request else "").partition(": ")
    if detail and (name := subject.rpartition(" ")[2]) in annotations:
        problems.invalid(annotation_path(name), annotations[name], detail)


def _at_least(found_ms: int, least_ms: int) -> None:
    if found_ms < least_ms:
        least = f"{least_ms // 1000}s" if least_ms >= 1000 else f"{least_ms}ms"
        raise ValueError(text.validation.duration_least(least=least))


def _check_topics(annotations: dict[str, Any], problems: Problems) -> None:
    """An empty annotation means no topics."""
    path, limits, topics = annotation_path(NAMES.ann_topics), problems.limits, topics_of(annotations)
    value = annotations.get(NAMES.ann_topics)
    most = _ABI["topic_bytes"]
    if len(topics) > limits.pod_topics and has_topic_limit(annotations):
        problems.invalid(path, value, text.validation.topics_many(count=len(topics), limit=limits.pod_topics))
    elif any(len(t.encode()) > most for t in topics):
        problems.invalid(path, value, text.validation.topic_form(limit=most))
