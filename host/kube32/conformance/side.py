"""One of the two compared clusters: its connection, and its nodes and API resources at the start of the run."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from functools import cache
from http import HTTPStatus
from pathlib import Path

import orjson

from kube32 import __version__
from kube32.boards import catalog
from kube32.boards.cluster_limits import PROFILE, control_plane_limits
from kube32.client.api import ApiClient, ApiError
from kube32.client.kubeconfig import ClusterAccess, load_kubeconfig
from kube32.client.transport import TransportError
from kube32.conformance._jumper import Jumper
from kube32.conformance._record.record import Record
from kube32.conformance.errors import CannotRun
from kube32.conformance.routes import RecordingTransport
from kube32.conformance.simulator import SIMULATOR
from kube32.contract import CONSTANTS, K32S, NAMES, PROFILES, RESOURCES, Limits, limits_for
from kube32.contract.data import load
from kube32.model.footprint import ceilings
from kube32.model.hardware.layout import Layout
from kube32.model.objects import Obj, annotation, is_true, labels_of, name_of, spec_of, status_of, uid_of
from kube32.model.releases import is_outside_window, node_version

_SMALL_PSRAM_BYTES = 2 << 20
_SILENCE_S = 2 * CONSTANTS.node_lost_ms / 1000  # by then the control plane has declared a silent node lost
_layouts = cache(catalog.layouts)


@dataclass(frozen=True, slots=True)
class Node:
    """A Node and its kubelet's /capacity, which is empty if the node is not Ready."""

    obj: Obj
    capacity: Obj
    hardware: Obj = field(default_factory=dict)

    @property
    def built_in_board(self) -> str:
        """The shipped board that has the same hardware; "" if there is none."""
        return self.board_among(_layouts())

    def board_among(self, layouts: Mapping[str, Layout]) -> str:
        """The name of its board if that is among `layouts` with the same pins, or an empty string."""
        layout = layouts.get(self.hardware["board"]) if self.hardware else None
        return layout.name if layout and layout.offer == annotation(self.obj, NAMES.ann_hardware) else ""

    @property
    def layout(self) -> Layout:
        """The hardware of its `built_in_board`. Raises KeyError if it has none."""
        return _layouts()[self.built_in_board]

    @property
    def name(self) -> str:
        return name_of(self.obj)

    @property
    def is_control_plane(self) -> bool:
        return NAMES.label_control_plane in labels_of(self.obj)

    @property
    def is_firmware(self) -> bool:
        runtime: str = status_of(self.obj).get("nodeInfo", {}).get("containerRuntimeVersion", "wasmtime")
        return not runtime.startswith("wasmtime")

    @property
    def is_on_usb_link(self) -> bool:
        """Its address is a loopback address although it is a board, and it reaches little of this computer."""
        return bool(annotation(self.obj, load("link.yaml")["names"]["annotation"]))

    @property
    def software(self) -> str:
        """The implementation and version that it runs, with the board and digest of its image if it reports them."""
        version = status_of(self.obj).get("nodeInfo", {}).get("kubeletVersion") or "of an unknown version"
        parts = [f"{'firmware' if self.is_firmware else 'simulator'} {version}"]
        built_for = annotation(self.obj, NAMES.ann_firmware_board)
        board = self.hardware.get("board", built_for) if self.is_firmware else built_for
        for title, value in (
            ("platform", annotation(self.obj, NAMES.ann_firmware_kind)),
            ("board", board),
            ("built for", built_for if built_for != board else ""),
            ("SHA-256", annotation(self.obj, NAMES.ann_firmware_sha256)),
        ):
            if value:
                parts.append(f"{title} {value}")
        if self.is_on_usb_link:
            parts.append("over the USB link (Wi-Fi and TCP are not tested)")
        return ", ".join(parts)

    @property
    def is_schedulable(self) -> bool:
        spec = spec_of(self.obj)
        return bool(self.capacity) and not spec.get("unschedulable") and not spec.get("taints")

    @property
    def limits(self) -> Limits:
        """The profile that is closest to the limits that the kubelet reports."""
        reported = self.capacity.get("limits", {}).items()
        return max(map(limits_for, PROFILES), key=lambda limits: len(ceilings(limits).items() & reported))

    @property
    def free_pods(self) -> int:
        """How many more pods with one page of memory fit."""
        by_memory = self.capacity["freeBytes"] // (K32S.page_bytes + self.capacity.get("podOverheadBytes", 0))
        by_count = int(status_of(self.obj)["allocatable"]["pods"]) - len(self.capacity["pods"])
        return int(min(by_memory, by_count))


