"""Keeps each Device's Service, driver pod and status.

Garbage collection removes them with the Device, except the pod of a user's driver (removal.py).
"""

import asyncio
import re
from collections.abc import Collection, Mapping

from kube32.client.api import ApiClient, ApiError
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.queue import WorkQueue
from kube32.contract import NAMES, resource_of, text
from kube32.contract.devices import (
    BUILT_IN_DIGITS,
    BUILT_IN_MEMORY,
    OUTDATED_CONDITION,
    RETRY_FIRST_S,
    RETRY_MAX_S,
    driver_digest,
    driver_module,
)
from kube32.controllers.devices.guards import guards_in, guards_of, with_guards
from kube32.controllers.devices.health import HealthChecks
from kube32.controllers.devices.objects import GENERATION_LABEL, pod_of, service_of, state_of
from kube32.controllers.devices.removal import Removals, has_lost_its_device
from kube32.model.devices import driver_of, is_own_driver
from kube32.model.objects import (
    Key,
    Obj,
    annotation,
    controller_of,
    is_deleting,
    is_finished,
    is_true,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    node_of,
    spec_of,
    status_of,
    uid_of,
)
from kube32.system import virtual_time

_NAMED_DEVICE = re.compile(r"\{([a-z0-9-]{1,57})\.")


