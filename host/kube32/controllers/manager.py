"""Starts all controllers of a control plane, on one API client and one set of watches."""

import asyncio
from typing import Protocol

from kube32.client.api import ApiClient
from kube32.client.events import EventRecorder
from kube32.client.informer import Informer
from kube32.client.tasks import Tasks
from kube32.contract import NAMES, Limits, resource_of
from kube32.controllers._state_handover import StateHandover
from kube32.controllers.bookings import Bookings
from kube32.controllers.checkpoint.controller import CheckpointController
from kube32.controllers.checkpoint.replacement import Replacements
from kube32.controllers.claims.binding import ClaimBinding
from kube32.controllers.claims.capacity import ClaimCapacity
from kube32.controllers.claims.keeper import ClaimKeeper
from kube32.controllers.devices.controller import DeviceController
from kube32.controllers.devices.rules import RulesController
from kube32.controllers.disruption import DisruptionController
from kube32.controllers.events_ttl import EventsTtl
from kube32.controllers.evictions import Evictions
from kube32.controllers.garbage.collector import GarbageCollector
from kube32.controllers.image_pulls import ImagePulls
from kube32.controllers.lost_pods import LostPods
from kube32.controllers.namespace_objects import root_certificates, service_accounts
from kube32.controllers.namespaces import Namespaces
from kube32.controllers.node_lifecycle import NodeLifecycle
from kube32.controllers.placer import Placer
from kube32.controllers.pod_gc import PodGc
from kube32.controllers.policies.full_nodes import FullNodes
from kube32.controllers.policies.own_moves import OwnMoves
from kube32.controllers.policies.periodic import PeriodicSaves
from kube32.controllers.policies.periodic_retention import PeriodicRetention
from kube32.controllers.policies.placement import FastestNode
from kube32.controllers.policies.pressure import MemoryPressure
from kube32.controllers.policies.rescue import Rescue
from kube32.controllers.policies.returns import Returns
from kube32.controllers.routes.controller import RoutesController
from kube32.controllers.scheduler import Scheduler
from kube32.controllers.served import ServedKinds
from kube32.controllers.taint_eviction import TaintEviction
from kube32.controllers.workloads.daemons.controller import DaemonSetController
from kube32.controllers.workloads.deployments.controller import DeploymentController
from kube32.controllers.workloads.held import Held
from kube32.controllers.workloads.jobs.controller import JobController
from kube32.model.objects import Obj

_WORKLOADS = ("Deployment", "DaemonSet", "Job")


class _Controller(Protocol):
    async def run(self) -> None: ...


