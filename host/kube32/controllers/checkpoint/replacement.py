"""Replaces a pod in one write, which says whose it is: same name, new uid, another node ("Moves", step 3)."""

from kube32.client.api import ApiClient, ApiError
from kube32.contract import NAMES, resource_of, text
from kube32.controllers.checkpoint.failure import StepFailed
from kube32.controllers.checkpoint.record import persevere
from kube32.model.homes import MOVED
from kube32.model.objects import Obj, container_id, node_of, uid_of


class Replacements:
    """Replaces pods, but only in the run in which they were seen."""

    def __init__(self, client: ApiClient) -> None:
        self._client = client

    async def replace(
        self, pod: Obj, node: str, *, restore_from: str | None, lost: bool = False, schedulable: bool = False
    ) -> Obj:
        """Replaces the pod by one on `node` ("": where the scheduler wants) and returns it.

        The server makes the new pod from the newest object, so changes of its metadata by others do not matter.
        Raises ApiError (`is_outdated`) if it is another pod or in another run by now, also if this very write came
        through and only its answer was lost: then the pod has to be looked at again. Raises StepFailed if the new
        pod is refused. With `lost` the write is refused as well if the pod's node has been heard of, with
        `schedulable` if `node` is cordoned.
        """
        meta = pod["metadata"]
        preconditions = {"uid": uid_of(pod), "containerID": container_id(pod)}
        if lost:
            preconditions["lostNode"] = node_of(pod)
        if schedulable and node:
            preconditions["schedulableNode"] = node
        body = {
            "apiVersion": resource_of("Checkpoint").api_version,
            "kind": "PodReplacement",
            "preconditions": preconditions,
            "nodeName": node,
            "annotations": {NAMES.ann_restore_from: restore_from},
        }
        try:
            return await persevere(
                lambda: self._client.create(
                    "Pod", body, meta["namespace"], subresource="replacement", name=meta["name"]
                )
            )
        except ApiError as error:
            if error.is_outdated or error.is_temporary:
                raise
            raise StepFailed(text.failures.replacement(cause=error.message)) from None

    async def drop_restore_from(self, pod: Obj) -> None:
        """Removes restore-from. When the container restarts later, it begins without the saved state."""
        await self._annotate(pod, {NAMES.ann_restore_from: None})

    async def mark_moved(self, pod: Obj) -> None:
        """Records that a user has chosen the pod's node, so that it is not brought back to its home."""
        await self._annotate(pod, {NAMES.ann_away: MOVED})

    async def _annotate(self, pod: Obj, annotations: dict[str, str | None]) -> None:
        meta = pod["metadata"]
        patch = {"metadata": {"uid": uid_of(pod), "annotations": annotations}}
        try:
            await persevere(lambda: self._client.patch("Pod", meta["name"], patch, meta["namespace"]))
        except ApiError as error:
            if not error.is_outdated:
                raise