class DeviceController:
    """`watches` has the informers of Device, Pod, Service, Node, Namespace, Module, and `rules` (their ConfigMaps)."""

    def __init__(
        self,
        client: ApiClient,
        watches: Mapping[str, Informer],
        events: EventRecorder,
        own_nodes: Collection[str] = (),
    ) -> None:
        """`own_nodes` run in the control plane's process."""
        self._own_nodes = own_nodes
        self._client = client
        self._watches = watches
        self._events = events
        self._queue: WorkQueue[Key] = WorkQueue()
        self.health = HealthChecks(client, self._queue)
        self._removals = Removals(client, watches, events, self._queue)
        # For a Device whose pod has ended: that pod's uid, its delay, and when it is replaced.
        self._retries: dict[Key, tuple[str, int, float]] = {}
        watches["Device"].subscribe(lambda kind, device, old: self._queue.add(key_of(device)))
        watches["Pod"].subscribe(self._on_dependent)
        watches["Service"].subscribe(self._on_dependent)
        watches["rules"].subscribe(self._on_rules)
        watches["Module"].subscribe(self._on_module)

    def _on_rules(self, kind: str, summary: Obj, old: Obj | None) -> None:
        for word in {*guards_in(summary), *guards_in(old)}:
            for output in word.split(","):
                self._queue.add((namespace_of(summary), output.partition(".")[0]))

    def _on_module(self, kind: str, module: Obj, old: Obj | None) -> None:
        for key, device in self._watches["Device"].items.items():
            if name_of(module) == _module_name(device):
                self._queue.add(key)

    def _on_dependent(self, kind: str, obj: Obj, old: Obj | None) -> None:
        for name in (name_of(obj), name_of(obj).removesuffix("-driver")):
            if self._watches["Device"].get(namespace_of(obj), name):
                self._queue.add((namespace_of(obj), name))
        if is_own_driver(obj):
            self._queue.add((namespace_of(obj), name_of(obj).removesuffix("-driver")))

    async def run(self) -> None:
        """Reconciles until cancelled."""
        self.health.start()
        try:
            await self._queue.run(self._sync)
        finally:
            await self.health.close()
            await self._removals.close()

    async def _sync(self, key: Key) -> None:
        device = self._watches["Device"].get(*key)
        pod = self._watches["Pod"].get(key[0], f"{key[1]}-driver")
        if pod is not None and has_lost_its_device(pod, device or {}):
            self._removals.start(key, pod)
        if device is None or is_deleting(device):
            self._retries.pop(key, None)
            self.health.forget(key)
            return
        try:
            await self._reconcile(device)
        except ApiError as error:
            if not error.is_outdated:
                await self._report(device, {}, "Pending", str(error))
            raise

    async def _reconcile(self, device: Obj) -> None:
        wanted = pod_of(device, self._watches["Node"].get("", status_of(device).get("nodeName", "")) or {})
        service, pod = (
            self._watches["Service"].get(*key_of(device)),
            self._watches["Pod"].get(*key_of(wanted)),
        )
        if conflict := _conflict(device, "Pod", pod):
            await self._report(device, {}, "Pending", conflict)
        elif service is None:
            await self._client.create("Service", service_of(device))
        elif pod is None:
            if not spec_of(device).get("image") and await self._install(spec_of(device)["driver"]):
                _adapt_to_built_in(device, wanted)
                _connect_to_named_devices(device, wanted)
            await self._client.create("Pod", with_guards(wanted, await guards_of(self._client, device)))
            self._events.event(device, "SuccessfulCreate", pod=name_of(wanted))
        else:
            await self._update(device, pod, wanted)

    async def _update(self, device: Obj, pod: Obj, wanted: Obj) -> None:
        namespace, name = key_of(pod)
        labels = labels_of(wanted)
        is_edited = labels_of(pod).get(GENERATION_LABEL) != labels[GENERATION_LABEL]
        stays = spec_of(wanted)["nodeSelector"].get("kubernetes.io/hostname") == node_of(pod)
        leaves_its_part = is_own_driver(pod) and not (stays and _bus_of(pod) == _bus_of(wanted))
        # The old node would restore an "on" if the Device returned there.
        leaves_its_level = not stays and "restore" in spec_of(device).get("config", {})
        if is_deleting(pod):
            await self._report(device, pod, *state_of(pod))
        elif is_edited and (leaves_its_part or leaves_its_level):
            self._removals.start(key_of(device), pod)
            await self._report(device, pod, "Pending", text.devices.replacing())
        elif is_edited or self._is_retry_due(key_of(device), pod):
            await self._client.delete("Pod", name, namespace, uid=uid_of(pod))
        elif labels_of(pod) != labels:
            await self._client.update("Pod", {**pod, "metadata": {**pod["metadata"], "labels": labels}})
        elif (guards := await guards_of(self._client, device)) != (annotation(pod, NAMES.ann_guards) or ""):
            await self._client.update("Pod", with_guards(pod, guards))
        else:
            await self._report(device, pod, *state_of(pod))

    def _is_retry_due(self, key: Key, pod: Obj) -> bool:
        if not is_finished(pod):
            if is_true(pod, "Ready"):
                self._retries.pop(key, None)
            return False
        now = asyncio.get_running_loop().time()
        uid, delay_s, due = self._retries.get(key, ("", 0, 0.0))
        if uid != uid_of(pod):
            delay_s = min(max(2 * delay_s, RETRY_FIRST_S), RETRY_MAX_S)
            due = now + delay_s
            self._retries[key] = uid_of(pod), delay_s, due
        if now < due:
            self._queue.add_after(key, due - now)
        return now >= due

    def _is_outdated(self, device: Obj, pod: Obj) -> bool:
        """Whether a new pod of a built-in driver would get another module than this one runs."""
        running = pod and annotation(pod, NAMES.ann_wasm_sha256)
        if spec_of(device).get("image") or not running:
            return False
        module = self._watches["Module"].get("", _module_name(device)) or {}
        digest = status_of(module).get("sha256", "")[:BUILT_IN_DIGITS]
        if digest in ("", labels_of(module).get(NAMES.label_built_in)):
            digest = driver_digest(spec_of(device)["driver"])
        return not running.startswith(digest)

    async def _install(self, driver: str) -> bool:
        """Uploads a built-in driver, if its Module has no data or another version that the control plane installed.

        Returns whether the Module now has this release's driver.
        """
        client, name = self._client, f"driver-{driver}"
        module = await client.find("Module", name) or await client.create(
            "Module", {"metadata": {"name": name}}
        )
        stored = status_of(module).get("sha256", "")[:BUILT_IN_DIGITS]
        label = labels_of(module).get(NAMES.label_built_in)
        current = driver_digest(driver)[:BUILT_IN_DIGITS]
        if stored not in ("", label, current):
            return False
        if stored != current:
            path, data = resource_of("Module").object_path("", name, "data"), driver_module(driver)
            headers = {"Content-Type": "application/wasm", "Content-Length": str(len(data))}
            async with await client.raw("PUT", path, headers=headers, body=data) as response:
                await client.check(response)
        if label != current:
            await client.patch("Module", name, {"metadata": {"labels": {NAMES.label_built_in: current}}})
        return True

    async def _report(self, device: Obj, pod: Obj, phase: str, message: str) -> None:
        node = spec_of(device).get("nodeName") or node_of(pod) or status_of(device).get("nodeName", "")
        health, cause = "", message
        if phase == "Running":
            # No event is lost in a test's virtual time, where these checks would take most of the CPU time.
            is_local = node_of(pod) in self._own_nodes
            is_lossless = is_local or virtual_time.current is not None
            is_reliable = is_lossless and not spec_of(device).get("image")
            health, cause = self.health.follow(
                key_of(device), pod, is_reliable=is_reliable, is_local=is_local
            )
        else:
            self.health.forget(key_of(device))
        if phase == "Pending" and spec_of(device).get("nodeName") and not self._watches["Node"].get("", node):
            cause = text.devices.no_node(name=node)
        # The driver runs nevertheless: that Service may select it by its labels.
        conflict = _conflict(device, "Service", self._watches["Service"].get(*key_of(device)))
        message = "; ".join(filter(None, (cause, conflict)))
        fields = {
            "phase": phase,
            "health": health,
            "nodeName": node,
            "podName": pod and name_of(pod),
            "message": message,
        }
        status: Obj = {name: value for name, value in fields.items() if value}
        ready = {"type": "Ready", "status": str(health == "Healthy")}
        status["conditions"] = [ready | {"observedGeneration": device["metadata"]["generation"]}]
        if self._is_outdated(device, pod):
            status["conditions"].append({"type": OUTDATED_CONDITION, "status": "True"})
        if status == status_of(device):
            return
        await self._client.update("Device", {**device, "status": status}, "status")
        if health == "Unhealthy":
            self._events.event(device, "DeviceUnhealthy", cause=cause)
        elif health and status_of(device).get("health") == "Unhealthy":
            self._events.event(device, "DeviceHealthy")


