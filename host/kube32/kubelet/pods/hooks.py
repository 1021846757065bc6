"""Lifecycle hooks of a container, postStart and preStop: a pause, or a request to the container itself or a Service."""

import asyncio

from kube32.contract import ABI, text
from kube32.kubelet.calls.calls import NotDelivered
from kube32.kubelet.calls.pod_thread import PodThread
from kube32.kubelet.pods.probes import http_call, port_of
from kube32.kubelet.state.context import PodContext
from kube32.model.objects import Obj
from kube32.model.pod_address import pod_address
from kube32.net.service_call import Caller, ServiceCall

_HERE = ("", "localhost", "127.0.0.1", "::1")
_LONGEST_S = ABI.limits["call_timeout_max_ms"] / 1000


class HookFailed(Exception):
    """A hook's request was refused or answered with an error; str() says which."""


async def run_hook(container: Obj, name: str, thread: PodThread, context: PodContext) -> None:
    """Runs a hook, if the container has it. Raises HookFailed. The caller cancels it when it has waited long enough."""
    hook = (container.get("lifecycle") or {}).get(name) or {}
    if (pause := hook.get("sleep")) is not None:
        await asyncio.sleep(float(pause.get("seconds") or 0))
    elif (wanted := hook.get("httpGet")) is not None:
        port = port_of(container, wanted.get("port"))
        if port is None:
            raise HookFailed(text.probes.port(port=wanted.get("port")))
        if (wanted.get("host") or "") in (*_HERE, context.node.facts.ip, pod_address(context.pod)):
            status = await _ask_itself(wanted, port, thread, context.node.facts.ip)
        else:
            status = await _ask_service(wanted, port, context)
        if not 200 <= status < 400:
            raise HookFailed(text.probes.hook_status(status=status))


async def _ask_itself(wanted: Obj, port: int, thread: PodThread, host: str) -> int:
    try:
        return (await thread.submit(http_call(wanted, host, port))).response_status
    except NotDelivered as refused:
        raise HookFailed(refused.cause or text("probes", refused.kind)) from None


async def _ask_service(wanted: Obj, port: int, context: PodContext) -> int:
    """The node asks, not the pod: so this needs no capability, and brings no token of the pod's account."""
    host = str(wanted["host"])
    call = http_call(wanted, host, port)
    where = f"http://{f'[{host}]' if ':' in host else host}:{port}{call.target}"
    asked = ServiceCall("GET", where, tuple(call.headers), b"", _LONGEST_S, capacity=0)
    status = 0
    if (ask := context.node.call_service) is not None:
        status, _ = await ask(Caller(*context.key, _no_token, is_node=True), asked)
    if status <= 0:
        raise HookFailed(text.probes.host(host=host, port=port))
    return status


async def _no_token() -> str:
    return ""
