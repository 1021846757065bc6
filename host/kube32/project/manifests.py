"""The objects that deploy applies: those of a pod.yaml or new ones, with the module and what it needs."""

import base64
from dataclasses import dataclass, field

from kube32.console.errors import UserError
from kube32.contract import LIMITS, NAMES
from kube32.formats.quantity import parse as parse_quantity
from kube32.formats.wasm_module import ModuleInfo
from kube32.model import topics
from kube32.model.hardware.requests import request_of
from kube32.model.images import module_of
from kube32.model.objects import Obj, containers, labels_of, spec_of
from kube32.model.sockets import has_sockets, host_ports
from kube32.project.modules import Needs, needs_of

POD_PORT = 7000
"""The port that pods name by custom. Nobody connects to it: the node passes requests by call."""


@dataclass(slots=True)
class PodFlags:
    """The options of `deploy` that are about the pod. None: not given, so that an earlier one counts."""

    env: dict[str, str] = field(default_factory=dict)
    port: int | None = None
    hardware: str | None = None
    topics: str | None = None
    tick: str | None = None
    memory: str | None = None
    node: str = ""
    embed: bool = False
    removed_env: frozenset[str] = frozenset()


def new_pod(name: str) -> Obj:
    """A pod without a controller, with an emptyDir at /tmp."""
    container = {
        "name": name,
        "ports": [{"name": "http", "containerPort": POD_PORT}],
        "volumeMounts": [{"name": "tmp", "mountPath": "/tmp"}],
    }
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": name, "labels": {"app": name}},
        "spec": {"containers": [container], "volumes": [{"name": "tmp", "emptyDir": {}}]},
    }


def pod_of(obj: Obj) -> Obj | None:
    """What has the metadata and spec of a pod in an object: a Pod itself, or the template of its owner."""
    if obj["kind"] == "Pod":
        return obj
    template = (obj.get("spec") or {}).get("template")
    return template if isinstance(template, dict) and "containers" in (template.get("spec") or {}) else None


def topics_of(obj: Obj) -> str:
    """The topics whose events the object's pods get."""
    pod = pod_of(obj) or {}
    return ",".join(topics.topics_of((pod.get("metadata") or {}).get("annotations") or {}))


def env_names(pod: Obj, name: str) -> set[str]:
    """The environment variables of the container that runs the module `name`."""
    return {entry.get("name") for entry in container_of(pod, name).get("env") or []}


def run_module(pod: Obj, name: str, data: bytes, info: ModuleInfo, flags: PodFlags) -> None:
    """Makes a pod or template run the module, in place, with what its imports need and the flags say."""
    container = container_of(pod, name)
    annotations = pod.setdefault("metadata", {}).setdefault("annotations", {})
    if flags.embed or pod.get("kind") != "Pod":
        # A template has its own module in it, so that a rollback finds the old one again.
        annotations[NAMES.ann_wasm_base64] = base64.b64encode(data).decode()
        container["image"] = f"{NAMES.image_inline}{name}"
    else:
        annotations[NAMES.ann_wasm_sha256] = info.digest
        container["image"] = f"{NAMES.image_prefix}{name}"
    apply_flags(pod, name, flags, needs_of(info))


def apply_flags(pod: Obj, name: str, flags: PodFlags, needs: Needs) -> None:
    """Changes a pod or template in place, as the flags say, and requests what its code needs."""
    container = container_of(pod, name)
    annotations = pod.setdefault("metadata", {}).setdefault("annotations", {})
    if flags.topics:
        annotations[NAMES.ann_topics] = flags.topics
    if flags.tick:
        annotations[NAMES.ann_tick_interval] = flags.tick
    if changed := {*flags.env, *flags.removed_env}:
        kept = [entry for entry in container.get("env") or [] if entry.get("name") not in changed]
        container["env"] = kept + [{"name": key, "value": value} for key, value in flags.env.items()]
        if not container["env"]:  # an empty list would count as a changed template
            del container["env"]
    if flags.memory:
        try:
            parse_quantity(flags.memory)
        except ValueError:
            raise UserError(f'--memory "{flags.memory}": give a quantity such as 32Ki') from None
        container.setdefault("resources", {}).setdefault("limits", {})["memory"] = flags.memory
    if flags.node:
        pod["spec"]["nodeName"] = flags.node
    _grant(container, needs, flags.hardware or "", annotations)


