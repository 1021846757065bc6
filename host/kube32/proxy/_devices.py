"""Which calls of pods are meant for a Device, and the route to it (docs/internals/architecture.md)."""

from enum import Enum, auto

from kube32.contract import NAMES
from kube32.net.service_call import Caller, ServiceCall
from kube32.proxy.table import RouteTable, ServicePort

REPORT_START_BYTES = 2048


class Callee(Enum):
    """What the host of a call names. A stand-in is a Service or host that acts as a Device where there is none."""

    SERVICE = auto()
    DEVICE_OR_STAND_IN = auto()
    DEVICE = auto()


def callee_of(caller: Caller, call: ServiceCall, host: str) -> Callee:
    """Rules, pages and built-in drivers call nothing but Devices, so their modules need not say so."""
    component = caller.labels().get(NAMES.label_component)
    if component == NAMES.component_page:
        # Its Deployment is PAGE, and the Service of its project's rules PAGE-rules.
        is_own_rules = host.endswith("-rules") and caller.name.startswith(host.removesuffix("rules"))
        return Callee.SERVICE if is_own_rules else Callee.DEVICE
    if component == NAMES.component_rules:
        return Callee.DEVICE
    has_header = any(name.lower() == NAMES.header_device.lower() for name, _ in call.headers)
    if has_header or caller.image.startswith(NAMES.image_driver):
        return Callee.DEVICE_OR_STAND_IN
    return Callee.SERVICE


def device_port(table: RouteTable, namespace: str, name: str, port: int | None) -> ServicePort | None:
    """The Device's own route if it has one, or else the Service of its name if that selects drivers."""
    own = NAMES.device_route_prefix + name
    found = [
        each
        for each in table.ports
        if each.service in (own, name) and each.namespace == namespace and port in (None, each.port)
    ]
    own_route = next((each for each in found if each.service == own), None)
    return own_route or next((each for each in found if each.is_device), None)


def is_report(start: bytes) -> bool:
    """Whether a response begins like a Device's report."""
    return b'"ok"' in start and (b'"readings"' in start or b'"error"' in start)
