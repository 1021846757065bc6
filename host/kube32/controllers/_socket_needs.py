"""What a pod's sockets take of a board's memory."""

from kube32.contract import NAMES, Limits, limits_for
from kube32.controllers.resources import allocatable
from kube32.model.needs import Amounts, amounts, runs_firmware
from kube32.model.objects import Obj, status_of

_SMALL_BOARD, _LARGE_BOARD = limits_for("board"), limits_for("board-psram")


def charge(requested: Amounts, socket_bytes: int, session_bytes: int) -> int:
    """What the sockets and TLS sessions among these requests take of a pod budget."""
    sockets = requested.get(NAMES.resource_sockets, 0)
    sessions = requested.get(NAMES.resource_tls_sessions, 0)
    return sockets * socket_bytes + sessions * session_bytes


def with_charge(requested: Amounts, node: Obj) -> Amounts:
    """The requests, with the memory that the node charges for their sockets."""
    asks = NAMES.resource_sockets in requested or NAMES.resource_tls_sessions in requested
    board = _board_of(node) if asks else None
    if board is None:
        return requested
    charged = charge(requested, board.pod_socket_bytes, board.pod_tls_session_bytes)
    return {**requested, "memory": requested.get("memory", 0) + charged}


def _board_of(node: Obj) -> Limits | None:
    """None for a node without a pod budget. A simulated board keeps a part of its capacity back."""
    status, offered = status_of(node), allocatable(node)
    is_firmware = runs_firmware(node)
    keeps_memory_back = amounts(status.get("capacity")).get("memory", 0) > offered.get("memory", 0)
    if not is_firmware and not keeps_memory_back:
        return None
    is_small = offered.get(NAMES.resource_sockets, 0) <= _SMALL_BOARD.node_sockets
    return _SMALL_BOARD if is_small else _LARGE_BOARD
