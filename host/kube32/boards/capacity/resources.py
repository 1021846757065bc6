"""The resources that a board has a limited amount of."""

from dataclasses import dataclass
from functools import cache

from kube32.contract import NAMES


@dataclass(frozen=True, slots=True, eq=False)
class Resource:
    """`title` names its row in the table, or is "". `shortage` is a template for `Usage.message`, or "".

    The amounts of a resource that `is_per_user` do not add up: each user may have all of it. `absence` replaces
    `shortage` where none is offered. A project `may_work` despite the shortage, so that it is not refused.
    """

    title: str
    shortage: str = ""
    is_bytes: bool = False
    is_per_user: bool = False
    absence: str = ""
    may_work: bool = False


@dataclass(frozen=True, slots=True)
class Need:
    """Needs with the same `shared` name, such as a PWM frequency, take their amount only once."""

    resource: Resource
    amount: int = 1
    shared: str = ""


Offers = dict[Resource, int]
"""A resource that is absent is unlimited or unknown."""

_COUNT = "{place} has {offered} {title}, and would need {used}, for {users}. "

MEMORY = Resource(
    "memory",
    "{place} lacks {lacking} bytes of memory: it has {offered} for pods, and the largest users are {users}",
    is_bytes=True,
)
REQUESTS = Resource(
    "",
    "{place} lacks {lacking} bytes of memory: its pods may request {offered}, and the largest users are {users}",
    is_bytes=True,
)
PODS = Resource(
    "pods",
    "{place} runs at most {offered} pods, and would need {used}: each Device, number, flag, rules file, page "
    "and program takes one. Remove {lacking}, or move some to another node",
)
CLUSTER_PODS = Resource(
    "", "the cluster would have {used} pods, and its control plane holds at most {offered}. Remove {lacking}"
)

# `hardware.allocation` grants these by number, and its refusal names the pin or the bus.
PINS = Resource("pins")
I2C_BUSES = Resource("I2C buses")
UARTS = Resource("UARTs")

PWM_OUTPUTS = Resource("PWM outputs", _COUNT + "Use a switch for {lacking}, or move some to another board")
PWM_TIMERS = Resource(
    "PWM frequencies", _COUNT + "Give more outputs the same frequency, or move some to another board"
)
PULSE_COUNTERS = Resource("pulse counters", _COUNT + "Move {lacking} to another board")
DEBOUNCED_INPUTS = Resource("debounced inputs", _COUNT + "Move {lacking} to another board")
RMT_CHANNELS = Resource(
    "RMT channels",
    _COUNT + "Each infrared output takes one, all strips share one, and so do all 1-Wire and DHT sensors. "
    "Move an infrared output to another board",
)
NODE_PORTS = Resource("NodePorts", _COUNT + "Remove a page or a program with a route, or use an Ingress")
FLASH = Resource(
    "flash",
    "{place} has {offered} of flash for modules and the pods that a reboot saves, and may need {used}, mostly "
    "for {users}. It would then refuse a reboot, and an OTA update without --restart POD. "
    "Lower the memory limits of those pods",
    is_bytes=True,
    may_work=True,
)
SOCKETS = Resource(
    "sockets",
    _COUNT + "Each host port takes one. Lower sockets in devices.yaml, or move a program to another node",
    absence="{user} needs network sockets, and {place} has none, like every board on the USB link. "
    "Connect the board to Wi-Fi, or choose another node",
)
TLS_SESSIONS = Resource(
    "TLS sessions",
    "{place} offers {offered} of the {used} TLS sessions that {users} would need. "
    "Use requests for HTTPS, lower tlsSessions in devices.yaml, or move a program to another node",
    absence="{user} starts TLS on a socket, which {place} cannot do. Use requests for HTTPS, choose a board "
    'with PSRAM, or add "tlsSessions: 0" to devices.yaml if the program works without TLS',
)


@cache
def host_port(port: str) -> Resource:
    """`port` is as in 53/udp. A node has one of each."""
    shortage = "{place} has {title} only once, and {users} would need it. Choose another port or node"
    return Resource(f"host port {port}", shortage)


STORAGE = Resource("", is_bytes=True, is_per_user=True, may_work=True)  # no manifest tells the size of files


def _ceiling(shortage: str, *, may_work: bool = False) -> Resource:
    return Resource("", shortage, is_per_user=True, may_work=may_work)


VIEWERS = _ceiling(
    "{user} has an event stream, and {place} serves no viewers, like every board without PSRAM; open the stream on "
    "another node",
    may_work=True,
)
TOPICS = _ceiling("{user} subscribes to {used} topics, and {place} allows {offered}")
OBJECT_BYTES = _ceiling("{user} takes about {used} bytes, and {place} stores at most {offered}")
CONFIG_BYTES = _ceiling(
    "{user} takes about {used} bytes as JSON, and {place} may lack the memory for over {offered}, "
    "so its readers may not start; remove or shorten values",
    may_work=True,
)
POD_SETTINGS = _ceiling(
    "{user} has {used} bytes of variables, arguments and annotations, and {place} may lack the memory "
    "for its Pod object; shorten them",
    may_work=True,
)
OBJECT_HEAP = Resource(
    "",
    "{place} may lack the memory for its Pod objects, mostly for {users}; shorten their variables, arguments "
    "and annotations",
    is_bytes=True,
    may_work=True,
)
MODULE_BYTES = _ceiling("{user}: {place} loads modules of at most {offered} bytes, and this one has {used}")
PROGRAM_BYTES = _ceiling(
    "{user} takes {used} bytes, compiled and packed with its library modules and data files, and {place} stores "
    "at most {offered}; remove modules, or use a board with PSRAM"
)
PYTHON_CODE = Resource(
    "Python code",
    "{user} has {used} of compiled Python code, and {place} can load about {offered}; remove modules, or use "
    "a node with more memory",
    is_bytes=True,
    is_per_user=True,
)
TABLE_ELEMENTS = _ceiling("{user}: {place} allows {offered} elements in a table, and the module has {used}")
DEFAULT_MEMORY = Resource(
    "",
    "{user}: {place} gives a pod without a memory limit at most {offered}; use --memory {used}",
    is_bytes=True,
    is_per_user=True,
)

OF_SOCKETS = {NAMES.resource_sockets: SOCKETS, NAMES.resource_tls_sessions: TLS_SESSIONS}
"""By the names with which a container requests them."""
OF_DRIVERS = {
    "pwm_outputs": PWM_OUTPUTS,
    "pwm_timers": PWM_TIMERS,
    "pulse_counters": PULSE_COUNTERS,
    "debounced_inputs": DEBOUNCED_INPUTS,
    "rmt_channels": RMT_CHANNELS,
}
"""By their names under `needs` in contract/devices.yaml."""
