"""What a board offers, from its board file or from its Node."""

from collections.abc import Iterable

from kube32.boards import flash_storage
from kube32.boards.capacity import resources
from kube32.boards.capacity.resources import Offers
from kube32.boards.limits import BoardLimits
from kube32.contract import CONSTANTS, NAMES, Limits, limits_for
from kube32.contract.hardware import HARDWARE_LIMITS
from kube32.formats.quantity import whole_quantity
from kube32.model.footprint import allocatable_bytes
from kube32.model.hardware import allocation
from kube32.model.needs import amounts
from kube32.model.objects import Obj, annotation, containers, labels_of, status_of
from kube32.model.sockets import host_ports

# A new Cardputer receives a pod with 17 KB of settings, but one with a fragmented heap fails below 10 KB.
_POD_SETTINGS_BYTES = 6 << 10
_WITHOUT_PSRAM: Offers = {
    resources.CONFIG_BYTES: CONSTANTS.board_config_bytes,
    resources.POD_SETTINGS: _POD_SETTINGS_BYTES,
    resources.VIEWERS: limits_for("board").node_viewers,
    resources.OBJECT_HEAP: limits_for("board").node_object_bytes,
}
_PERIPHERALS = {"pwmOutputs": resources.PWM_OUTPUTS, "pwmTimers": resources.PWM_TIMERS}
_UNIT_BYTES = {"socketBytes": resources.SOCKETS, "tlsSessionBytes": resources.TLS_SESSIONS}
_CEILINGS = {
    "moduleBytes": resources.MODULE_BYTES,
    "tableElements": resources.TABLE_ELEMENTS,
    "memoryBytes": resources.DEFAULT_MEMORY,
}


def offers(board: BoardLimits) -> Offers:
    """Those of a board with current firmware and default settings, in its role."""
    limits = board.limits
    found = {
        resources.PODS: board.pods,
        resources.MEMORY: board.memory_bytes,
        resources.REQUESTS: allocatable_bytes(board.memory_bytes, limits),
        resources.SOCKETS: limits.node_sockets,
        resources.TLS_SESSIONS: limits.node_tls_sessions,
    }
    if layout := board.layout:
        has_ws2812 = "led" in layout.parts and not layout.has_plain_led
        found |= _of_pins(allocation.read_offer(layout.offer), has_ws2812=has_ws2812)
    if not board.has_card_slot:
        found[resources.STORAGE] = board.board.flash_storage_bytes
    if not board.has_psram:
        found |= _WITHOUT_PSRAM
    if board.is_control_plane:
        found[resources.NODE_PORTS] = limits.cluster_node_ports
        found[resources.TOPICS] = limits.pod_topics
        found[resources.OBJECT_BYTES] = limits.store_value_bytes
        # A worker can be drained if its flash is too small.
        if flash := flash_storage.modules_partition_bytes(board.board.partition_table):
            found[resources.FLASH] = flash
    return found | {
        resources.MODULE_BYTES: limits.module_bytes,
        resources.TABLE_ELEMENTS: limits.pod_table_elements,
        resources.DEFAULT_MEMORY: limits.pod_memory_default_max_bytes,
    }


def of_node(node: Obj, budget: Obj) -> Offers:
    """Those of a running node. `budget` is its response to GET /capacity, or {}.

    Its flash is what the modules that it already has leave free.
    """
    allocatable = amounts(status_of(node).get("allocatable") or status_of(node).get("capacity"))
    found = {resources.PODS: allocatable.get("pods", 0)}
    if budget.get("podOverheadBytes"):
        found[resources.MEMORY] = budget["freeBytes"] + sum(budget["pods"].values())
    if "memory" in allocatable:
        found[resources.REQUESTS] = allocatable["memory"]
    found |= {resource: allocatable.get(name, 0) for name, resource in resources.OF_SOCKETS.items()}
    if pins := allocation.offer_of(node):
        found |= _of_pins(pins, has_ws2812="LED" in pins.reserved)
    if not annotation(node, NAMES.ann_firmware_kind):
        return found
    found |= {resource: budget[name] for name, resource in _PERIPHERALS.items() if name in budget}
    if found.get(resources.REQUESTS, float("inf")) <= limits_for("board").node_memory_bytes:
        found |= _WITHOUT_PSRAM
    if NAMES.label_control_plane in labels_of(node):
        # Its API server refuses the other excesses when the planner previews the objects.
        found[resources.NODE_PORTS] = CONSTANTS.cluster_node_ports
        if "flashFreeBytes" in budget:
            found[resources.FLASH] = budget["flashFreeBytes"]
    ceilings = budget.get("limits") or {}
    return found | {resource: ceilings[name] for name, resource in _CEILINGS.items() if name in ceilings}


def of_host_ports(pods: Iterable[Obj]) -> Offers:
    """What any node offers of the host ports that these pods have."""
    ports = [port for pod in pods for container in containers(pod) for port in host_ports(container)]
    return {resources.host_port(str(port)): 1 for port in ports}


def unit_bytes(limits: Limits) -> Offers:
    """What a board's pod budget charges for one socket and for one TLS session."""
    return {resources.SOCKETS: limits.pod_socket_bytes, resources.TLS_SESSIONS: limits.pod_tls_session_bytes}


def reported_unit_bytes(budget: Obj) -> Offers:
    """As `unit_bytes`, from a node's response to GET /capacity."""
    return {resource: budget[name] for name, resource in _UNIT_BYTES.items() if name in budget}


def of_cluster(nodes: list[Obj]) -> Offers:
    """What a control plane on a board offers to the pods of all nodes together."""
    for node in nodes:
        limit = whole_quantity(annotation(node, NAMES.ann_cluster_pods) or "0")
        if (
            limit
            and NAMES.label_control_plane in labels_of(node)
            and annotation(node, NAMES.ann_firmware_kind)
        ):
            return {resources.CLUSTER_PODS: limit}
    return {}


def _of_pins(pins: allocation.Offer, *, has_ws2812: bool) -> Offers:
    return {
        resources.PINS: len({*pins.pins, *pins.input, pins.battery} - {-1}),
        resources.I2C_BUSES: sum(name.startswith("i2c") for name in pins.buses),
        resources.UARTS: sum(name.startswith("uart") for name in pins.buses),
        resources.PWM_OUTPUTS: HARDWARE_LIMITS.pwm_outputs,
        resources.PWM_TIMERS: HARDWARE_LIMITS.pwm_timers,
        resources.PULSE_COUNTERS: HARDWARE_LIMITS.pulse_counters,
        # A board without PSRAM has fewer, but also as few pods.
        resources.DEBOUNCED_INPUTS: limits_for("board-psram").node_debounced_inputs,
        resources.RMT_CHANNELS: HARDWARE_LIMITS.infrared_outputs + (not has_ws2812),
    }
