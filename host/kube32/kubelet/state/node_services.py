"""What all pods of one node share."""

from collections.abc import Callable, Coroutine
from dataclasses import dataclass
from typing import Any

from kube32.client.api import ApiClient
from kube32.client.events import EventRecorder
from kube32.contract import Limits
from kube32.hardware.board import Board
from kube32.kubelet._sockets.pool import SocketPool
from kube32.kubelet.calls.kept_report import News
from kube32.kubelet.calls.threads import NodeThreads
from kube32.kubelet.inputs.config_watches import ConfigWatches
from kube32.kubelet.inputs.downward import NodeFacts
from kube32.kubelet.inputs.images import Images
from kube32.kubelet.inputs.storage import NodeStorage
from kube32.kubelet.inputs.volumes import Volumes
from kube32.kubelet.state.publisher import DeliverLocally
from kube32.kubelet.state.saved_states import SavedStates
from kube32.net.service_call import Caller, ServiceCall
from kube32.wasm import ChannelHub, Heap

CallService = Callable[[Caller, ServiceCall], Coroutine[Any, Any, tuple[int, bytes]]]
"""Takes the pod that calls, and its request; returns the status, or an error of the pod ABI, and the body."""


@dataclass(slots=True)
class NodeServices:
    """What pods need of their node.

    `lease_fresh` returns, on any thread, whether the node cannot have been declared lost; `receivers` how many pods
    of a namespace take a topic. `topics_changed` is called when that may have changed. `call_service` answers a pod's
    request to a Service, None where there are no Services. `storage` is the node's own, if it has some. `is_stopping`
    returns whether the node saves its pods, after which it ends.
    """

    node_name: str
    facts: NodeFacts
    client: ApiClient
    limits: Limits
    threads: NodeThreads
    images: Images
    volumes: Volumes
    channels: ChannelHub
    heap: Heap
    events: EventRecorder
    unix_ms: Callable[[], int]
    lease_fresh: Callable[[], bool]
    receivers: Callable[[str, str], int]
    topics_changed: Callable[[], None]
    service_links: Callable[[str], dict[str, str]]
    call_service: CallService | None = None
    storage: NodeStorage | None = None
    is_stopping: Callable[[], bool] = lambda: False
    hardware: Board | None = None
    saved_states: SavedStates | None = None
    has_listed_states: Callable[[], bool] = lambda: True
    """Returns whether the Node lists the present saved states."""
    deliver_locally: DeliverLocally | None = None
    lacks_broker: Callable[[], bool] = lambda: False
    has_free_slot: Callable[[], bool] = lambda: True
    sockets: SocketPool | None = None
    pod_serial: Callable[[str, str], int] = lambda _namespace, _name: 0
    """Returns the serial of a pod by its name. Any thread."""
    on_pod_status: Callable[[], None] = lambda: None
    """A pod calls this when its status has changed."""
    config_watches: ConfigWatches | None = None
    """The node has them only if its control plane is in the same process."""
    report_serial: Callable[[str, str, str], int] = lambda _namespace, _watcher, _device: 0
    """Returns the serial of a Device's kept report to a pod. Any thread."""
    announce_report: Callable[[str, str, News], None] = lambda _namespace, _device, _news: None
