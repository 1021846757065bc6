"""Makes one run of a container ready: module, environment, volumes, instance, restored state."""

import asyncio
import contextlib
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from kube32.contract import ABI, NAMES, hardware, text
from kube32.contract.devices import DRIVERS, driver_digest
from kube32.contract.mqtt import WORDS as MQTT
from kube32.formats.k32s import HeldEvent
from kube32.formats.mqtt_filters import is_topic
from kube32.formats.quantity import whole_quantity
from kube32.kubelet.calls.calls import RunSettings
from kube32.kubelet.calls.kept_report import DRIVER_SUFFIX, KeptReport, News
from kube32.kubelet.calls.logs import ContainerLog
from kube32.kubelet.inputs.config import ConfigSource, SavedSource, arguments, environment
from kube32.kubelet.inputs.counting import instance_class
from kube32.kubelet.inputs.downward import ConfigError
from kube32.kubelet.inputs.empty_dirs import EmptyDirs
from kube32.kubelet.inputs.programs import load_program
from kube32.kubelet.inputs.projections import Projections
from kube32.kubelet.inputs.volumes import MountFailed
from kube32.kubelet.pods._flash_model import FlashModel
from kube32.kubelet.pods.board_guard import BoardGuard, with_empty_dirs_of
from kube32.kubelet.pods.luggage import Unpacked, unpack
from kube32.kubelet.pods.refresher import Refresher
from kube32.kubelet.pods.restore import StateSource
from kube32.kubelet.pods.stored import load_claims, load_config, store_claims, store_config
from kube32.kubelet.state.context import PodContext
from kube32.kubelet.state.node_services import NodeServices
from kube32.model.blockers import blockers_of
from kube32.model.call_rules import interval_ms, rules_of
from kube32.model.grants import grants_of
from kube32.model.luggage import Config, SavedLog
from kube32.model.objects import Obj, annotation, labels_of
from kube32.model.topics import is_listed
from kube32.net.service_call import Caller, ServiceCall
from kube32.wasm import FileTable, HostServices, Instance, LoadedModule, Mount, PodClock


def _publish(context: PodContext, report: KeptReport | None, topic: str, payload: bytes) -> int:
    """Refuses an MQTT topic without a grant. The control plane checks that too, but after the call has returned."""
    if topic.startswith(MQTT["pod_prefix"]):
        name = topic.removeprefix(MQTT["pod_prefix"])
        grants = annotation(context.pod, NAMES.ann_mqtt_publish) or ""
        if not (is_topic(name) and is_listed(grants, name)):
            return ABI.errors["K32_ERR_PERM"]
    if report is None:
        return context.publisher(topic, payload)
    result = context.publisher(topic, payload, is_repeat=report.note_event(payload))
    if result < 0:
        report.note_refusal()
    return result


@dataclass(slots=True)
class Prepared:
    """A run that can begin: of the module only its start function was called.

    `last_words` is the file terminationMessagePath on the node, None if the container has none. `config` is what the
    run got from ConfigMaps and Secrets, `saved_log` what came with its state.
    """

    module: LoadedModule
    instance: Instance
    services: HostServices
    log: ContainerLog
    settings: RunSettings
    refresher: Refresher
    last_words: Path | None
    config: Config
    saved_log: SavedLog


