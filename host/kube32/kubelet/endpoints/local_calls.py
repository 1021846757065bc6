"""A request to a pod of this node from the node's own listeners, which need no TLS to their own kubelet."""

from http import HTTPStatus

from kube32.contract import Limits, text
from kube32.kubelet.calls.calls import NotDelivered
from kube32.kubelet.calls.streams import RunningBody, answer_of
from kube32.kubelet.endpoints.proxy import acceptable, hold
from kube32.kubelet.pods.registry import Registry
from kube32.net.headers import NO_BODY
from kube32.net.pod_failures import failure_in_words
from kube32.wasm import HttpCall


class LocalCalls:
    """Has pods answer, as the kubelet's /proxy endpoint does."""

    def __init__(self, registry: Registry, limits: Limits) -> None:
        self._registry = registry
        self._limits = limits

    def _is_expected(self, namespace: str, pod: str) -> bool:
        """Whether a pod that does not run is about to. Offline, no further pod starts."""
        worker = self._registry.worker(namespace, pod)
        if worker is None:
            return not (self._registry.is_listed or self._registry.has_resumed)
        return not (worker.away or worker.terminal)

    def _may_have_left(self, namespace: str, pod: str) -> bool:
        """Whether the API server may know better what became of a pod that does not run."""
        return self._registry.is_listed and not self._is_expected(namespace, pod)

    async def call(
        self, namespace: str, pod: str, method: str, target: str, headers: list[tuple[str, str]], body: bytes
    ) -> tuple[int, list[tuple[str, str]], bytes | bytearray | RunningBody]:
        """Returns status, headers and body, which the pod may still be writing.

        Raises NotDelivered; with status 503 the pod saw nothing of the request.
        """
        worker = self._registry.worker(namespace, pod)
        if worker is None:
            raise NotDelivered("not_running")
        if len(headers) > self._limits.pod_request_headers:
            raise NotDelivered("headers_too_many", HTTPStatus.BAD_GATEWAY)
        held = 0
        try:
            await worker.answered()
            worker.check_room()
            held = hold(worker, held, len(body))
            done = HttpCall(method=method, target=target, headers=headers, body=body)
            running = await answer_of(done, worker.submit, self._limits.pod_response_ahead_bytes)
            held = hold(worker, held, len(body) + len(done.response_body))
        except NotDelivered as refused:
            if refused.kind == "not_running" and worker.restoring:
                raise NotDelivered("frozen", HTTPStatus.SERVICE_UNAVAILABLE) from None
            raise
        finally:
            hold(worker, held, 0)
        if not 200 <= done.response_status <= 599:
            if running is not None:
                await running.close()
            words = text.answers.headers_refused(pod=pod, status=done.response_status)
            failure = failure_in_words(HTTPStatus.BAD_GATEWAY, words)
            return failure.status, list(failure.headers.items()), failure.body
        kept = [(n, v) for n, v in done.response_headers if acceptable(n, v)]
        if running is not None:
            return done.response_status, kept, running
        return done.response_status, kept, b"" if done.response_status in NO_BODY else done.response_body