@dataclass(slots=True)
class Side:
    """`nodes` are in the order of their roles: the control plane, then the workers by name."""

    label: str
    kubeconfig: Path | None
    access: ClusterAccess
    client: ApiClient
    identity: str = ""
    nodes: list[Node] = field(default_factory=list)
    served: set[str] = field(default_factory=set)
    subject: str = ""
    """The node that the current scenario tests, or its counterpart."""
    psram_bytes: int = 0
    """The size class of the board whose cluster limits apply; 0 for none."""
    power_cycle: Callable[[], Awaitable[None]] | None = None
    modules: set[str] = field(default_factory=set)
    """The Modules that this run has uploaded."""
    inject: Callable[..., Awaitable[None]] | None = None
    """Causes a fault. It takes an action of --fault and the names of nodes."""
    reached: set[str] = field(default_factory=set)
    """The routes of the contract that the current scenario's requests have reached."""
    worker_program: Sequence[str] = SIMULATOR
    """The command of a temporary worker on this computer that runs the tested implementation, if there is one."""
    jumper: Jumper | None = None
    _record: Record | None = None
    """A temporary cluster has none, since nothing can be left in it."""
    _has_leftovers: bool = False
    """Whether a cleanup has failed, so that the record must stay for the next run."""
    _reset: Callable[[str], Awaitable[None]] | None = None
    """Resets the named node, without a shutdown."""
    _full: frozenset[str] = frozenset()
    """The boards without capacity for a pod, which the scenarios avoid if there is another node."""

    @property
    def limits(self) -> Limits:
        """The limits of the control plane."""
        return control_plane_limits(self.nodes[0].limits, self.psram_bytes)

    @property
    def schedulable(self) -> list[Node]:
        """The nodes that take pods, starting with the subject."""
        nodes = [node for node in self.nodes if node.is_schedulable]
        usable = [node for node in nodes if node.name not in self._full] or nodes
        return sorted(usable, key=lambda node: node.name != self.subject)

    def should_serve(self, name: str) -> bool:
        """Whether the control plane's profile has a kind ("Pod") or a subresource ("Pod/log")."""
        kind, _, subresource = name.partition("/")
        resource = next(r for r in RESOURCES if r.kind == kind)
        return (
            self.limits.profile in (resource.subresources[subresource] if subresource else resource).profiles
        )

    async def survey(self) -> None:
        """Reads the nodes and discovery. Raises CannotRun."""
        try:
            self.identity = uid_of(await self.client.get("Namespace", "kube-system"))
            nodes = [await self._node(obj) for obj in (await self.client.list("Node")).items]
            self.served = await self._served()
        except (ApiError, OSError, ValueError) as error:
            cause = error.cause if isinstance(error, TransportError) else str(error) or "no response"
            raise CannotRun(f"cannot use the {self.label} cluster at {self.access.server}: {cause}") from None
        self.nodes = sorted(nodes, key=lambda node: (not node.is_control_plane, node.name))
        if not nodes or not self.nodes[0].capacity:
            raise CannotRun(f"the {self.label} cluster has no Ready control plane node")
        for node in self.nodes:
            if is_outside_window(version := node_version(node.obj), __version__):
                raise CannotRun(
                    f"node {node.name} runs {version}, and this computer {__version__}; update the older one"
                )
        own = self.nodes[0]
        if own.is_firmware and own.limits.profile == PROFILE:
            is_large = annotation(own.obj, NAMES.ann_cluster_pods) == str(own.limits.cluster_large_pods)
            self.psram_bytes = own.limits.cluster_large_psram_bytes if is_large else _SMALL_PSRAM_BYTES

    async def _node(self, obj: Obj) -> Node:
        """A worker that was just turned off is Ready until its Lease expires, so this waits for that."""
        now, name = asyncio.get_running_loop().time, name_of(obj)
        deadline = now() + _SILENCE_S
        while is_true(obj, "Ready"):
            try:
                return await self._ready_node(obj)
            except (ApiError, OSError) as error:
                may_be_off = not isinstance(error, ApiError) or error.code >= HTTPStatus.INTERNAL_SERVER_ERROR
                if NAMES.label_control_plane in labels_of(obj) or not may_be_off:
                    raise
                cause = str(error) or "no response"
            await asyncio.sleep(1)
            obj = await self.client.get("Node", name)
            if is_true(obj, "Ready") and now() > deadline:
                raise CannotRun(
                    f"node {name} of the {self.label} cluster is Ready, but does not respond: {cause}"
                )
        return Node(obj, {})

    async def _ready_node(self, obj: Obj) -> Node:
        proxy = f"/api/v1/nodes/{name_of(obj)}/proxy"
        hardware = await self._get(f"{proxy}/hardware") if annotation(obj, NAMES.ann_hardware) else {}
        return Node(obj, await self._get(f"{proxy}/capacity"), hardware)

    async def _served(self) -> set[str]:
        groups = [group["preferredVersion"]["groupVersion"] for group in (await self._get("/apis"))["groups"]]
        served = set()
        for path in ("/api/v1", *(f"/apis/{group}" for group in groups)):
            kinds = {row["name"]: row["kind"] for row in (await self._get(path))["resources"]}
            for name in kinds:
                plural, slash, subresource = name.partition("/")
                served.add(f"{kinds.get(plural)}{slash}{subresource}")
        return served

    async def _get(self, path: str) -> Obj:
        async with await self.client.raw("GET", path) as response:
            await self.client.check(response)
            found: Obj = orjson.loads(await response.read())
            return found


@asynccontextmanager
async def connected(label: str, kubeconfig: Path | None, context: str = "") -> AsyncIterator[Side]:
    """Connects to a cluster and surveys it. Raises CannotRun, KubeconfigError."""
    access = load_kubeconfig(kubeconfig, context=context or None)
    reached: set[str] = set()
    transport = RecordingTransport(access, reached)
    try:
        side = Side(
            label, kubeconfig and kubeconfig.absolute(), access, ApiClient(transport), reached=reached
        )
        await side.survey()
        yield side
    finally:
        await transport.close()
