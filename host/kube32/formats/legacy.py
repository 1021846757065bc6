"""Pods of the first release: its deprecated annotations, and the nodes that can run its modules."""

import base64

from kube32.contract import ABI, NAMES, Limits
from kube32.formats.objects import Obj, annotation, spec_of, status_of

TOPICS, CALL_TIMEOUT, WASM = "kube32.io/topics", "kube32.io/call-timeout", "kube32.io/wasm"
SUCCESSORS = {TOPICS: NAMES.ann_topics, CALL_TIMEOUT: NAMES.ann_execution_budget, WASM: NAMES.ann_wasm_base64}
"""The deprecated annotations. If a pod also has the successor, the successor applies."""
TOPIC_BYTES, PAYLOAD_BYTES = 128, 65536
"""The largest event of a legacy pod."""
EMBEDDED_IMAGE = "wasm://embedded"
ABI_MARK = "kube32.io/legacy-abi"
"""The API server sets this annotation on pods whose module uses the legacy ABI."""


def embedded_module(pod: Obj) -> bytes | None:
    """The module that wasm://embedded refers to in a pod or template, if any. Empty if it is not base64."""
    written = annotation(pod, WASM)
    if written is None or annotation(pod, SUCCESSORS[WASM]) is not None:
        return None
    containers = (c for kind in ("initContainers", "containers") for c in spec_of(pod).get(kind) or ())
    if not any(container.get("image") == EMBEDDED_IMAGE for container in containers):
        return None
    try:
        return base64.b64decode("".join(written.split()), validate=True)
    except ValueError:
        return b""


def payload_limit(current: int) -> int:
    """A legacy pod's limit on a node whose limit is `current`. Board profiles have one limit for both ABIs."""
    return PAYLOAD_BYTES if current == ABI.limits["message_bytes"] else current


def with_legacy_events(limits: Limits) -> Limits:
    """The limits for a legacy pod, and for code that passes events or snapshots on without knowing the module."""
    return limits.replace(
        pod_topic_bytes=TOPIC_BYTES, pod_payload_bytes=payload_limit(limits.pod_payload_bytes)
    )


def runs_legacy_abi(node: Obj) -> bool:
    """False for a node with the C++ firmware, on a board or as k32node."""
    return (status_of(node).get("nodeInfo") or {}).get("kernelVersion") != "k32node"


def lacks_abi(node: Obj, pod: Obj) -> bool:
    """Whether the pod uses the legacy ABI and the node cannot run that."""
    return annotation(pod, ABI_MARK) is not None and not runs_legacy_abi(node)