def avoid_rolling_update(obj: Obj, must_stop_first: bool = False) -> None:
    """Gives a Deployment with the default strategy Recreate if its new pod would wait for the old one.

    It would wait for pins, devices and host ports, which have one owner, or for what a node has only enough of for
    one such pod. With `must_stop_first`, the caller knows such a reason.
    """
    if obj["kind"] == "Deployment" and (must_stop_first or _is_exclusive(obj["spec"]["template"])):
        default = {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": "25%", "maxUnavailable": "25%"}}
        if obj["spec"].get("strategy") in (None, {}, default):
            obj["spec"]["strategy"] = {"type": "Recreate"}


def _is_exclusive(pod: Obj) -> bool:
    with_sockets = list(filter(has_sockets, containers(pod)))
    for container in with_sockets:
        _check_ports(container)
    return bool(request_of(pod)) or any(map(host_ports, with_sockets))


def _check_ports(container: Obj) -> None:
    """Raises UserError unless its host ports can be read."""
    rows = container.get("ports") or []
    if not (isinstance(rows, list) and all(isinstance(row, dict) and "containerPort" in row for row in rows)):
        raise UserError(
            f"container {container.get('name')}: ports must be a list, such as [{{containerPort: 80}}]"
        )


def container_of(pod: Obj, name: str) -> Obj:
    """The container that the module is for: the only one, or the one whose image or name says so."""
    listed: list[Obj] = pod["spec"]["containers"]
    if len(listed) == 1:
        return listed[0]
    for container in listed:
        if name in (module_of(str(container.get("image", ""))), container.get("name")):
            return container
    raise UserError(
        f"cannot tell which of the pod's {len(listed)} containers runs the module: "
        f"set the image of one to {NAMES.image_prefix}{name}"
    )


def _grant(container: Obj, needs: Needs, hardware: str, annotations: Obj) -> None:
    """Requests what is needed, unless the container asks for it already, perhaps by another name."""
    resources = container.setdefault("resources", {})
    asked = {**(resources.get("limits") or {}), **(resources.get("requests") or {}), **_devices(hardware)}
    security = container.get("securityContext") or {}
    capabilities = list((security.get("capabilities") or {}).get("add") or [])
    missing = [
        grant
        for grant in needs.grants
        if not grant.asked(set(asked), set(capabilities)) and not any(map(annotations.get, grant.annotations))
    ]
    wanted = {grant.resources[0]: "1" for grant in missing if grant.resources} | _devices(hardware)
    if wanted:
        resources["requests"] = {**(resources.get("requests") or {}), **wanted}
    if not resources:
        del container["resources"]
    if added := [grant.capabilities[0] for grant in missing if not grant.resources]:
        container["securityContext"] = {
            **security,
            "capabilities": {**(security.get("capabilities") or {}), "add": capabilities + added},
        }


def _devices(hardware: str) -> dict[str, str]:
    """The resources that --hardware names: led, led=2, gpio-5 or a whole name such as esp32.io/gpio-5."""
    found = {}
    for entry in hardware.replace(",", " ").split():
        device, _, count = entry.partition("=")
        if count and not count.isdigit():
            raise UserError(f'--hardware "{entry}": the count "{count}" is not a whole number')
        pin = device.startswith(("gpio", "adc", "i2c", "uart", "rmt", "spi", "strip", "edges"))
        prefix = "" if "/" in device else "esp32.io/" if pin else "hardware.kube32.io/"
        found[f"{prefix}{device}"] = count or "1"
    return found


def add_claim(pod: Obj, name: str) -> None:
    """Gives a pod that keeps files storage that outlives it, unless it has a claim."""
    volumes = pod["spec"].setdefault("volumes", [])
    if not any("persistentVolumeClaim" in volume or NAMES.volume_sd in volume for volume in volumes):
        volumes.append({"name": "files", "persistentVolumeClaim": {"claimName": name}})


def selects(service: Obj, pod: Obj) -> bool:
    """Whether a Service selects a pod or a template. Neither needs to be valid."""
    selector = spec_of(service).get("selector")
    return isinstance(selector, dict) and bool(selector) and selector.items() <= labels_of(pod).items()


def expose(objects: list[Obj], pod: Obj, name: str, port: int) -> None:
    """Gives the pod a Service with this port, or changes the one that is among the objects."""
    if not 0 < port < 65536:
        raise UserError(f"--port {port}: the port must be a number from 1 to 65535")
    opened = LIMITS.node_port_min <= port <= LIMITS.node_port_max
    service = next((obj for obj in objects if obj["kind"] == "Service"), None)
    if service is None:
        ports = [{"port": 80, "targetPort": POD_PORT}]
        spec = {"selector": dict(pod["metadata"].get("labels") or {}), "ports": ports}
        service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": spec}
        objects.append(service)
    if not service.get("spec", {}).get("ports"):
        raise UserError(f'--port {port}: Service "{service["metadata"]["name"]}" has no spec.ports')
    service["spec"]["type"] = "NodePort"
    service["spec"]["ports"][0]["nodePort" if opened else "port"] = port
