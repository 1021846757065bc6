"""Firmware over the network: which node has which, and a new image for one node after the other."""

import asyncio
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from http import HTTPStatus
from pathlib import Path

from kube32.boards.components import CONTROL_PLANE
from kube32.client.api import ApiError
from kube32.client.cluster import Cluster
from kube32.client.transport import TransportError
from kube32.console.errors import UserError
from kube32.contract import CONSTANTS, NAMES
from kube32.formats.firmware_image import FirmwareImage, is_older, read_with_data
from kube32.model.objects import Obj, node_of
from kube32.model.releases import is_behind
from kube32.operations import firmware_data

Tell = Callable[[str], None]

_LOOK_S = 0.5
_SEND_ATTEMPTS = 4
_RESEND_S = 2
# Beyond the trial: pods leave before the restart, and the old firmware has to come back and join.
_MORE_MS = CONSTANTS.node_leave_ms + CONSTANTS.board_trial_hung_ms + 120_000


@dataclass(frozen=True, slots=True)
class Standing:
    """What a Node says of its firmware. `kind` is "" for nodes that cannot be updated over the network."""

    node: str
    kind: str
    version: str
    slot: str
    sha256: str
    failed: str
    state: str
    message: str
    is_ready: bool
    board: str = ""
    """The board file that its image was built from; "" if the node does not report it."""
    is_control_plane: bool = False

    @classmethod
    def of(cls, node: Obj) -> "Standing":
        """Reads a Node."""
        noted = node["metadata"].get("annotations") or {}
        status = node.get("status") or {}
        conditions = {c["type"]: c for c in status.get("conditions") or []}
        firmware = conditions.get(NAMES.condition_firmware, {})
        return cls(
            node=node["metadata"]["name"],
            kind=noted.get(NAMES.ann_firmware_kind, ""),
            version=(status.get("nodeInfo") or {}).get("kubeletVersion", ""),
            slot=noted.get(NAMES.ann_firmware_slot, ""),
            sha256=noted.get(NAMES.ann_firmware_sha256, ""),
            failed=noted.get(NAMES.ann_firmware_failed, ""),
            state=firmware.get("reason", ""),
            message=firmware.get("message", ""),
            is_ready=conditions.get("Ready", {}).get("status") == "True",
            board=noted.get(NAMES.ann_firmware_board, ""),
            is_control_plane=NAMES.label_control_plane in (node["metadata"].get("labels") or {}),
        )

    @property
    def is_on_trial(self) -> bool:
        """Whether the image may yet be given up."""
        return self.state == "Verifying"


def image_of(path: Path) -> FirmwareImage:
    """The image in a file, with its data file. Raises UserError."""
    return read_with_data(path)


async def standings(cluster: Cluster, names: Sequence[str] = (), selector: str = "") -> list[Standing]:
    """The nodes that are meant, by name; all without names. Raises UserError for a name that there is not."""
    found = {
        node["metadata"]["name"]: Standing.of(node)
        for node in (await cluster.client.list("Node", label_selector=selector)).items
    }
    if missing := [name for name in names if name not in found]:
        what = f"node {missing[0]} not found" + (f" with the selector {selector}" if selector else "")
        raise UserError(f"{what}; list the nodes with kubectl get nodes", 1)
    return [found[name] for name in sorted(names or found)]


async def standing(cluster: Cluster, name: str) -> Standing:
    """One node. Raises UserError if there is none."""
    await cluster.check_node(name)
    return Standing.of(await cluster.client.get("Node", name))


def without_firmware(node: Standing) -> str:
    """What to say of a node whose kind is ""."""
    return f"node {node.node} does not support OTA updates"


def why_not(node: Standing, image: FirmwareImage, *, older: bool) -> str:
    """Why a node cannot have the image, "" if it can."""
    if not node.kind:
        return without_firmware(node)
    if node.kind != image.kind:
        return f"node {node.node} needs firmware for {node.kind}, but {image.path} is for {image.kind}"
    if node.is_control_plane and CONTROL_PLANE not in image.components:
        return f"node {node.node} is the control plane, and {image.path} lacks the {CONTROL_PLANE} component"
    if not node.is_ready:
        return f"node {node.node} is not Ready"
    if is_older(image.version, node.version) and not older:
        return (
            f"node {node.node} runs {node.version}, and {image.path} is older: {image.version}; use --older to "
            "downgrade"
        )
    return ""


