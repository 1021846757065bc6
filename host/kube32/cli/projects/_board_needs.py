"""What a project needs of a board besides pins, pod slots and memory: storage, configuration, topics and ports."""

from collections.abc import Iterator

import orjson

from kube32.cli import _delivery
from kube32.cli.memory import quantity
from kube32.cli.projects import _objects, _program, _storage
from kube32.cli.projects.capacity import _Start
from kube32.cli.projects.plan import Plan
from kube32.contract import CONSTANTS, K32S, NAMES, limits_for
from kube32.formats._board_limits import BoardLimits
from kube32.formats.needs import config_names, volume_claims
from kube32.formats.objects import Obj, annotation, containers, metadata_of, name_of, spec_of
from kube32.formats.topics import topics_of

# A new Cardputer receives a pod with 17 KB of settings, but one with a fragmented heap fails below 10 KB.
_POD_SETTINGS_BYTES = 6 << 10
_METADATA_BYTES = 300  # of a stored Secret, so that its size is the same with and without a cluster


def on_node(plan: Plan, node: Obj, starts: list[_Start]) -> Iterator[str]:
    """For a node with the firmware, from what it reports."""
    is_small = _delivery.memory_of(node) <= limits_for("board").node_memory_bytes
    if is_small and annotation(node, NAMES.ann_firmware_board):
        yield from _large_configuration(plan, starts, f"node {name_of(node)}")


def on_board(plan: Plan, board: BoardLimits, pods: list[_Start]) -> Iterator[str]:
    """From a board's file."""
    has_storage = board.has_card_slot or board.board.flash_storage_bytes
    for start in pods:
        if any(volume_claims(start.pod)) and not has_storage:
            yield _storage.message(plan, start.subject, board.title)
    if not board.has_psram:
        yield from _large_configuration(plan, pods, board.title)
        yield from _large_pod_objects(board, pods)
    if board.is_control_plane:
        yield from _refused_by_api(plan, board, pods)


def of_module(program: _program.Program, board: BoardLimits) -> Iterator[str]:
    """Why the firmware would not load the program's module."""
    info, limits, subject = program.info, board.limits, f"{program.file}: {board.title}"
    if info.legacy:
        yield f"{subject} does not run the legacy pod ABI; build the module with the current SDK"
    if info.size > limits.module_bytes:
        yield f"{subject} loads modules of at most {limits.module_bytes} bytes, and this one has {info.size}"
    elements = max((table.minimum for table in info.tables), default=0)
    if elements > limits.pod_table_elements:
        yield f"{subject} allows {limits.pod_table_elements} elements in a table, and the module has {elements}"
    initial, most = info.memory_minimum * K32S.page_bytes, limits.pod_memory_default_max_bytes
    if initial > most and program.main["kind"] != "Device" and not _program.limit_of(program, program.main):
        yield (
            f"{subject} gives a pod without a memory limit at most {quantity(most)}; "
            f"use --memory {quantity(initial)}"
        )


def _final_objects(plan: Plan) -> dict[str, Obj]:
    """Those of all projects in the namespace after the deployment, by title."""
    kept = [obj for obj in plan.inventory.others if obj not in plan.deleted_others]
    return {_objects.short_title(obj): obj for obj in (*kept, *(change.after for change in plan.changes))}


def _json_bytes(obj: Obj) -> int:
    parts = [obj[key] for key in ("data", "binaryData", "stringData") if key in obj]
    return _METADATA_BYTES + len(orjson.dumps(parts))


def _large_configuration(plan: Plan, pods: list[_Start], title: str) -> Iterator[str]:
    """The firmware needs a free block of four times the JSON (kubelet/config.cpp), which depends on its history."""
    for subject, obj in _final_objects(plan).items():
        if obj["kind"] not in ("Secret", "ConfigMap"):
            continue
        is_read = any(name_of(obj) in config_names(start.pod, obj["kind"]) for start in pods)
        if is_read and (size := _json_bytes(obj)) > CONSTANTS.board_config_bytes:
            yield (
                f"{subject} takes about {size} bytes as JSON, and {title} may lack the memory for over "
                f"{CONSTANTS.board_config_bytes}, so its readers may not start; remove or shorten values"
            )


def _settings_bytes(pod: Obj) -> int:
    """The API server stores programs and inline modules apart from the object."""
    annotations = metadata_of(pod).get("annotations") or {}
    texts = [
        text for key, text in annotations.items() if key not in (NAMES.ann_python_code, NAMES.ann_wasm_base64)
    ]
    texts += [container.get(key) for container in containers(pod) for key in ("env", "command", "args")]
    return len(orjson.dumps(texts))


def _large_pod_objects(board: BoardLimits, pods: list[_Start]) -> Iterator[str]:
    """As Roster::object_charge in the firmware, which needs two more copies of an object to receive it."""
    sizes = [(_settings_bytes(start.pod), start.subject) for start in pods]
    largest, subject = max(sizes, default=(0, ""))
    heap_bytes = sum(size for size, _ in sizes) + 2 * largest
    if largest > _POD_SETTINGS_BYTES or heap_bytes > board.limits.node_object_bytes:
        yield (
            f"{subject} has {largest} bytes of variables, arguments and annotations, and {board.title} "
            "may lack the memory for its Pod object; shorten them"
        )


def _refused_by_api(plan: Plan, board: BoardLimits, pods: list[_Start]) -> Iterator[str]:
    limits, node_ports = board.limits, 0
    for start in pods:
        if (count := len(topics_of(metadata_of(start.pod).get("annotations") or {}))) > limits.pod_topics:
            yield f"{start.subject} subscribes to {count} topics, and {board.title} allows {limits.pod_topics}"
    for subject, obj in _final_objects(plan).items():
        if (size := _json_bytes(obj)) > limits.store_value_bytes:
            yield f"{subject} takes about {size} bytes, and {board.title} stores at most {limits.store_value_bytes}"
        if obj["kind"] == "Service" and spec_of(obj).get("type") in ("NodePort", "LoadBalancer"):
            node_ports += len(spec_of(obj).get("ports") or ())
    if node_ports > limits.cluster_node_ports:
        yield (
            f"{board.title} has {limits.cluster_node_ports} NodePorts, and would need {node_ports}; "
            "remove a project with a route, or use an Ingress"
        )
