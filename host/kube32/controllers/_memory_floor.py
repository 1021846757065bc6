"""The floor of a pod budget that shrinks. The memory above it is the control plane's, so pods borrow it last."""

from kube32.contract import K32S, NAMES, limits_for
from kube32.controllers import _socket_needs
from kube32.controllers.node_match import tolerated
from kube32.controllers.resources import allocatable, requests
from kube32.model.footprint import allocatable_bytes, memory_limit
from kube32.model.needs import Amounts
from kube32.model.objects import Obj, annotation, spec_of

_BOARD = limits_for("board-psram")
_PRESSURE_TAINT: Obj = {"key": NAMES.taint_memory_pressure, "effect": "NoSchedule"}


def floor_of(node: Obj) -> int:
    """The least pod budget of a node whose budget shrinks; 0 for any other."""
    written = annotation(node, NAMES.ann_memory_floor) or ""
    return int(written) if written.isdecimal() and len(written) < len(str(2**63)) else 0


def charge_of(pod: Obj) -> int:
    """What the pod takes of a pod budget at its start. A container without a memory limit counts as one page."""
    limits = [memory_limit(container) for container in spec_of(pod).get("containers") or ()]
    sockets = _socket_needs.charge(requests(pod), _BOARD.pod_socket_bytes, _BOARD.pod_tls_session_bytes)
    return sockets + sum(
        (K32S.page_bytes if limit is None else limit) + _BOARD.pod_pool_overhead_bytes for limit in limits
    )


def stays_within(floor: int, charged: int, pod: Obj) -> bool:
    """Whether a node whose other pods are `charged` that much would take the pod with a budget of `floor`."""
    free = floor - charged
    has_pressure = free < _BOARD.node_memory_pressure_bytes
    return free >= charge_of(pod) and not (has_pressure and not tolerated(pod, _PRESSURE_TAINT))


def scored_offer(node: Obj) -> Amounts:
    """The node's allocatable resources, with only the floor of its memory."""
    floor, offered = floor_of(node), allocatable(node)
    has_floor = floor > _BOARD.pod_pool_overhead_bytes
    return {**offered, "memory": allocatable_bytes(floor, _BOARD)} if has_floor else offered
