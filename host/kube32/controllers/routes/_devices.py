"""The routes of Devices whose names do not lead to their drivers (docs/internals/architecture.md). Pure."""

from collections.abc import Iterable, Iterator, Mapping

from kube32.contract import NAMES
from kube32.model.checkpoints import is_held_up
from kube32.model.devices import service_spec
from kube32.model.objects import (
    Key,
    Obj,
    controller_of,
    is_deleting,
    is_finished,
    is_true,
    key_of,
    node_of,
    spec_of,
    uid_of,
)


def device_routes(
    devices: Iterable[Obj], pods: Mapping[Key, Obj], services: Mapping[Key, Obj], rows: Mapping[Key, Obj]
) -> Iterator[Obj]:
    """They have the form of `rows`, which are the routes of the Services."""
    for device in sorted(devices, key=key_of):
        key = namespace, name = key_of(device)
        pod = pods.get((namespace, f"{name}-driver"), {})
        is_foreign = bool(pod) and (controller_of(pod) or {}).get("uid") != uid_of(device)
        if not is_foreign and key in rows and _selects_only_driver(name, services[key], rows[key]):
            continue
        port = _port(name, {} if is_foreign else pod)
        row: Obj = {"namespace": namespace, "name": NAMES.device_route_prefix + name, "ports": [port]}
        if not is_foreign:  # with it, a node tries its own pod of the driver's name
            row["device"] = True
        yield row


def _selects_only_driver(name: str, service: Obj, row: Obj) -> bool:
    spec, wanted = spec_of(service), service_spec(name)
    port, wanted_port = spec["ports"][0], wanted["ports"][0]
    has_port = all(port.get(field) == wanted_port[field] for field in ("protocol", "targetPort"))
    pods = {endpoint["pod"] for endpoint in row["ports"][0]["endpoints"]}
    return spec.get("selector") == wanted["selector"] and has_port and pods <= {f"{name}-driver"}


def _port(name: str, driver: Obj) -> Obj:
    wanted = service_spec(name)["ports"][0]
    port: Obj = {"name": wanted["name"], "port": wanted["port"], "endpoints": []}
    if driver and is_true(driver, "Ready") and not (is_deleting(driver) or is_finished(driver)):
        port["endpoints"].append({"pod": f"{name}-driver", "node": node_of(driver)})
    if driver and is_held_up(driver):
        port["waits"] = True
    return port
