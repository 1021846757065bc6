"""The driver pod and the Service of a Device, and the status that follows from the pod."""

import orjson

from kube32.contract import NAMES, text
from kube32.model.devices import driver_of, i2c_of, pin_resources, service_spec, variable_name
from kube32.model.objects import (
    Obj,
    condition,
    is_deleting,
    is_finished,
    is_true,
    labels_of,
    name_of,
    namespace_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.model.python_pods import TICK, mount_program

GENERATION_LABEL = "pod-template-generation"
_POD_PORT = 7000


def _metadata(device: Obj, name: str) -> Obj:
    owner = {"apiVersion": "kube32.io/v1", "kind": "Device", "name": name_of(device), "uid": uid_of(device)}
    return {
        "name": name,
        "namespace": namespace_of(device),
        "labels": {NAMES.label_device: name_of(device)},
        "ownerReferences": [{**owner, "controller": True, "blockOwnerDeletion": True}],
    }


def service_of(device: Obj) -> Obj:
    """The Service that the Device should have."""
    return {"metadata": _metadata(device, name_of(device)), "spec": service_spec(name_of(device))}


def pod_of(device: Obj, last_node: Obj) -> Obj:
    """The pod that the Device should have. It returns to `last_node` while that matches the selector."""
    spec, i2c = spec_of(device), i2c_of(device)
    interval_ms = spec.get("intervalMs") or driver_of(device)["interval_ms"]
    metadata = _metadata(device, f"{name_of(device)}-driver")
    metadata["labels"] = {
        **labels_of(device),
        **metadata["labels"],
        NAMES.label_driver: spec["driver"],
        GENERATION_LABEL: str(device["metadata"]["generation"]),
    }
    metadata["annotations"] = {NAMES.ann_tick_interval: f"{interval_ms}ms"}
    if i2c:
        mux = ",mux={address}:{channel}".format(**i2c["mux"]) if "mux" in i2c else ""
        pins = ",sda={sda},scl={scl}".format(**i2c) if "sda" in i2c else ""
        metadata["annotations"][NAMES.ann_i2c_device] = f"bus={i2c['bus']},addr={i2c['address']}{mux}{pins}"
    selector = dict(spec.get("nodeSelector", {}))
    stays = selector.items() <= labels_of(last_node).items()
    if node := spec.get("nodeName") or (stays and name_of(last_node)):
        selector["kubernetes.io/hostname"] = node
    container = {
        "name": "driver",
        "image": spec.get("image") or NAMES.image_driver + spec["driver"],
        "ports": [{"name": "http", "containerPort": _POD_PORT}],
        "env": _environment(device, interval_ms),
        "resources": {"limits": _limits(device)},
    }
    # A driver is smaller than the threshold of memory pressure, and usually can run nowhere else.
    toleration = {"key": NAMES.taint_memory_pressure, "operator": "Exists", "effect": "NoSchedule"}
    pod = {"nodeSelector": selector, "enableServiceLinks": False, "containers": [container]}
    _connect_own_driver(spec, metadata["annotations"], container)
    if "python" in spec:
        metadata["annotations"] |= {NAMES.ann_python_code: spec["python"], NAMES.ann_tick_interval: TICK}
        mount_program(pod, container)
    return {"metadata": metadata, "spec": pod | {"tolerations": [toleration]}}


def _connect_own_driver(spec: Obj, annotations: Obj, container: Obj) -> None:
    """Grants the hardware, the Secret and the other Devices that the spec names."""
    limits, variables = container["resources"]["limits"], container["env"]
    if "uart" in spec:
        uart = {"port": 1, "baud": 9600} | spec["uart"]
        pins = ",tx={tx},rx={rx}".format(**uart) if "tx" in uart else ""
        limits[f"esp32.io/uart-{uart['port']}"] = "1"
        annotations[f"kube32.io/uart-{uart['port']}"] = f"baud={uart['baud']}{pins}"
        variables.append({"name": f"UART{uart['port']}_BAUD", "value": str(uart["baud"])})
    for name, settings in spec.get("hardware", {}).items():
        limits[f"esp32.io/{name}"] = "1"
        if settings:
            annotations[f"kube32.io/{name}"] = settings
            variables.append({"name": variable_name("WIRING_", name), "value": settings})
    for name, pin in spec.get("adc", {}).items():
        limits[f"esp32.io/adc1-channel-{pin - 1}"] = "1"
        variables.append({"name": variable_name("PIN_", name), "value": str(pin)})
    if secret := spec.get("secret", {}).get("name"):
        container["envFrom"] = [{"secretRef": {"name": secret}}]
    if inputs := spec.get("inputs"):
        annotations[NAMES.ann_topics] = ",".join(NAMES.device_topic_prefix + name for name in inputs)
        container["securityContext"] = {"capabilities": {"add": ["SERVICE_CALL"]}}


def _limits(device: Obj) -> dict[str, str]:
    spec, driver = spec_of(device), driver_of(device)
    resources = filter(None, (NAMES.resource_hardware_ipc, driver.get("resource"), *pin_resources(device)))
    return {"memory": spec.get("memory") or driver["memory"], **dict.fromkeys(resources, "1")}


def _environment(device: Obj, interval_ms: int) -> list[Obj]:
    spec = spec_of(device)
    values = {
        "DEVICE_NAME": name_of(device),
        "DEVICE_NAMESPACE": namespace_of(device),
        "DEVICE_DRIVER": spec["driver"],
        "DEVICE_TOPIC": NAMES.device_topic_prefix + name_of(device),
        "DEVICE_INTERVAL_MS": interval_ms,
    }
    if i2c := i2c_of(device):
        values |= {"I2C_BUS": i2c["bus"], "I2C_ADDR": i2c["address"]}
    for prefix, part in (("PIN_", "pins"), ("CONFIG_", "config")):
        values |= {variable_name(prefix, key): value for key, value in spec.get(part, {}).items()}
    for reading, entry in spec.get("calibration", {}).items():
        numbers = [entry.get("offset", 0), *entry.get("from", (0, 1)), *entry.get("to", (0, 1))]
        fields = (orjson.dumps(numbers).decode()[1:-1], entry.get("name", ""), entry.get("unit", ""))
        values[variable_name("CALIBRATION_", reading)] = ",".join(fields)
        if "valid" in entry:
            values[variable_name("VALID_", reading)] = orjson.dumps(entry["valid"]).decode()[1:-1]
    node = {"name": "NODE_NAME", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}
    # "$$" keeps the kubelet from expanding $(NAME) in a setting.
    return [node, *({"name": name, "value": str(value).replace("$", "$$")} for name, value in values.items())]


def state_of(pod: Obj) -> tuple[str, str]:
    """The phase and message of a Device with this pod."""
    if is_deleting(pod):
        return "Pending", text.devices.replacing()
    if is_true(pod, "Ready"):
        return "Running", ""
    status = status_of(pod)
    container = (status.get("containerStatuses") or [{}])[0]
    state = container.get("state", {})
    ended = state.get("terminated") or container.get("lastState", {}).get("terminated")
    causes = (status, ended, state.get("waiting"), condition(pod, "PodScheduled"), condition(pod, "Ready"))
    messages = (cause.get("message") or cause.get("reason") for cause in causes if cause)
    return "Failed" if ended or is_finished(pod) else "Pending", next(
        filter(None, messages), text.devices.starting()
    )