async def pods_to_restart(
    cluster: Cluster, names: Sequence[str], nodes: Sequence[str]
) -> dict[str, list[str]]:
    """The NAMESPACE/NAME of the pods that --restart names, by node. Raises UserError for one on none of `nodes`."""
    found: dict[str, list[str]] = {}
    for given in names:
        namespace, _, name = given.rpartition("/")
        namespace = namespace or cluster.namespace
        pod = await cluster.client.find("Pod", name, namespace) if name else None
        if pod is None:
            raise UserError(
                f"--restart {given}: pod not found in namespace {namespace}; give NAME or NAMESPACE/NAME", 1
            )
        if node_of(pod) not in nodes:
            raise UserError(f"--restart {given}: the pod is not on a node that is being updated", 1)
        found.setdefault(node_of(pod), []).append(f"{namespace}/{name}")
    return found


async def update(
    cluster: Cluster, node: Standing, image: FirmwareImage, tell: Tell, restart: Sequence[str] = ()
) -> None:
    """Gives a node the image, and returns when it is confirmed. Raises UserError, also if the old one is back.

    The pods in `restart`, each as NAMESPACE/NAME, are not saved and restart without their state.
    """
    size = f"{len(image.content):,} bytes"
    again = "another build of " if image.version == node.version else ""
    tell(f"{node.node}: running {node.version}; sending {again}{image.version}, {size}")
    has_module = node.is_control_plane and bool(image.data)
    if has_module:
        await firmware_data.store_module(cluster, node.node, image)
    try:
        await _send(cluster, node, image, tell, restart)
        tell(f"{node.node}: image written; the node is saving its pods and rebooting")
        await _confirmed(cluster, node, image, tell)
    except asyncio.CancelledError:  # Ctrl-C ends only the waiting
        tell(
            f"{node.node}: the update continues if the whole image arrived; check with kube32-cli firmware status"
            + (", and then run this command again to complete it" if image.data else "")
        )
        raise
    except UserError:
        if has_module:
            await firmware_data.delete_module(cluster, node.node)
        raise
    await firmware_data.complete(cluster, node.node, image, is_control_plane=node.is_control_plane)
    tell(f"{node.node}: {image.version} is verified")


async def complete(cluster: Cluster, node: Standing, image: FirmwareImage, tell: Tell) -> None:
    """Does what an interrupted update has left undone on a node that runs the image. Raises UserError."""
    if await firmware_data.complete(cluster, node.node, image, is_control_plane=node.is_control_plane):
        tell(f"{node.node}: the firmware's data file was missing, and is stored now")


async def _send(
    cluster: Cluster, node: Standing, image: FirmwareImage, tell: Tell, restart: Sequence[str] = ()
) -> None:
    """Uploads the image. Retries if the node lacks capacity, because requests can fill its heap for a moment."""
    for attempts_left in reversed(range(_SEND_ATTEMPTS)):
        try:
            await firmware_data.put(
                cluster, node.node, image.content, version=image.version, restart=",".join(restart) or None
            )
            return
        except ApiError as error:
            is_full = error.code == HTTPStatus.INSUFFICIENT_STORAGE
            if not is_full or not attempts_left:
                problem = error.message or str(error)
                if is_full and node.is_control_plane and image.data:
                    problem += await firmware_data.what_to_free(cluster, image)
                raise UserError(problem, 1) from None
            tell(f"{node.node}: the update was refused ({error}); retrying in {_RESEND_S} s")
        await asyncio.sleep(_RESEND_S)