class Starter:
    """Prepares the runs of one container. `container` returns its spec as the pod has it now."""

    def __init__(
        self, context: PodContext, node: NodeServices, container: Callable[[], Obj], *, init: bool
    ) -> None:
        self._context = context
        self._node = node
        self._container = container
        self._init = init
        self._last: ConfigSource | None = None
        # Of the module that `prepare` has loaded last.
        self.digest = ""
        # Of the run that `prepare` has begun last. A start function may have written to it before it trapped.
        self.log: ContainerLog | None = None

    async def prepare(self, source_of_state: StateSource | None) -> Prepared:
        """Returns a new instance, restored if there is a `source_of_state`.

        Raises ImageError, ConfigError, ModuleRefused, Trap, RestoreFailed or OSError, such as NoMemory, and leaves
        nothing behind then.
        """
        context, node, pod, container = self._context, self._node, self._context.pod, self._container()
        if node.saved_states and (wait_s := node.saved_states.retry_wait_s(pod)):
            await asyncio.sleep(wait_s)
        module = await node.images.load(pod, container)
        self.digest = module.digest
        if self._init and module.kind == "request":
            raise ConfigError(text.statuses.init_stays(container=container.get("name", "")))
        log = self.log = ContainerLog(node.limits, "/".join(context.key))
        report = self._kept_report(module)
        services = self._services(log, report)
        found, held = Unpacked(), []
        try:
            if source_of_state is None:
                surroundings = await self._surround_fresh(module, services)
            if node.sockets and "sockets" in services.grants:
                services.sockets = node.sockets.open(lambda: self._context.pod, container, log.write)
            instance = await node.threads.run(
                self._instantiate, module, services, source_of_state is not None
            )
        except BaseException:
            services.channels.detach()
            if services.sockets:
                services.sockets.release()
            raise
        try:
            if source_of_state is not None:
                snapshot = await source_of_state.fill(instance)
                found, held = await unpack(snapshot, pod, context), snapshot.events
                log.take_over(found.log.lines)
                surroundings = await self._surround(module, services, found.config)
        except BaseException:
            instance.close()
            raise
        settings = self._settings(instance, held, report)
        refresher, words, config = surroundings
        return Prepared(module, instance, services, log, settings, refresher, words, config, found.log)

    def _kept_report(self, module: LoadedModule) -> KeptReport | None:
        """Returns one for a built-in driver. Any other module could hang in a call without a sign."""
        namespace, name = self._context.key
        driver = str(self._container().get("image", "")).removeprefix(NAMES.image_driver)
        if not (
            name.endswith(DRIVER_SUFFIX) and driver in DRIVERS and module.digest == driver_digest(driver)
        ):
            return None
        loop = asyncio.get_running_loop()
        device = name.removesuffix(DRIVER_SUFFIX)

        def announce(news: News) -> None:
            with contextlib.suppress(RuntimeError):  # the node stops
                loop.call_soon_threadsafe(self._node.announce_report, namespace, device, news)

        return KeptReport(announce)

    def _services(self, log: ContainerLog, report: KeptReport | None) -> HostServices:
        """What the instance may use; `_surround` adds environment and files."""
        context, node, pod, container = self._context, self._node, self._context.pod, self._container()
        clock = PodClock()
        clock.freeze()
        holds_outputs = annotation(pod, NAMES.ann_hold_outputs) == "true"
        services = HostServices(
            log=self._log_writer(log),
            clock=clock,
            unix_ms=node.unix_ms,
            env={},
            channels=node.channels.attach(context.key[0]),
            files=FileTable(node.limits, now_ms=clock.now_ms, on_nearly_full=self._fill_reporter()),
            publish=partial(_publish, context, report),
            grants=grants_of(container, pod),
            call_service=self._call_service(),
            blobs=None if node.storage is None else node.storage.blobs,
            blob_names=frozenset((annotation(pod, NAMES.ann_blobs) or "").replace(",", " ").split()),
            bundle=None if node.storage is None else node.storage.bundle(str(container.get("image", ""))),
            heap=node.heap,
            board=node.hardware,
            claim=context.claim,
            guards=lambda: annotation(context.pod, NAMES.ann_guards) or "",
            pod_serial=partial(node.pod_serial, context.key[0]),
            report_serial=partial(node.report_serial, *context.key),
            outputs=set() if holds_outputs else context.outputs.setdefault(str(container.get("name")), set()),
        )
        if (states := node.saved_states) is not None:
            services.save_state = lambda value: states.save(
                context.pod, value, is_stopping=services.is_stopping
            )
            services.load_state = lambda: states.load(context.pod)
        if node.hardware and node.hardware.real_limits:
            has_limit = "memory" in ((container.get("resources") or {}).get("limits") or {})
            services.guard = BoardGuard(
                node.hardware.real_limits,
                log.write,
                has_memory_limit=has_limit,
                storage=None if node.storage is None else node.storage.root,
            )
        return services

    def _fill_reporter(self) -> Callable[[str], None]:
        """For the pod's thread. It records the Event of a volume that is nearly full."""
        loop = asyncio.get_running_loop()
        record = partial(self._context.event, "VolumeNearlyFull", container=self._container().get("name"))

        def report(path: str) -> None:
            loop.call_soon_threadsafe(partial(record, path=path))

        return report

    async def _surround_fresh(
        self, module: LoadedModule, services: HostServices
    ) -> tuple[Refresher, Path | None, Config]:
        """With current ConfigMaps and Secrets, or with those of the last run while the API server is unreachable."""
        if self._last is None and self._context.is_started_offline:
            stored = load_config(self._context, self._container()["name"])
            if stored is not None:
                self._last = SavedSource(self._node.client, self._context.key[0], stored)
        if self._last is None:
            return await self._surround(module, services, None)
        if self._node.lease_fresh():
            try:
                async with asyncio.timeout(self._node.limits.node_fence_ms / 1000):
                    return await self._surround(module, services, None)
            except (OSError, MountFailed) as error:
                if isinstance(error, MountFailed) and not isinstance(error.__cause__, OSError):
                    raise
        return await self._surround(module, services, self._last.given)

    async def _surround(
        self, module: LoadedModule, services: HostServices, had: Config | None
    ) -> tuple[Refresher, Path | None, Config]:
        """Gives the instance its environment and its files, before its first call. `had` is what it had elsewhere.

        Returns what renews them, the file for its last words, and what came from ConfigMaps and Secrets.
        """
        context, node, pod, container = self._context, self._node, self._context.pod, self._container()
        namespace = context.key[0]
        source = (
            ConfigSource(node.client, namespace) if had is None else SavedSource(node.client, namespace, had)
        )
        if had is not None and self._last is not None:
            source.claims = self._last.claims
        if not node.lease_fresh():
            source.claims = load_claims(context) | source.claims
        services.env = await environment(pod, container, source, node.facts, node.service_links(namespace))
        if context.claim is not None:
            services.env = context.claim.allocation.variables() | services.env
            if "DEVICE_DRIVER" in services.env:
                services.env.setdefault(hardware.NAMES.device_wiring, context.claim.allocation.wiring())
            if "DEVICE_DRIVER" in services.env or context.claim.allocation.buses:
                services.env.setdefault(hardware.NAMES.device_abi, str(hardware.HARDWARE_LIMITS.abi_level))
        services.args = arguments(container, services.env)
        projections = Projections(
            context.tokens, node.facts, partial(load_program, node.client, context.directory)
        )
        mounts, changing = await node.volumes.mounts(pod, container, source, projections, services.env)
        await self._share_quotas(module, mounts)
        if isinstance(services.guard, BoardGuard):
            for mount in mounts:
                services.guard.restrict(mount)
        if node.storage and node.hardware and node.hardware.flash_storage_bytes:
            for mount in mounts:
                FlashModel(node.storage.root, node.hardware.flash_storage_bytes).limit(mount)
        words = node.volumes.last_words(pod, container)
        # A volume at the same path goes before the last words.
        services.files.mount(mounts if words is None else [words, *mounts])
        context.sandbox_ready()
        self._last = source
        store_claims(context, source.claims)
        store = partial(store_config, context, container["name"], source.given)
        if source.has_asked:
            store()
        refresher = Refresher(context, projections, changing, node.limits, source, store)
        return refresher, None if words is None else words.source, source.given

    async def _share_quotas(self, module: LoadedModule, mounts: list[Mount]) -> None:
        """Limits the emptyDir mounts together, so that the pod cannot write more than a snapshot holds."""
        pod, node = self._context.pod, self._node
        board = node.hardware.real_limits if node.hardware else None
        limits = with_empty_dirs_of(board, node.limits) if board else node.limits
        if files := EmptyDirs(pod, node.volumes.directory(self._context.uid), limits):
            movable = (self._init or module.kind == "request") and not blockers_of(pod)
            volumes = (await asyncio.to_thread(files.quotas, movable=movable)).values()
            for mount in mounts:
                mount.shared = next((v for v in volumes if mount.source.is_relative_to(v.root)), None)

    def _log_writer(self, log: ContainerLog) -> Callable[[str], None]:
        """For the pod's thread. A line that reports a handler's exception also becomes an Event."""
        loop, due_s = asyncio.get_running_loop(), 0.0
        record = partial(self._context.event, "HandlerFailed", container=self._container().get("name"))

        def write(line: str) -> None:
            nonlocal due_s
            log.write(line)
            if line.startswith(NAMES.handler_failed_prefix) and loop.time() >= due_s:
                due_s = loop.time() + self._node.limits.pod_failure_event_ms / 1000
                cause = line.removeprefix(NAMES.handler_failed_prefix)
                loop.call_soon_threadsafe(partial(record, cause=cause))

        return write

    def _call_service(self) -> Callable[[ServiceCall], Future[tuple[int, bytes]]] | None:
        """How the pod's thread asks Services: the node's loop does it."""
        answer, loop, context = self._node.call_service, asyncio.get_running_loop(), self._context
        if answer is None:
            return None
        caller = Caller(
            *context.key,
            lambda: context.tokens.mounted(context.pod),
            labels=lambda: labels_of(context.pod),
            image=context.pod["spec"]["containers"][0].get("image", ""),
            uid=context.uid,
        )
        return lambda call: asyncio.run_coroutine_threadsafe(answer(caller, call), loop)

    def _instantiate(self, module: LoadedModule, services: HostServices, restore: bool) -> Instance:
        instance = instance_class(module).start(
            module,
            limits=self._node.limits,
            memory_limit=_memory_limit(self._container()),
            services=services,
            restore=restore,
            rules=rules_of(self._context.pod, self._node.limits),
        )
        if module.counters and (counting := self._node.images.counting):
            counting.attach(instance, self._context.pod)
        return instance

    def _settings(self, instance: Instance, held: list[HeldEvent], report: KeptReport | None) -> RunSettings:
        pod, limits = self._context.pod, self._node.limits
        try:
            tick_ms = interval_ms(annotation(pod, NAMES.ann_tick_interval) or "")
        except ValueError:
            tick_ms = limits.pod_tick_default_ms
        return RunSettings(
            name=f"pod {'/'.join(self._context.key)}",
            tick_ms=max(tick_ms, limits.pod_tick_min_ms) if instance.takes.ticks else None,
            held=tuple(held),
            restored=instance.restored,
            report=report,
        )


def _memory_limit(container: Obj) -> int | None:
    """The most bytes of linear memory that a container may have; None: its node's most.

    esp32.io/psram counts instead of limits.memory if it is more: on a board that is another memory.
    """
    limits = (container.get("resources") or {}).get("limits") or {}
    if "memory" not in limits:
        return None
    found = [whole_quantity(limits[name]) for name in ("memory", NAMES.resource_psram) if name in limits]
    if None in found:
        raise ConfigError(text.statuses.memory_quantity(value=limits["memory"]))
    return max(n for n in found if n is not None)