def _module_name(device: Obj) -> str:
    return f"driver-{spec_of(device)['driver']}"


def _adapt_to_built_in(device: Obj, pod: Obj) -> None:
    """Only for this release's driver: a module that a user has pushed under its name may rely on the defaults."""
    spec, container = spec_of(device), spec_of(pod)["containers"][0]
    memory = driver_of(device).get("built_in_memory", BUILT_IN_MEMORY)
    container["resources"]["limits"]["memory"] = spec.get("memory") or memory
    # A driver that fails to start has logged the invalid setting.
    container["terminationMessagePolicy"] = "FallbackToLogsOnError"
    # Each variable takes a board's memory, and the built-in drivers do not need these.
    unneeded = {"DEVICE_NAMESPACE", "DEVICE_TOPIC"}
    if "tick_ms" not in driver_of(device):
        unneeded.add("DEVICE_INTERVAL_MS")
    if not spec.get("i2c", {}).get("bus"):
        unneeded.add("I2C_BUS")
    container["env"] = [variable for variable in container["env"] if variable["name"] not in unneeded]
    if longest := driver_of(device).get("tick_ms"):
        tick_ms = min(spec.get("intervalMs") or longest, longest)
        pod["metadata"]["annotations"][NAMES.ann_tick_interval] = f"{tick_ms}ms"
        container["env"].append({"name": "DEVICE_TICK_MS", "value": str(tick_ms)})


def _connect_to_named_devices(device: Obj, pod: Obj) -> None:
    """Subscribes a display to the Devices that its lines name. It may call any, because a message can name them too."""
    settings = spec_of(device).get("config", {}).values()
    names = sorted({name for setting in settings for name in _NAMED_DEVICE.findall(setting)})
    if topics := [NAMES.device_topic_prefix + name for name in names[: driver_of(device).get("topics", 0)]]:
        pod["metadata"]["annotations"][NAMES.ann_topics] = ",".join(topics)
    if "topics" in driver_of(device):
        spec_of(pod)["containers"][0]["securityContext"] = {"capabilities": {"add": ["SERVICE_CALL"]}}


def _bus_of(pod: Obj) -> list[str | None]:
    """Where a driver reaches its part. A driver with other settings cannot turn that part off."""
    keys = (NAMES.ann_i2c_device, "kube32.io/uart-1", "kube32.io/uart-2")
    return [annotation(pod, key) for key in keys]


def _conflict(device: Obj, kind: str, found: Obj | None) -> str:
    """Says so if an object has the name of one of the Device's, but another owner."""
    if not found or (controller_of(found) or {}).get("uid") == uid_of(device):
        return ""
    return text.devices.name_taken(kind=kind, name=name_of(found))
