"""Rules of Checkpoint, with those of the hand-over that its phases stand for (docs/internals/moves.md)."""

from kube32.api.admission import names
from kube32.api.admission.annotations import annotation_path
from kube32.api.admission.fields import fill
from kube32.api.admission.meta import check_labels
from kube32.api.admission.problems import Problems
from kube32.api.kinds.strategy import Strategy
from kube32.api.status import conflict
from kube32.contract import NAMES, Resource, resource_of, text
from kube32.contract.admission import CHECKPOINT_STEPS
from kube32.model.checkpoints import awaits, has_data, is_over, may_wait, phase_of
from kube32.model.objects import Obj, annotation, metadata_of, name_of, namespace_of, spec_of

_TRUTHS = ("true", "false")


class CheckpointStrategy(Strategy):
    """Rules of Checkpoint."""

    def default(self, resource: Resource, obj: Obj) -> None:
        fill(obj.setdefault("spec", {}), action="Save")
        obj.setdefault("status", {}).setdefault("phase", "Pending")

    def complete(self, resource: Resource, obj: Obj) -> None:
        """A move that is deleted stays until it is undone."""
        finalizers = metadata_of(obj).get("finalizers") or []
        if spec_of(obj).get("action") == "Move" and NAMES.finalizer_checkpoint not in finalizers:
            obj["metadata"]["finalizers"] = [*finalizers, NAMES.finalizer_checkpoint]

    def terminate(self, obj: Obj) -> None:
        """A saved state that is deleted stays until no pod waits for it."""
        finalizers = metadata_of(obj).get("finalizers") or []
        if NAMES.finalizer_checkpoint in finalizers or not has_data(obj):
            return
        pods, _ = self.store.scan(resource_of("Pod").object_key(namespace_of(obj), ""))
        if any(awaits(pod.obj, obj) for pod in pods):
            obj["metadata"]["finalizers"] = [*finalizers, NAMES.finalizer_checkpoint]

    def check(self, obj: Obj, problems: Problems) -> None:
        """Checks the names, and that a Move names its target in at most one way.

        Specification, "Checkpoint objects and data".
        """
        kept = (metadata_of(obj).get("annotations") or {}).get(NAMES.ann_keep)
        if kept is not None and kept not in _TRUTHS:
            problems.unsupported(annotation_path(NAMES.ann_keep), kept, _TRUTHS)
        spec = spec_of(obj)
        pod, container = spec.get("podName", ""), spec.get("containerName", "")
        if pod:
            problems.invalids("spec.podName", pod, names.subdomain(pod))
        if container:
            problems.invalids("spec.containerName", container, names.label(container))
        target: Obj = spec.get("target") or {}
        node, selector = target.get("nodeName", ""), target.get("nodeSelector") or {}
        if node:
            problems.invalids("spec.target.nodeName", node, names.subdomain(node))
        check_labels(selector, "spec.target.nodeSelector", problems)
        if node and selector:
            problems.invalid("spec.target", target, text.failures.target_both())
        if spec.get("action") == "Save" and (node or selector):
            problems.forbidden("spec.target", text.validation.target_for_move())
        if spec.get("action") != "Move" and spec.get("cancel"):
            problems.forbidden("spec.cancel", text.validation.target_for_move())

    def check_create(self, obj: Obj, problems: Problems) -> None:
        """kube32.io/may-wait records that the disruption budgets were checked, so no client may set it."""
        if annotation(obj, NAMES.ann_may_wait) is not None:
            problems.forbidden(annotation_path(NAMES.ann_may_wait), text.validation.server_owned())

    def check_update(self, old: Obj, new: Obj, problems: Problems) -> None:
        """The controller may already be working on it: a move can be cancelled, and nothing else changes."""
        before, after = spec_of(old), spec_of(new)
        if before.get("cancel") and not after.get("cancel"):
            problems.forbidden("spec.cancel", text.validation.cancel_final())
        elif after.get("cancel") and not before.get("cancel") and is_over(old):
            problems.forbidden("spec.cancel", text.validation.cancel_late())
        elif {**before, "cancel": True} != {**after, "cancel": True}:
            problems.forbidden("spec", text.validation.checkpoint_fixed())
        is_marked_anew = annotation(new, NAMES.ann_may_wait) != annotation(old, NAMES.ann_may_wait)
        if is_marked_anew or may_wait(new) != may_wait(old):
            problems.forbidden(annotation_path(NAMES.ann_may_wait), text.validation.server_owned())
        if phase_of(old) != phase_of(new):
            self._check_phase(old, new)

    def _check_phase(self, old: Obj, new: Obj) -> None:
        """Raises ApiFailure 409 if the phase would go back, or if the move would end while its pod is on its way."""
        checkpoint, name, before, after = (
            resource_of("Checkpoint"),
            name_of(old),
            phase_of(old),
            phase_of(new),
        )
        is_final = before == "Saved" and spec_of(old).get("action") != "Move"
        if is_final or CHECKPOINT_STEPS.get(after, 0) <= CHECKPOINT_STEPS.get(before, 0):
            raise conflict(checkpoint, name, text.answers.phase_back(before=before, after=after))
        if is_over(new):
            key = resource_of("Pod").object_key(namespace_of(old), str(spec_of(old).get("podName") or ""))
            pod = self.store.get(key)
            if pod is not None and awaits(pod.obj, old):
                raise conflict(checkpoint, name, text.answers.pod_on_its_way(pod=name_of(pod.obj)))