async def _confirmed(cluster: Cluster, before: Standing, image: FirmwareImage, tell: Tell) -> None:
    """Waits for the verdict, which the Node tells; also while its control plane is away for a moment."""
    node = before.node
    until = time.monotonic() + (CONSTANTS.board_trial_ms + _MORE_MS) / 1000
    is_told = False
    while time.monotonic() < until:
        await asyncio.sleep(_LOOK_S)
        try:
            now = Standing.of(await cluster.client.get("Node", node))
        except TransportError, TimeoutError, ConnectionError:
            continue
        except ApiError as error:
            if error.is_temporary:
                continue
            raise
        if now.failed != before.failed and now.failed.startswith(image.sha256):
            raise UserError(f"node {node}: {now.message}; {now.version} is running again", 1)
        if now.sha256 != image.sha256:
            continue
        if now.state == "UpToDate":
            return
        if now.is_ready and not is_told:
            is_told = True
            seconds = CONSTANTS.board_confirm_ms // 1000
            tell(f"{node}: Ready with {image.version}, pending verification for {seconds} s")
    raise UserError(
        f"timed out waiting for node {node} to verify the new firmware; see kubectl describe node {node}", 1
    )


@dataclass(frozen=True, slots=True)
class Step:
    """What a rollout has to do with one node: install `image`, or nothing for the reason in `why`."""

    node: Standing
    image: FirmwareImage | None
    why: str
    installed: FirmwareImage | None = None
    """The image of the rollout, if the node runs it already."""


def plan(nodes: Iterable[Standing], images: Sequence[FirmwareImage], *, older: bool) -> list[Step]:
    """One step for each node that has firmware, the control plane last, or first if it is far behind its image.

    Raises UserError if two images are for one kind and board.
    """
    distinct: dict[tuple[str, str], FirmwareImage] = {}
    for given in images:
        other = distinct.setdefault((given.kind, given.board), given)
        if other.sha256 != given.sha256:
            raise UserError(f"{other.path} and {given.path} are both for {given.kind}: give only one")
    steps = []
    for node in nodes:
        if not node.kind:
            continue
        alike = [image for image in distinct.values() if image.kind == node.kind]
        fitting = distinct.get((node.kind, node.board))
        if len(alike) == 1 and not (node.board and alike[0].board):
            fitting = alike[0]
        if not alike:
            steps.append(Step(node, None, f"there is no image for {node.kind}"))
        elif fitting is None:  # another board's image would remove this one's drivers
            why = (
                f"there is no image for the board {node.board}"
                if node.board
                else "the node's board type is unknown"
            )
            steps.append(
                Step(
                    node,
                    None,
                    f"{why}; to install a specific image, run kube32-build update {node.node} --image FILE",
                )
            )
        elif node.sha256 == fitting.sha256 and not node.is_on_trial:
            steps.append(Step(node, None, f"already runs this build of {fitting.version}", fitting))
        elif why := why_not(node, fitting, older=older):
            steps.append(Step(node, None, why.removeprefix(f"node {node.node} ")))
        else:
            steps.append(Step(node, fitting, ""))
    return sorted(steps, key=_turn)


def _turn(step: Step) -> int:
    """Workers that went first would leave the version window of a control plane that is far behind."""
    if not step.node.is_control_plane:
        return 0
    return -1 if step.image and is_behind(step.node.version, step.image.version) else 1


async def roll_out(
    cluster: Cluster, steps: Sequence[Step], tell: Tell, restart: Mapping[str, Sequence[str]] | None = None
) -> int:
    """Does one step after the other, and returns how many nodes were updated. The first that fails ends it: raises
    UserError, which says who has what. `restart` has, by node, the pods that are not saved.
    """
    for step in steps:
        if step.installed is not None and step.node.is_ready:
            await complete(cluster, step.node, step.installed, tell)
    wanted = [step for step in steps if step.image is not None]
    for done, step in enumerate(wanted):
        assert step.image is not None
        try:
            await update(cluster, step.node, step.image, tell, (restart or {}).get(step.node.node, ()))
        except UserError as error:
            left = [later.node.node for later in wanted[done + 1 :]]
            untouched = f"; not attempted: {', '.join(left)}" if left else ""
            raise UserError(f"{error}. The rollout stopped: {done} node(s) updated{untouched}", 1) from None
    return len(wanted)
