"""Lets `deploy` print a note only once. `check` prints all of them.

A digest of each printed note is kept in an annotation of one of the project's objects.
"""

import hashlib
import re
from collections.abc import Iterable
from contextlib import suppress

from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.console.findings import Note
from kube32.deploy.plan import Plan
from kube32.model.objects import annotation, name_of, namespace_of
from kube32.model.projects import owners_of
from kube32.operations import objects
from kube32.rules import Compiled

_ANNOTATION = "kube32.io/shown-notes"
_MOST_NOTES = 64
_PLACE = re.compile(r"^.*?:\d+: ")  # a note that moves to another line or folder is not new


def without_shown(plan: Plan, warnings: Iterable[str]) -> list[str]:
    """Leaves out the notes that an earlier deploy has printed, and adds all notes to those that `record` keeps."""
    own = plan.inventory.objects_of(plan.project)
    shown = {digest for obj in own for digest in (annotation(obj, _ANNOTATION) or "").split(",")}
    kept = []
    for warning in warnings:
        if isinstance(warning, Note):
            digest = hashlib.sha256(_PLACE.sub("", warning).encode(errors="replace")).hexdigest()[:6]
            plan.notes.add(digest)
            if digest in shown:
                continue
        kept.append(warning)
    return kept


def warn_of_rules(plan: Plan, compiled: Compiled) -> None:
    """Prints the compiler's warnings and new notes."""
    warnings = [type(text)(f"{plan.rules_file}:{line}: {text}") for line, text in compiled.rule_set.warnings]
    for warning in without_shown(plan, warnings):
        objects.warn(warning)


async def record(cluster: Cluster, plan: Plan) -> None:
    """If this fails, as on a full store, the next deploy prints the notes again."""
    candidates = [(step.manifest, step.before) for step in plan.steps]
    if plan.main and plan.main.kind == "Deployment":
        candidates.append((plan.main.manifest, plan.main.before))
    digests = ",".join(sorted(plan.notes)[:_MOST_NOTES]) or None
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
