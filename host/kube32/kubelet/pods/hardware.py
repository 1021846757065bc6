"""A pod holds its hardware from before its first container until it has ended, so that no other pod takes it while
a container restarts.
"""

import asyncio
from contextlib import suppress

from kube32.contract.hardware import HARDWARE_LIMITS, NAMES
from kube32.hardware.buses import Buses
from kube32.hardware.saved_outputs import SavedOutputs
from kube32.kubelet.state.context import PodContext
from kube32.model.hardware.allocation import Refused
from kube32.model.hardware.requests import request_of
from kube32.model.objects import controller_of
from kube32.system.disk import write_atomic


def needs_hardware(context: PodContext) -> bool:
    """Whether the pod has yet to claim something of this node's board."""
    return context.node.hardware is not None and context.claim is None and request_of(context.pod) is not None


async def claim_hardware(context: PodContext) -> bool:
    """Waits while another pod holds a pin. False if the board can never grant the request: the pod has failed."""
    told = ""
    while True:
        try:
            _try_claim(context)
            return True
        except (Refused, OSError) as error:
            release_hardware(context)
            cause, is_final = str(error), isinstance(error, Refused) and error.permanent
        if cause != told:
            told = cause
            for record in context.record.containers:
                record.wait(NAMES.reason_refused if is_final else NAMES.reason_waiting, cause)
            if is_final:
                context.record.reason, context.record.message = NAMES.reason_refused, cause
                context.fail()
            context.event("Failed", cause=cause)
            context.changed()
        if is_final:
            return False
        await asyncio.sleep(HARDWARE_LIMITS.grant_retry_ms / 1000)


def _try_claim(context: PodContext) -> None:
    """Counted pins are recorded, so that the pod gets the same ones after a restart of the node."""
    board, request, file = context.node.hardware, request_of(context.pod), context.directory / "pins"
    if board is None or request is None:
        return
    before: set[int] = set()
    with suppress(OSError, ValueError):
        before = set(map(int, file.read_bytes().split()))
    holder = (controller_of(context.pod) or {}).get("uid") or context.uid
    context.claim = board.claim(request, before, SavedOutputs(context.node.volumes.outputs, holder))
    if (counted := context.claim.allocation.counted) != before:
        file.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        write_atomic(file, " ".join(map(str, sorted(counted))).encode(), durable=False)
    if HARDWARE_LIMITS.boot_driven_pin in counted:
        context.event("PinDrivenAtBoot", pin=HARDWARE_LIMITS.boot_driven_pin)


def release_hardware(context: PodContext) -> None:
    """Call it when no container of the pod will run again."""
    claim, context.claim = context.claim, None
    if claim is not None and context.node.hardware is not None:
        context.node.hardware.release(claim)


def release_outputs(context: PodContext, container: str) -> None:
    """Resets the pins and buses that a container has set. The pod's other containers may still drive theirs."""
    pins = context.outputs.pop(container, None)
    if pins and context.claim is not None and context.node.hardware is not None:
        context.node.hardware.reset_outputs(pins & context.claim.allocation.outputs)
        with context.node.hardware.lock:
            Buses(context.node.hardware, context.claim, pins).restore()
