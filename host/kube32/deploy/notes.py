"""Lets `deploy` print a note only once. `check` prints all of them.

A digest of each printed note is kept in an annotation of one of the project's objects.
"""

import hashlib
from collections.abc import Iterable
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.findings import Finding, Findings, Severity
from kube32.deploy.plan import Plan
from kube32.model.objects import annotation, name_of, namespace_of
from kube32.model.projects import owners_of
from kube32.operations import objects

_ANNOTATION = "kube32.io/shown-notes"
_MOST_NOTES = 64


def digest_of(note: Finding) -> str:
    """Clusters store it. It leaves out a place with a line, because a note that moves is not new."""
    text = note.message if note.line else str(note)
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:6]


def without_shown(plan: Plan, findings: Iterable[Finding]) -> Findings:
    """Leaves out the notes that an earlier deploy has printed, and adds all notes to those that `record` keeps."""
    own = plan.inventory.objects_of(plan.project)
    shown = {digest for obj in own for digest in (annotation(obj, _ANNOTATION) or "").split(",")}
    kept = Findings()
    for finding in findings:
        if finding.severity is Severity.NOTE:
            plan.note_digests.add(digest := digest_of(finding))
            if digest in shown:
                continue
        kept.add(finding)
    return kept


async def record(cluster: Cluster, plan: Plan) -> None:
    """If this fails, as on a full store, the next deploy prints the notes again."""
    candidates = [(step.manifest, step.before) for step in plan.steps]
    if plan.main and plan.main.kind == "Deployment":
        candidates.append((plan.main.manifest, plan.main.before))
    digests = ",".join(sorted(plan.note_digests)[:_MOST_NOTES]) or None
    for manifest, before in candidates:
        if not plan.project or owners_of(manifest) != [plan.project]:
            continue
        if annotation(before, _ANNOTATION) != digests:
            patch = {"metadata": {"annotations": {_ANNOTATION: digests}}}
            with suppress(ApiError):
                namespace = namespace_of(manifest) or cluster.namespace
                await cluster.client.patch(
                    objects.resource_for(manifest), name_of(manifest), patch, namespace
                )
        digests = None  # only the first has them