class Controllers:
    """All controllers. `ca_pem` is the cluster's CA certificate, for a ConfigMap in each namespace; "" for none."""

    def __init__(self, client: ApiClient, limits: Limits, ca_pem: str = "") -> None:
        self._client = client
        self._limits = limits
        self._ca_pem = ca_pem
        self.own_nodes: set[str] = set()
        """The nodes that run in this process."""
        self._tasks = Tasks()
        self._recorders: list[EventRecorder] = []
        self._placer: Placer | None = None
        self._devices: DeviceController | None = None
        self._router: RoutesController | None = None

    def broker_changed(self, has_broker: bool) -> None:
        """Takes whether pods can publish to MQTT now. The controllers must have started."""
        assert self._router is not None
        self._router.broker_changed(has_broker)

    def device_event(self, namespace: str, name: str, payload: bytes) -> None:
        """Takes an event on the topic of a Device."""
        if self._devices is not None:
            self._devices.health.heard((namespace, name), payload)

    async def no_restore_target(self, pod: Obj) -> str:
        """Returns why `pod` could not move to any other node now; "" if it could, or if that is not known yet."""
        return "" if self._placer is None else (await self._placer.elsewhere(pod)).reason.rstrip(".")

    async def start(self) -> None:
        """Waits for the first list of every watch, then starts the controllers."""
        client, limits = self._client, self._limits
        kinds = (
            "Pod",
            "Node",
            "Checkpoint",
            "Namespace",
            "Event",
            "PersistentVolumeClaim",
            "Device",
            "Module",
            *_WORKLOADS,
        )
        watches = {kind: Informer(client, kind) for kind in kinds}
        watches["Lease"] = Informer(client, "Lease", namespace=NAMES.lease_namespace)
        pods, nodes = watches["Pod"], watches["Node"]
        placer = self._placer = Placer(client, pods, nodes, watches["Checkpoint"], Bookings(pods))
        rescue = Rescue(
            Replacements(client),
            pods,
            nodes,
            watches["Checkpoint"],
            placer,
            self._recorder(NAMES.event_component_controller),
        )
        kinds_served = self._served(watches)
        namespaces = Namespaces(client, watches["Namespace"], kinds_served)
        handover = StateHandover(client, watches, limits, self._recorder(NAMES.event_component_controller))
        work: list[_Controller] = [
            handover,
            *self._scheduling(watches, placer, handover),
            NodeLifecycle(
                client, nodes, watches["Lease"], limits, self._recorder(NAMES.event_component_node_lifecycle)
            ),
            CheckpointController(
                client,
                pods,
                nodes,
                watches["Checkpoint"],
                placer,
                limits,
                self._recorder(NAMES.event_component_controller),
            ),
            Evictions(
                client,
                pods,
                nodes,
                watches["Checkpoint"],
                limits,
                self._recorder(NAMES.event_component_controller),
            ),
            EventsTtl(client, watches["Event"], limits),
            ImagePulls(pods, limits),
            rescue,
            PodGc(
                client,
                pods,
                nodes,
                watches["Checkpoint"],
                rescue,
                limits,
                self._recorder(NAMES.event_component_controller),
            ),
            TaintEviction(
                client,
                pods,
                nodes,
                watches["Checkpoint"],
                rescue,
                self._recorder(NAMES.event_component_taints),
                limits.pod_not_ready_toleration_s,
                {kind: watches[kind] for kind in _WORKLOADS},
            ),
            *self._policies(watches, placer),
            LostPods(client, pods, nodes, self._recorder(NAMES.event_component_node_lifecycle)),
            kinds_served,
            GarbageCollector(
                client,
                kinds_served,
                {kind: watches[kind] for kind in kinds},
                self._recorder(NAMES.event_component_garbage),
                namespaces.nudge,
            ),
            namespaces,
            *self._namespace_objects(watches),
            *self._workloads(watches, handover),
            self._budgets(watches),
            self._routes(watches),
        ]
        summaries = watches["rules"] = Informer(client, "ConfigMap", label_selector=NAMES.label_rules)
        self._devices = DeviceController(
            client, watches, self._recorder(NAMES.event_component_devices), self.own_nodes
        )
        about_rules = self._recorder(NAMES.event_component_devices)
        work += [self._devices, RulesController(client, pods, summaries, about_rules)]
        for informer in watches.values():
            self._tasks.spawn(informer.run, name=f"watch {informer.kind}")
        await asyncio.gather(*(informer.synced.wait() for informer in watches.values()))
        for controller in work:
            self._tasks.spawn(controller.run, name=type(controller).__name__)

    def _scheduling(
        self, watches: dict[str, Informer], placer: Placer, handover: StateHandover
    ) -> list[_Controller]:
        """Returns the scheduler, and what binds claims to nodes."""
        client, pods, claims = self._client, watches["Pod"], watches["PersistentVolumeClaim"]
        about_claims = self._recorder(NAMES.event_component_claims)
        classes = None
        if self._limits.profile in resource_of("StorageClass").profiles:
            classes = watches["StorageClass"] = Informer(client, "StorageClass")
        binding = ClaimBinding(client, claims, classes, about_claims)
        made_s = self._limits.claim_wait_ms / 1000
        about_pods = self._recorder(NAMES.event_component_scheduler)
        scheduler = Scheduler(
            client,
            pods,
            watches["Node"],
            claims,
            placer.bookings,
            binding,
            about_pods,
            2 * made_s,
            placer,
            handover,
        )
        keeper = ClaimKeeper(client, pods, claims, binding, about_claims, made_s)
        if classes is not None:
            classes.subscribe(keeper.look_again)
            classes.subscribe(scheduler.look_again)
        return [scheduler, keeper, ClaimCapacity(client, claims, watches["Node"])]

    def _policies(self, watches: dict[str, Informer], placer: Placer) -> list[_Controller]:
        """Returns what moves and saves pods although nobody asks."""
        pods, nodes, checkpoints = watches["Pod"], watches["Node"], watches["Checkpoint"]
        moves = OwnMoves(self._client, pods, checkpoints, self._limits)
        return [
            MemoryPressure(pods, nodes, placer, moves, self._limits),
            FastestNode(pods, nodes, placer, moves, self._limits),
            Returns(
                self._client, watches, placer, self._limits, self._recorder(NAMES.event_component_controller)
            ),
            FullNodes(
                Replacements(self._client),
                pods,
                nodes,
                placer.bookings,
                {kind: watches[kind] for kind in _WORKLOADS},
            ),
            PeriodicSaves(self._client, pods, nodes, checkpoints),
            PeriodicRetention(
                self._client, pods, checkpoints, self._recorder(NAMES.event_component_controller)
            ),
        ]

    def _workloads(self, watches: dict[str, Informer], handover: StateHandover) -> list[_Controller]:
        """Returns the controllers that own pods."""
        client, pods, limits = self._client, watches["Pod"], self._limits
        held = Held(watches["Checkpoint"])
        deployments = self._recorder(NAMES.event_component_deployments)
        daemons = self._recorder(NAMES.event_component_daemonsets)
        jobs = self._recorder(NAMES.event_component_jobs)
        return [
            DeploymentController(
                client, watches["Deployment"], pods, watches["Node"], held, limits, deployments, handover
            ),
            DaemonSetController(client, watches["DaemonSet"], pods, watches["Node"], held, limits, daemons),
            JobController(client, watches["Job"], pods, held, limits, jobs),
        ]

    def _budgets(self, watches: dict[str, Informer]) -> _Controller:
        """Returns what counts how many pods may be evicted."""
        budgets = watches["PodDisruptionBudget"] = Informer(self._client, "PodDisruptionBudget")
        workloads = {kind: watches[kind] for kind in _WORKLOADS}
        return DisruptionController(self._client, budgets, watches["Pod"], workloads)

    def _routes(self, watches: dict[str, Informer]) -> _Controller:
        """Returns what tells the nodes' listeners about Services and Ingresses."""
        for kind in ("Service", "EndpointSlice", "Ingress", "IngressClass", "NetworkPolicy"):
            watches[kind] = Informer(self._client, kind)
        self._router = RoutesController(
            self._client,
            services=watches["Service"],
            slices=watches["EndpointSlice"],
            ingresses=watches["Ingress"],
            classes=watches["IngressClass"],
            policies=watches["NetworkPolicy"],
            devices=watches["Device"],
            pods=watches["Pod"],
            nodes=watches["Node"],
            limits=self._limits,
            events=self._recorder(NAMES.event_component_routes),
        )
        return self._router

    def _served(self, watches: dict[str, Informer]) -> ServedKinds:
        definitions = resource_of("CustomResourceDefinition")
        if self._limits.profile not in definitions.profiles:
            return ServedKinds(self._client)
        watches[definitions.kind] = Informer(self._client, definitions, metadata_only=True)
        return ServedKinds(self._client, watches[definitions.kind])

    def _namespace_objects(self, watches: dict[str, Informer]) -> list[_Controller]:
        client, namespaces = self._client, watches["Namespace"]

        def named(kind: str, name: str) -> Informer:
            watches[kind] = Informer(client, kind, field_selector=f"metadata.name={name}")
            return watches[kind]

        accounts = named("ServiceAccount", NAMES.service_account)
        made: list[_Controller] = [service_accounts(client, namespaces, accounts)]
        if self._ca_pem:
            config_maps = named("ConfigMap", NAMES.configmap_ca)
            made.append(root_certificates(client, namespaces, config_maps, self._ca_pem))
        return made

    def _recorder(self, component: str) -> EventRecorder:
        recorder = EventRecorder(self._client, component)
        self._recorders.append(recorder)
        return recorder

    async def stop(self) -> None:
        """Stops the controllers. Objects say what is half done, so the next start goes on from there."""
        # The watches began first, so they stop last: until then the controllers need them.
        await self._tasks.close()
        await asyncio.gather(*(recorder.close() for recorder in self._recorders))
