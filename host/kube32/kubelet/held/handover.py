"""Events that came too late for a moving pod's snapshot go to the node where the pod goes on.

That node holds what arrives there until the pod serves, and puts these in front. So they are sent as soon as the pod is
bound elsewhere; the copy that is held here keeps them, in case the pod comes back.
"""

from http import HTTPStatus

from kube32.client.api import ApiClient, ApiError
from kube32.client.tasks import Backoff
from kube32.kubelet.pods.worker import PodWorker
from kube32.kubelet.state.publisher import post_event
from kube32.model.objects import metadata_of

_TRIES = 20
_RETRY_FIRST_S = 0.02
_RETRY_MAX_S = 0.5


async def hand_over(client: ApiClient, worker: PodWorker) -> None:
    """Posts the worker's late events to the pod of the same name, in order, each at most once.

    A node may not read a pod that is bound elsewhere. A replaced pod vanished from the node's watch without
    having been marked for deletion; when it was removed by force there is nobody of its name (404).
    """
    namespace, name = worker.key
    if metadata_of(worker.pod).get("deletionTimestamp"):
        return
    for event in worker.take_late_events():
        backoff = Backoff(_RETRY_FIRST_S, _RETRY_MAX_S)
        # 0: the replacement's kubelet does not know the pod yet, so nobody has the event.
        for _ in range(_TRIES):
            if not worker.away and (worker.hold is not None or not worker.stopped.is_set()):
                return  # it came back, and its copy has them
            try:
                if await post_event(client, namespace, event.topic, event.payload, pod=name):
                    break
            except ApiError as error:
                if error.code == HTTPStatus.NOT_FOUND:
                    return
                if error.code == HTTPStatus.GATEWAY_TIMEOUT:
                    # Perhaps delivered: a second time would be one too many.
                    break
                raise
            await backoff.wait()
