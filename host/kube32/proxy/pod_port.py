"""The pod port: plain HTTP on loopback for pods by name, for curl and scripts (kube32-sim --pod-port).

The header X-Kube32-Pod: NAMESPACE/NAME chooses the pod. Every web page in the user's browser can send requests to
loopback, so that only those are served which no foreign page has caused.
"""

from collections.abc import Callable, Sequence
from functools import partial
from http import HTTPStatus

from kube32.contract import NAMES, Limits, text
from kube32.model.names import is_dns_subdomain
from kube32.net.pod_failures import failure_in_words, pod_failure
from kube32.net.waiting import RoomFull, Try, WaitingRoom
from kube32.proxy.http.messages import Request
from kube32.proxy.pods import NotDelivered, PodAnswer, PodRequest, Pods, failed
from kube32.proxy.serving import HttpListener, Send, always

LOOPBACK = "127.0.0.1"
_OWN_NAMES = (LOOPBACK, "localhost", "[::1]")
# What browsers say of requests that the user or a page of the same address has caused.
_OWN_SITES = ("same-origin", "none")
_DEFAULT_NAMESPACE = "default"
_POD_HEADER = NAMES.header_pod.lower()


class PodPort(HttpListener):
    """Listens on loopback. `pods` are the ways to reach pods, tried in this order.

    `served` returns the pods of this process that take requests. If there is only one, it needs no header.
    """

    def __init__(
        self, port: int, pods: Sequence[Pods], served: Callable[[], list[tuple[str, str]]], limits: Limits
    ) -> None:
        super().__init__(LOOPBACK, port, limits)
        self._pods = pods
        self._served = served
        self._room = WaitingRoom()

    def _route(self, request: Request) -> Send:
        if foreign := _foreign(request):
            return always(failed(failure_in_words(HTTPStatus.FORBIDDEN, foreign)))
        if request.target == "/healthz":
            return always(PodAnswer(HTTPStatus.OK, [("Content-Type", "text/plain")], b"ok"))
        asked = request.headers.get(_POD_HEADER, "").strip()
        if not asked:
            served = self._served()
            if len(served) > 1:
                message = text.routes.pod_which(pods=_listed(served))
                return always(failed(failure_in_words(HTTPStatus.BAD_REQUEST, message)))
            return partial(self._ask, *served[0]) if served else always(failed(pod_failure("not_here")))
        namespace, name = asked.split("/", 1) if "/" in asked else (_DEFAULT_NAMESPACE, asked)
        if not (is_dns_subdomain(namespace) and is_dns_subdomain(name)):
            message = text.routes.pod_name(value=asked[:200])
            return always(failed(failure_in_words(HTTPStatus.BAD_REQUEST, message)))
        return partial(self._ask, namespace, name)

    async def _ask(self, namespace: str, name: str, request: PodRequest) -> PodAnswer:
        """The pod's answer. While it is frozen or moves, the request waits for it, `proxy_hold_ms` at most.

        That time begins with the first refusal: before, the request may have stood in the pod's queue for long.
        """
        refusals: list[NotDelivered] = []

        async def attempt(held: bool) -> Try[PodAnswer]:
            refusals.clear()
            for pods in self._pods:
                try:
                    return Try(await pods.call(namespace, name, request))
                except NotDelivered as refused:
                    refusals.append(refused)
            return Try(soon=any(refused.soon or (held and refused.busy) for refused in refusals))

        try:
            found = await self._room.ask((namespace, name), len(request.body), attempt, self._limits)
        except RoomFull:
            return failed(pod_failure("frozen"))
        if found.answer is not None:
            return found.answer
        if found.soon:
            return failed(pod_failure("frozen"))
        served = self._served()
        if not served:
            return failed(pod_failure("not_here"))
        message = str(refusals[0])
        if (namespace, name) not in served:
            message = text.routes.pod_missing(pod=f"{namespace}/{name}", pods=_listed(served))
        retry_s = self._limits.pod_retry_after_s
        return failed(failure_in_words(HTTPStatus.SERVICE_UNAVAILABLE, message, retry_s))


def _foreign(request: Request) -> str:
    """Why the request may come from a foreign web page, "" if it does not.

    A page whose own name leads to loopback (DNS rebinding) sends that name as Host. Others send their Origin, or for a
    plain link or picture Sec-Fetch-Site alone.
    """
    host = request.headers.get("host", "").lower()
    name = host if host.endswith("]") else host.rpartition(":")[0] or host
    if name not in _OWN_NAMES:
        return text.routes.pod_host(host=host[:200])
    origin = request.headers.get("origin")
    site = request.headers.get("sec-fetch-site", _OWN_SITES[0])
    if (origin is not None and origin.lower() != f"http://{host}") or site.lower() not in _OWN_SITES:
        return text.routes.pod_origin(origin=(origin or site)[:200])
    return ""


def _listed(pods: list[tuple[str, str]]) -> str:
    return ", ".join("/".join(pod) for pod in sorted(pods)[:10])
