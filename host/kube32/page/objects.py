"""The objects that run a page: a Deployment, its NodePort Service, and a Service for the project's rules."""

import base64
from dataclasses import dataclass
from hashlib import sha256

from kube32.contract import NAMES
from kube32.model.objects import Obj
from kube32.model.projects import COMPONENT, PAGE_COMPONENT, RULES_COMPONENT, is_of_page
from kube32.page import module
from kube32.page.format import FIXED_BYTES, PASSWORD_VARIABLE, SAMPLE_MS, STEPS

_PROJECT_CHARS = 40  # a pod's name also has two suffixes
_SERIES_BYTES = STEPS * 4


@dataclass(frozen=True, slots=True)
class Password:
    """The name of the Secret that has it, and the revision of its key."""

    secret: str
    revision: str


def name_for(project: str) -> str:
    """Of the Deployment and its Service, whose name must start with a letter."""
    if len(project) > _PROJECT_CHARS:
        project = f"{project[: _PROJECT_CHARS - 9]}-{sha256(project.encode()).hexdigest()[:8]}"
    return f"{project}-page" if project[0].isalpha() else f"page-{project}"


def rules_service_name(project: str) -> str:
    """Of the Service through which the page reads the state of the rules."""
    return f"{name_for(project)}-rules"


def deployment_among(objects: list[Obj]) -> Obj:
    """The page's Deployment among a project's objects, or {}."""
    return next((obj for obj in objects if obj["kind"] == "Deployment" and is_of_page(obj)), {})


def memory_bytes(series: int) -> int:
    """The pod's memory limit, in whole KiB."""
    return -(-(FIXED_BYTES + series * _SERIES_BYTES) // 1024) * 1024


def _selector(project: str) -> dict[str, str]:
    return {COMPONENT: PAGE_COMPONENT, NAMES.label_project: project}


def deployment(content: module.Content, node: str, password: Password | None, series: int) -> Obj:
    """Its memory holds this many `series`. `node` is "" if the scheduler chooses."""
    env: list[Obj] = [{"name": "POD_UID", "valueFrom": {"fieldRef": {"fieldPath": "metadata.uid"}}}]
    annotations = {
        NAMES.ann_tick_interval: f"{SAMPLE_MS}ms",
        NAMES.ann_wasm_base64: base64.b64encode(module.build(content)).decode(),
    }
    if password:
        source = {"secretKeyRef": {"name": password.secret, "key": PASSWORD_VARIABLE}}
        env.append({"name": PASSWORD_VARIABLE, "valueFrom": source})
        annotations[NAMES.ann_secret_revision] = password.revision
    container = {
        "name": "page",
        "image": f"{NAMES.image_inline}page",
        "env": env,
        "resources": {"limits": {"memory": f"{memory_bytes(series) // 1024}Ki"}},
        "securityContext": {"capabilities": {"add": ["SERVICE_CALL"]}},
    }
    pod = {
        **({"nodeName": node} if node else {}),
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "containers": [container],
    }
    project, devices = content.project, ",".join(device["name"] for device in content.devices)
    metadata = {
        "name": name_for(project),
        "labels": _selector(project),
        "annotations": {NAMES.ann_uses_devices: devices},
    }
    spec = {
        "revisionHistoryLimit": 0,  # each revision would keep its module in a board's flash
        "strategy": {"type": "Recreate"},
        "selector": {"matchLabels": _selector(project)},
        "template": {"metadata": {"labels": _selector(project), "annotations": annotations}, "spec": pod},
    }
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec}


def service(project: str, port: int | None, hosts: tuple[str, ...]) -> Obj:
    """With the port 0, the cluster chooses a NodePort. With None, there is none.

    `hosts` are the public names under which browsers may reach the page.
    """
    found = _service(project, name_for(project), _selector(project))
    if hosts:
        found["metadata"]["annotations"] = {NAMES.ann_allowed_hosts: ",".join(hosts)}
    if port is not None:
        found["spec"]["type"] = "NodePort"
    if port:
        found["spec"]["ports"][0]["nodePort"] = port
    return found


def rules_service(project: str, rules: str) -> Obj:
    """For the rules with this name."""
    selector = {COMPONENT: RULES_COMPONENT, NAMES.label_rules: rules}
    return _service(project, rules_service_name(project), selector)


def _service(project: str, name: str, selector: dict[str, str]) -> Obj:
    """A worker that starts offline uses its stored routes, which may be from a time when the pod was not Ready."""
    spec = {"selector": selector, "ports": [{"name": "http", "port": 80}], "publishNotReadyAddresses": True}
    metadata = {"name": name, "labels": _selector(project)}
    return {"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec}
