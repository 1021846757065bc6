"""What pods, their modules and other objects need of a board."""

from collections.abc import Collection, Iterator, Mapping
from functools import cache

import orjson

from kube32.boards.capacity import resources
from kube32.boards.capacity.resources import Need, Resource
from kube32.contract import CONSTANTS, K32S, NAMES
from kube32.contract.devices import DESCRIPTIONS, NEEDS, driver_module
from kube32.formats.wasm_module import ModuleInfo
from kube32.model.devices import variable_name
from kube32.model.footprint import memory_limit, reserved_bytes
from kube32.model.hardware.requests import Request, request_of
from kube32.model.needs import config_names, volume_claims
from kube32.model.objects import Obj, annotation, containers, metadata_of, name_of, spec_of
from kube32.model.sockets import has_sockets, host_ports, requested
from kube32.model.topics import has_topic_limit, topics_of

PYTHON_RUNTIME = "the Python runtime"
_BUILT_IN_IMAGE = f"{NAMES.image_prefix}embedded/driver-"
_METADATA_BYTES = 300  # of a stored Secret, so that its size is the same with and without a cluster
_FLASH_PER_MODULE_BYTE = 2.3  # the module and its translated code, as measured for the Python runtime


def needs(
    pod: Obj,
    overhead: int,
    *,
    memory: int = 0,
    held: int | None = None,
    unit_bytes: Mapping[Resource, int] | None = None,
) -> Iterator[Need]:
    """`overhead` is what the node charges each container. `memory` is what the pod reserves, if its limit does not
    tell. `held` is its charge if its node reports that. `unit_bytes` is as for `socket_charge`.
    """
    annotations = metadata_of(pod).get("annotations") or {}
    yield Need(resources.PODS)
    if held is None:
        held = charge(pod, overhead, memory) + socket_charge(pod, unit_bytes or {})
    yield Need(resources.MEMORY, held)
    yield from of_sockets(pod)
    if has_topic_limit(annotations):
        yield Need(resources.TOPICS, len(topics_of(annotations)))
    yield Need(resources.STORAGE, any(volume_claims(pod)))
    settings = _settings_bytes(pod)
    yield Need(resources.POD_SETTINGS, settings)
    # As Roster::object_charge in the firmware, which needs two more copies of an object to receive it.
    yield Need(resources.OBJECT_HEAP, settings)
    yield Need(resources.OBJECT_HEAP, 2 * settings, "receiving the largest")
    if request := request_of(pod):
        yield from _of_request(request)
    else:  # a pod with hardware restarts instead
        yield Need(resources.FLASH, charge(pod, CONSTANTS.pod_saved_overhead_bytes, memory))
    for container in containers(pod):
        yield from _of_driver(container)


def charge(pod: Obj, overhead: int, memory: int = 0) -> int:
    """What the pod takes of a pod budget. A container without a limit takes at least one page."""
    if memory:
        return memory + overhead
    return sum(_reserved_by(container) + overhead for container in containers(pod))


def of_sockets(pod: Obj) -> Iterator[Need]:
    """Its requests count only with the capability SOCKETS."""
    for container in filter(has_sockets, containers(pod)):
        for name, resource in resources.OF_SOCKETS.items():
            yield Need(resource, requested(container, name))
        for port in host_ports(container):
            yield Need(resources.host_port(str(port)))


def socket_charge(pod: Obj, unit_bytes: Mapping[Resource, int]) -> int:
    """What its sockets and TLS sessions take of a pod budget, if one of each takes its `unit_bytes`."""
    return sum(need.amount * unit_bytes.get(need.resource, 0) for need in of_sockets(pod))


def _reserved_by(container: Obj) -> int:
    max_pages = 1 if str(container.get("image")).startswith(_BUILT_IN_IMAGE) else None
    return reserved_bytes(memory_limit(container), max_pages) or K32S.page_bytes


