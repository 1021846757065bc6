"""Finds the fields and annotations that restrict access in a way that Kube32 cannot enforce.

The API server refuses them in new objects. An object that is already stored with one is not served.
"""

from collections.abc import Iterator

from kube32.contract import text
from kube32.contract.admission import LISTS
from kube32.model.objects import Obj, annotation, metadata_of, spec_of
from kube32.model.sockets import has_sockets

_MOUNTABLE_SECRETS = "kubernetes.io/enforce-mountable-secrets"
_EVERY_ADDRESS = "0.0.0.0"
_Found = Iterator[tuple[str, str]]


def unenforced(kind: str, obj: Obj) -> dict[str, str]:
    """Returns the path of each such field, with the cause and the remedy."""
    match kind:
        case "Ingress":
            return dict(_of_ingress(obj))
        case "Service" if spec_of(obj).get("type") == "LoadBalancer":
            return dict(_of_load_balancer(obj))
        case "ServiceAccount" if (annotation(obj, _MOUNTABLE_SECRETS) or "").lower() in ("true", "t", "1"):
            return {f"metadata.annotations[{_MOUNTABLE_SECRETS}]": text.protections.mountable_secrets()}
        case "Pod":
            return dict(_of_pod(spec_of(obj), "spec"))
        case "Deployment" | "DaemonSet" | "Job":
            return dict(_of_pod(spec_of(spec_of(obj).get("template") or {}), "spec.template.spec"))
    return {}


def is_limited_to_address(port: Obj) -> bool:
    """Whether a container's port asks for a host port on only one address."""
    return bool(port.get("hostPort")) and port.get("hostIP") not in (None, "", _EVERY_ADDRESS)


def is_own_annotation(key: str) -> bool:
    """Whether the key is in one of Kube32's domains."""
    return key.partition("/")[0].endswith("kube32.io")


def _of_ingress(ingress: Obj) -> _Found:
    yield from _of_annotations(ingress)
    if spec_of(ingress).get("tls"):
        yield "spec.tls", text.protections.tls()


def _of_load_balancer(service: Obj) -> _Found:
    yield from _of_annotations(service)
    ranges = spec_of(service).get("loadBalancerSourceRanges")
    if ranges and f"{_EVERY_ADDRESS}/0" not in ranges:
        yield "spec.loadBalancerSourceRanges", text.protections.source_ranges()


def _of_annotations(obj: Obj) -> _Found:
    for key, value in sorted((metadata_of(obj).get("annotations") or {}).items()):
        if not is_own_annotation(key) and _restricts(key.lower(), (value or "").lower()):
            yield f"metadata.annotations[{key}]", text.protections.annotation()


def _restricts(key: str, value: str) -> bool:
    name = key.rpartition("/")[2]
    if name.endswith("allow-http"):
        return value != "true"
    if value == f"{_EVERY_ADDRESS}/0" and _has_word(name, "allow_list_words"):
        return False
    if _has_word(key, "proxy_words"):
        is_guard = _has_word(name, "guard_words")
    else:
        names_author = "author" in key and "authori" not in key
        is_guard = _has_word(f".{key}", "access_words") and not names_author
    return is_guard and not _has_word(name, "guard_exceptions") and value not in ("", *LISTS["open_values"])


def _has_word(name: str, words: str) -> bool:
    return any(word in name for word in LISTS[words])


def _of_pod(spec: Obj, path: str) -> _Found:
    for part in ("initContainers", "containers"):
        for index, container in enumerate(spec.get(part) or ()):
            yield from _of_container(container, f"{path}.{part}[{index}]")


def _of_container(container: Obj, path: str) -> _Found:
    for probe in LISTS["probes"]:
        for handler in LISTS["unsupported_probes"]:
            if (container.get(probe) or {}).get(handler) is not None:
                yield f"{path}.{probe}.{handler}", text.protections.probe()
    for index, port in enumerate(container.get("ports") or ()):
        if is_limited_to_address(port) and has_sockets(container):
            yield f"{path}.ports[{index}].hostIP", text.protections.host_ip()
