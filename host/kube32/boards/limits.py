"""What a physical board offers to pods, from its board file and the contract."""

from dataclasses import dataclass

from kube32.boards import catalog
from kube32.boards.components import CONTROL_PLANE
from kube32.contract import CONSTANTS, NAMES, Limits, hardware, limits_for
from kube32.model.hardware.layout import Layout
from kube32.model.needs import runs_firmware
from kube32.model.objects import Obj, labels_of


@dataclass(frozen=True, slots=True)
class BoardLimits:
    """`memory_bytes` is the pod budget after a boot. A board with a card slot is assumed to have a card."""

    board: catalog.Board
    layout: Layout | None
    limits: Limits
    pods: int
    memory_bytes: int
    is_control_plane: bool

    @property
    def title(self) -> str:
        """Its name in a message."""
        return f"a real {self.board.id}{' control plane' if self.is_control_plane else ''}"

    @property
    def has_psram(self) -> bool:
        return self.board.psram_bytes > 0

    @property
    def has_card_slot(self) -> bool:
        return self.layout is not None and "sd" in self.layout.parts


def of(board: catalog.Board, layout: Layout | None = None, *, is_worker: bool) -> BoardLimits:
    """For a board with an ESP32 chip. One that cannot be a control plane is always a worker."""
    limits = limits_for("board-psram" if board.psram_bytes else "board")
    is_control_plane = not is_worker and board.psram_bytes > 0 and CONTROL_PLANE in board.components
    # The firmware computes these in platform/esp32s3/heap.cpp and node/control_plane.cpp.
    if not board.psram_bytes:
        pods, budget = limits.node_pods, board.internal_pod_bytes
    elif not is_control_plane:
        free = board.psram_bytes - limits.node_psram_own_bytes - limits.pod_stack_bytes
        pods, budget = limits.node_pods, min(free, limits.node_memory_bytes)
    elif board.psram_bytes < CONSTANTS.cluster_large_psram_bytes:
        pods, budget = CONSTANTS.cluster_own_pods, CONSTANTS.cluster_own_memory_start_bytes
    else:
        pods, budget = CONSTANTS.cluster_large_own_pods, board.psram_bytes * 3 // 8
    return BoardLimits(board, layout, limits, pods, budget, is_control_plane)


def named(name: str, *, is_worker: bool) -> BoardLimits | None:
    """By the name of a board, a variant or a Node's label. None for a computer. Raises UserError."""
    board, layout = _find("devkit" if name == "generic" else name)
    return of(board, layout, is_worker=is_worker) if board.is_esp else None


def is_simulated(node: Obj) -> bool:
    """Whether the Node is a simulated board. The firmware on Linux applies its own limits, and is none."""
    return labels_of(node).get(hardware.NAMES.label_simulator) == "true" and not runs_firmware(node)


def of_node(node: Obj) -> BoardLimits | None:
    """The board that a Node's label names, in the node's role. Raises UserError."""
    labels = labels_of(node)
    return named(labels.get(NAMES.label_board, ""), is_worker=NAMES.label_control_plane not in labels)


def _find(name: str) -> tuple[catalog.Board, Layout | None]:
    own = catalog.user_folder()
    known = catalog.names(own)
    for candidate in () if name in known else known:
        board = catalog.board(candidate, own)
        for layout in board.hardware:
            if name in (layout.name, layout.label):
                return board, layout
    board = catalog.board(name, own)
    return board, next(iter(board.hardware), None)