def _settings_bytes(pod: Obj) -> int:
    """The API server stores programs and inline modules apart from the object."""
    annotations = metadata_of(pod).get("annotations") or {}
    texts = [
        text for key, text in annotations.items() if key not in (NAMES.ann_python_code, NAMES.ann_wasm_base64)
    ]
    texts += [container.get(key) for container in containers(pod) for key in ("env", "command", "args")]
    return len(orjson.dumps(texts))


def _of_request(request: Request) -> Iterator[Need]:
    named, counted = request.named, request.counted
    pins = named["gpio"] | named["gpio-input"] | {channel + 1 for channel in named["adc1-channel"]}
    yield Need(resources.PINS, len(pins) + counted["gpio"] + counted["adc"])
    yield Need(resources.UARTS, len(named["uart"]) + counted["uart"])
    yield Need(resources.I2C_BUSES, len(named["i2c-bus"]) + counted["i2c"])
    if device := request.settings.get("i2c-device"):
        yield Need(resources.I2C_BUSES, 1, f"bus {device['bus']}")
    yield Need(resources.RMT_CHANNELS, "rmt-tx" in request.settings)
    yield Need(resources.RMT_CHANNELS, "strip" in request.families, "strips")


def _of_driver(container: Obj) -> Iterator[Need]:
    """Nothing, unless the container runs a built-in driver."""
    image = str(container.get("image"))
    driver = image.removeprefix(_BUILT_IN_IMAGE)
    if driver == image or driver not in NEEDS:
        return
    yield _driver_in_flash(driver)
    variables = {each.get("name"): each.get("value") for each in container.get("env") or ()}
    for name, need in NEEDS[driver].items():
        shared = need.get("shared", "")
        if setting := need.get("shared_by"):
            default = DESCRIPTIONS[driver]["config"][setting]["default"]
            shared = str(variables.get(variable_name("CONFIG_", setting), default))
        yield Need(resources.OF_DRIVERS[name], need["amount"], shared)


@cache
def _driver_in_flash(driver: str) -> Need:
    return in_flash(len(driver_module(driver)), f"the driver {driver}")


def in_flash(module_bytes: int, name: str) -> Need:
    """Pods whose modules have the same `name` share them."""
    return Need(resources.FLASH, int(module_bytes * _FLASH_PER_MODULE_BYTE), name)


def of_module(info: ModuleInfo, name: str, *, has_memory_limit: bool) -> Iterator[Need]:
    """For a program's module."""
    yield Need(resources.MODULE_BYTES, info.size)
    yield Need(resources.TABLE_ELEMENTS, max((table.minimum for table in info.tables), default=0))
    yield in_flash(info.size, name)
    if not has_memory_limit:
        yield Need(resources.DEFAULT_MEMORY, info.memory_minimum * K32S.page_bytes)


def of_python(runtime_bytes: int, pwm_count: int, frequencies: Collection[int]) -> Iterator[Need]:
    """For a Python program or driver, with the PWM outputs that its source names."""
    yield in_flash(runtime_bytes, PYTHON_RUNTIME)
    yield Need(resources.PWM_OUTPUTS, pwm_count)
    for hz in frequencies:
        yield Need(resources.PWM_TIMERS, 1, str(hz))


def of_object(obj: Obj, pods: Collection[Obj]) -> Iterator[Need]:
    """For an object other than a pod. `pods` are those of the board."""
    parts = [obj[key] for key in ("data", "binaryData", "stringData") if key in obj]
    size = _METADATA_BYTES + len(orjson.dumps(parts))
    yield Need(resources.OBJECT_BYTES, size)
    kind = obj["kind"]
    if kind in ("Secret", "ConfigMap") and any(name_of(obj) in config_names(pod, kind) for pod in pods):
        yield Need(resources.CONFIG_BYTES, size)
    yield Need(resources.NODE_PORTS, node_ports_of(obj))
    yield Need(resources.VIEWERS, bool(annotation(obj, NAMES.ann_event_stream)))


def node_ports_of(obj: Obj) -> int:
    """0 unless it is a Service."""
    has_node_ports = obj["kind"] == "Service" and spec_of(obj).get("type") in ("NodePort", "LoadBalancer")
    return len(spec_of(obj).get("ports") or ()) if has_node_ports else 0
