# Rendered from limits.yaml by `make format`: do not edit. limits.py is what runs.
"""The numbers that board and simulator share, with their values and what they mean."""

from collections.abc import Iterator, Mapping
from typing import Final

PROFILES: tuple[str, ...]

class Constants(Mapping[str, int]):
    """Numbers that are the same on every node."""

    virtual_start_step_ms: Final[int]
    """1000: in virtual time, a container starts or resumes at the next multiple of this"""
    virtual_busy_reads: Final[int]
    """200: in virtual time, a pod that reads the clock this often without waiting sleeps for 1 ms"""
    virtual_busy_wait_ms: Final[int]
    """2000: in virtual time, a busy wait that lasts longer fails the test"""
    virtual_stuck_cpu_ms: Final[int]
    """10000: in virtual time, a pod that uses this much of the computer's CPU time without waiting fails the test"""
    virtual_stuck_calls: Final[int]
    """100000: in virtual time, so many calls of pods at one instant fail the test"""
    virtual_log_bytes: Final[int]
    """1024: in virtual time, a test reads the logs each time that a node's pods have written this much"""
    board_silence_ms: Final[int]
    """60000: a board whose control plane has not answered for this long restarts its network driver, and finally itself if the network stays down"""
    board_driver_restarts: Final[int]
    """5: restarts of the driver before that of the board"""
    board_recheck_ms: Final[int]
    """600000: between restarts of the driver while the network works and only the control plane is away"""
    board_connect_ms: Final[int]
    """25000: timeout for connecting to a network, and for DHCP; Improv clients wait 30 s"""
    board_crashes: Final[int]
    """3: crashes in a row after which a board starts without pods, so that it can be reached"""
    board_settled_ms: Final[int]
    """60000: a board that has run for this long did not crash at its start"""
    board_safe_ms: Final[int]
    """600000: a board that started without pods starts anew after this"""
    board_stuck_ms: Final[int]
    """60000: a board whose node does nothing for this long starts anew"""
    board_confirm_ms: Final[int]
    """30000: new firmware stays once its node has been Ready for this long"""
    board_trial_ms: Final[int]
    """300000: new firmware that has not come to that by then is given up for the old"""
    board_trial_hung_ms: Final[int]
    """30000: and this much later its process is ended, if it has not given itself up"""
    revisions_per_s: Final[int]
    """100000: after a restart, resourceVersion is at least this times the seconds since wall_clock_min_s"""
    warning_pods: Final[int]
    """8: pods that one warning names"""
    wall_clock_min_s: Final[int]
    """1577836800: a wall clock before this (2020-01-01) counts as unset"""
    certificate_not_before_s: Final[int]
    """0: Unix time; far back, so that an unset clock verifies"""
    certificate_not_after_s: Final[int]
    """253402300799: Unix time; RFC 5280's 99991231235959Z, no expiry"""
    node_name_chars: Final[int]
    """52: length of a node's name: system:node:<name> is a common name of X.509, 64 at most"""
    user_name_chars: Final[int]
    """64: length of a user's and a group's name: a common name of X.509"""
    pod_termination_grace_s: Final[int]
    """30: terminationGracePeriodSeconds when not set"""
    pod_not_ready_toleration_s: Final[int]
    """300: default tolerationSeconds of not-ready and unreachable"""
    deployment_history: Final[int]
    """10: old templates of a Deployment that are kept when revisionHistoryLimit is not set"""
    deployment_progress_s: Final[int]
    """600: progressDeadlineSeconds when not set"""
    job_backoff_limit: Final[int]
    """6: backoffLimit when not set"""
    token_seconds: Final[int]
    """3600: life of a ServiceAccount's token without expirationSeconds"""
    token_min_seconds: Final[int]
    """600: least expirationSeconds"""
    token_max_seconds: Final[int]
    """4294967296: most expirationSeconds"""
    annotations_bytes: Final[int]
    """262144: all annotations of one object together; more is 422"""
    field_manager_bytes: Final[int]
    """128: name of a field manager"""
    managed_update_managers: Final[int]
    """10: Update entries of managedFields; older ones become ancient-changes"""
    node_port_min: Final[int]
    """30000: first port that a Service of type NodePort may have"""
    node_port_max: Final[int]
    """32767: last of them"""
    dhcp_client_port: Final[int]
    """68: UDP port that a node keeps for DHCP"""
    mdns_port: Final[int]
    """5353: UDP port that a node keeps for mDNS"""
    pod_tick_default_ms: Final[int]
    """1000: kube32.io/tick-interval when not set"""
    pod_tick_min_ms: Final[int]
    """10: least tick interval"""
    pod_freeze_timeout_ms: Final[int]
    """10000: default time that a freeze waits for the current call"""
    pod_call_wait_ms: Final[int]
    """60000: time that a migration or a checkpoint waits for a pod's outbound call"""
    pod_slow_call_ms: Final[int]
    """1000: a pod that is about to freeze serves again while an outbound call is older than this"""
    pod_first_reply_ms: Final[int]
    """10000: after the first reply on a socket has begun, a freeze waits this long for a pod that asks for more"""
    pod_reply_rest_ms: Final[int]
    """500: the same for each later reply"""
    pod_freeze_look_ms: Final[int]
    """250: between a pending freeze's checks whether such a wait has expired"""
    pod_save_request_ms: Final[int]
    """1000: a checkpoint that leaves the pod running waits for a socket's request until that is this old"""
    pod_failed_calls: Final[int]
    """10: failed HTTP calls of one handler, after which its waits use up its execution budget"""
    pod_response_stall_ms: Final[int]
    """5000: a write of a pod's response that waits this long for its client ends the response"""
    pod_freeze_timeout_min_ms: Final[int]
    """1: least timeoutMs"""
    pod_freeze_timeout_max_ms: Final[int]
    """60000: largest timeoutMs"""
    checkpoint_interval_min_ms: Final[int]
    """10000: least kube32.io/checkpoint-interval"""
    watch_bookmark_ms: Final[int]
    """30000: between bookmarks with allowWatchBookmarks=true"""
    watch_retry_after_s: Final[int]
    """1: Retry-After of the 429 at the stream cap"""
    pod_retry_after_s: Final[int]
    """1: Retry-After of a frozen pod's 503"""
    node_lost_ms: Final[int]
    """20000: time without a renewal until the control plane declares a node lost; longer than the time to fence"""
    tls_record_bytes: Final[int]
    """2048: content of a TLS record to or from a board without PSRAM"""
    tls_handshake_bytes: Final[int]
    """16384: heap that one handshake takes at its peak on such a board"""
    tls_session_bytes: Final[int]
    """40960: free heap that a control plane needs for a TLS connection to a server outside the cluster"""
    tls_ca_heap_factor: Final[int]
    """3: bytes of heap that it needs in addition for each byte of the trusted CA certificates"""
    tls_idle_connections: Final[int]
    """2: idle connections that are kept to such a board, and by it"""
    tls_untrusted_burst: Final[int]
    """3: connections that such a board accepts at once from other addresses than its control plane's"""
    tls_untrusted_interval_ms: Final[int]
    """3000: and then one in this time"""
    pod_held_look_ms: Final[int]
    """5000: a kubelet looks this often whether a pod that it holds for a Checkpoint is still to be held"""
    state_bytes_per_s: Final[int]
    """40: average rate at which one workload may write saved state (-11 if exceeded)"""
    state_burst_bytes: Final[int]
    """16384: saved state that one workload may write at once"""
    state_overhead_bytes: Final[int]
    """160: counted for each write of saved state, in addition to its length"""
    pod_place_kept_ms: Final[int]
    """5000: waiting pods leave a node's free place to the replacement of a driver or rules pod for at most this long"""
    state_collect_ms: Final[int]
    """30000: between a node's checks for saved state whose workload was deleted"""
    state_orphan_ms: Final[int]
    """86400000: a node keeps the saved state of a deleted workload this long, for a new workload of the same name"""
    state_stop_bytes: Final[int]
    """4096: saved state that k32_stop may write beyond the write limit"""
    state_retry_ms: Final[int]
    """3000: a new pod waits this long after a refused write of its workload has become possible"""
    pod_publish_stall_ms: Final[int]
    """1000: if the control plane has not taken an event in this time, a full queue drops its oldest event, so that local subscribers still get new ones"""
    event_stream_annotation_bytes: Final[int]
    """1024: the annotation kube32.io/event-stream of one Ingress or Service"""
    event_stream_name_bytes: Final[int]
    """32: name of a Server-Sent Event; a longer one is left out"""
    viewer_heartbeat_ms: Final[int]
    """15000: longest time between the comments of an event stream, and between a node's announcements of its viewers"""
    viewer_announce_ms: Final[int]
    """2000: a node waits this long for the control plane to take an announcement"""
    viewer_lease_ms: Final[int]
    """40000: the control plane sends streamed topics to a node for this long after its announcement"""
    viewer_backlog_bytes: Final[int]
    """32768: a viewer that is further behind than this, beyond TCP's buffers, is dropped"""
    viewer_stall_ms: Final[int]
    """10000: a viewer that takes nothing for this long is dropped"""
    pod_publish_names_bytes: Final[int]
    """512: of the list of local subscribers that a node sends to the control plane with an event"""
    node_offline_start_ms: Final[int]
    """10000: a worker that has not joined this long after its start runs the pods that need no control plane"""
    node_leave_ms: Final[int]
    """20000: a worker that is stopped waits so long at most for its pods to leave"""
    save_room_ms: Final[int]
    """60000: a node that stops waits so long for somebody to make room on a full disk: without it its pods lose their state"""
    pod_saved_overhead_bytes: Final[int]
    """16384: flash that a container saved for a reboot takes beside its memory, configuration and files"""
    module_constants_address: Final[int]
    """4294901760: lowest address of a constant segment, which lies in the last page of the address space"""
    board_node_heap_bytes: Final[int]
    """126976: heap that a board without PSRAM keeps beside its pod budget: the node, the interpreter's stack, logs and the reserve"""
    board_config_bytes: Final[int]
    """4096: JSON of a Secret or ConfigMap that such a board loads even when it is full; a larger one gets a warning"""
    board_empty_dir_bytes: Final[int]
    """4096: emptyDir files that such a board holds even when it is full; more get a warning on a simulated board"""
    board_min_pod_bytes: Final[int]
    """81920: smallest pod budget of such a board"""
    flash_storage_partition_bytes: Final[int]
    """393216: what a board without a card slot uses of its storage partition"""
    flash_storage_bytes: Final[int]
    """188416: files on a board without a card slot, for all its PVCs together (ENOSPC if exceeded)"""
    flash_storage_block_bytes: Final[int]
    """512: unit in which those files are stored"""
    api_json_depth: Final[int]
    """32: nesting levels of a request body"""
    api_json_values: Final[int]
    """4096: JSON values in a request body or an object"""
    cluster_nodes: Final[int]
    """5: nodes, including the control plane"""
    cluster_pods: Final[int]
    """32: pods"""
    cluster_own_pods: Final[int]
    """20: pods on the control plane's own node"""
    cluster_own_memory_bytes: Final[int]
    """285696: floor of that node's pod budget, which shrinks as the cluster grows: four pods of 64 KiB"""
    cluster_own_memory_start_bytes: Final[int]
    """1054720: that budget after a boot: 1 MiB and the overhead of one pod"""
    cluster_own_memory_max_bytes: Final[int]
    """1316864: largest floor that the console setting BUDGET gives that node: one pod of 1,280 KiB"""
    cluster_own_memory_safe_bytes: Final[int]
    """524288: with a floor above this, the control plane always keeps cluster_client_heap_bytes free"""
    cluster_free_heap_bytes: Final[int]
    """262144: while less of the heap is free, that budget gives up what no pod needs"""
    cluster_client_heap_bytes: Final[int]
    """114688: heap that new objects leave for watches and kubectl, beside the reserve, while pods hold more than the floor"""
    cluster_objects: Final[int]
    """500: stored objects, without Events and Leases"""
    cluster_events: Final[int]
    """100: Events; the oldest are dropped first"""
    cluster_volatile_bytes: Final[int]
    """98304: total size of Events and Leases"""
    cluster_request_bytes: Final[int]
    """163840: request bodies in memory at one time (503 if exceeded)"""
    cluster_diagnostic_bytes: Final[int]
    """6144: validation errors or warnings in one answer; further ones are only counted"""
    cluster_module_bytes: Final[int]
    """1572864: total size of modules"""
    cluster_computed_bytes: Final[int]
    """98304: total size of Endpoints, EndpointSlices and ReplicaSets; grows in proportion to the pod limit"""
    cluster_node_ports: Final[int]
    """4: NodePorts"""
    cluster_watches: Final[int]
    """16: concurrent user watches and log streams"""
    cluster_watch_events: Final[int]
    """128: events retained for resuming a watch"""
    cluster_watch_bytes: Final[int]
    """98304: memory for retained watch events"""
    cluster_node_connections: Final[int]
    """12: API connections reserved for nodes"""
    cluster_user_connections: Final[int]
    """20: API connections of users"""
    cluster_kubelet_connections: Final[int]
    """8: connections from the control plane to kubelets"""
    cluster_proxy_requests: Final[int]
    """4: concurrent requests that the API server forwards to pods"""
    cluster_large_psram_bytes: Final[int]
    """6291456: PSRAM from which the larger limits apply"""
    cluster_large_pods: Final[int]
    """64: pods"""
    cluster_large_own_pods: Final[int]
    """20: pods on the control plane's own node"""
    cluster_large_objects: Final[int]
    """900: stored objects, without Events and Leases"""
    cluster_large_events: Final[int]
    """200: Events"""
    cluster_large_volatile_bytes: Final[int]
    """262144: total size of Events and Leases"""
    cluster_large_request_bytes: Final[int]
    """524288: request bodies in memory at one time"""
    cluster_large_snapshot_pool_bytes: Final[int]
    """2097152: total size of Checkpoint data"""
    pod_exit_trap: Final[int]
    """134: exit code of a container whose call trapped, unless one of the next three fits"""
    board_outside_calls: Final[int]
    """3: calls to outside hosts that a board makes at once for its own pods; streams never get the last"""
    board_relayed_calls: Final[int]
    """2: those that a control plane on a board makes for other boards"""
    pod_call_header_bytes: Final[int]
    """32768: one response header from an outside host"""
    pod_call_header_count: Final[int]
    """256: response headers from an outside host"""
    pod_exit_arithmetic: Final[int]
    """136: exit code after a division by zero, an overflow or a bad conversion"""
    pod_exit_memory: Final[int]
    """139: exit code after an access out of bounds, a wrong indirect call or too deep a stack"""
    pod_exit_budget: Final[int]
    """152: exit code after a call that used up kube32.io/execution-budget"""
    pod_exit_killed: Final[int]
    """137: exit code of a container that was interrupted, ran out of memory or was lost with its node"""
    pod_exit_start: Final[int]
    """128: exit code of a container that said that it cannot start"""
    pod_exit_restore: Final[int]
    """128: exit code of a container whose restore failed"""

    def __getitem__(self, name: str) -> int: ...
    def __iter__(self) -> Iterator[str]: ...
    def __len__(self) -> int: ...

class Limits(Constants):
    """What one node has room or patience for, by its profile; and the constants."""

    profile: str
    store_value_bytes: Final[int]
    """laptop 1572864, others 65536: object size (413 if exceeded)"""
    watch_ring_events: Final[int]
    """laptop 100000, others 32: events retained for resuming a watch"""
    watch_ring_bytes: Final[int]
    """laptop 16777216, others 32768: memory for retained watch events; a larger single event is not retained"""
    memory_reserve_bytes: Final[int]
    """laptop 1048576, sim 65536, board-psram 65536, board 24576: heap that stays free for requests in progress; new objects and files are refused when less would be left"""
    node_watch_streams: Final[int]
    """laptop 1000, sim 16, board-psram 8, board 4: concurrent watch streams of nodes: users cannot take their places"""
    watch_streams: Final[int]
    """laptop 4096, sim 16, board-psram 8, board 4: concurrent user watches and log streams"""
    watch_stream_buffer_events: Final[int]
    """laptop 1024, others 16: events pending for one stream before it is closed as too slow"""
    watch_timeout_ms: Final[int]
    """1800000: a watch without timeoutSeconds ends after this"""
    stream_write_stall_ms: Final[int]
    """20000: a peer that takes nothing for this long loses its stream"""
    journal_bytes: Final[int]
    """laptop 67108864, sim 4194304, others 1048576: size of a new journal; an existing journal keeps its size and capacity"""
    journal_live_bytes: Final[int]
    """laptop 33554432, sim 1945600, others 491520: total size of stored objects (StorageFull if exceeded)"""
    journal_update_reserve_bytes: Final[int]
    """laptop 4194304, sim 65536, others 32768: beyond the live capacity, for status, small updates and what is being deleted"""
    journal_update_growth_bytes: Final[int]
    """1024: a user's update that grows by more than this finds no room in the reserve"""
    journal_revision_block: Final[int]
    """10000: revisions reserved by one RevisionMark"""
    journal_controller_flush_ms: Final[int]
    """1000: controller writes are flushed within this"""
    journal_heartbeat_flush_ms: Final[int]
    """600000: heartbeats are flushed at most this often"""
    console_line_bytes: Final[int]
    """256: a line on the serial console; longer is refused"""
    console_clients: Final[int]
    """sim 4, board-psram 1, board 1: terminals on the console at one time"""
    console_write_ms: Final[int]
    """5000: a terminal that takes no answer for this long is let go"""
    api_body_bytes: Final[int]
    """sim 3145728, board-psram 131072, board 98304: JSON request body; larger is 413"""
    api_yaml_bytes: Final[int]
    """131072: YAML body that is not JSON, also of an apply patch: it takes longer to read"""
    api_header_bytes: Final[int]
    """sim 32768, board-psram 8192, board 4096: all headers of one request"""
    api_url_bytes: Final[int]
    """sim 8192, board-psram 2048, board 1024: request target"""
    api_read_stall_ms: Final[int]
    """30000: a request whose headers or body stop coming for this long is closed"""
    api_linger_ms: Final[int]
    """2000: how long the rest of a body that was not wanted is read, so that its sender sees the answer"""
    api_connections: Final[int]
    """laptop 10000, sim 512, board-psram 16, board 6: open connections to the API server"""
    api_header_count: Final[int]
    """100: headers of one request"""
    api_handshake_ms: Final[int]
    """10000: a TLS handshake that takes longer is given up"""
    tls_full_records: Final[int]
    """board 0, others 1: 0: the node accepts only TLS records of tls_record_bytes, and runs one handshake at a time"""
    api_keepalive_idle_s: Final[int]
    """20: TCP keep-alive: silence before the first probe; idle + probes * interval is less than 60 s"""
    api_keepalive_interval_s: Final[int]
    """10: TCP keep-alive: between probes"""
    api_keepalive_probes: Final[int]
    """3: TCP keep-alive: unanswered probes before a peer is dead"""
    api_write_chunk_bytes: Final[int]
    """sim 65536, board-psram 4096, board 1024: an answer is handed to the socket in pieces of this size"""
    api_compress_bytes: Final[int]
    """131072: answers to a GET of at least this many bytes are compressed, where the profile does so"""
    port_forwards: Final[int]
    """laptop 256, sim 16, board-psram 0, board 0: clients that forward ports at one time; more get 429"""
    port_forward_connections: Final[int]
    """laptop 256, others 64: open connections of one client that forwards ports"""
    metrics_window_ms: Final[int]
    """10000: a node is asked for what it uses at most once in this"""
    api_stop_ms: Final[int]
    """2000: a stopping server waits this long for requests in progress"""
    custom_object_bytes: Final[int]
    """laptop 3145728, others 131072: an object of a custom kind before it is pruned, and with its defaults; larger is 413"""
    custom_validation_steps: Final[int]
    """laptop 400000, others 200000: values that are checked for one object of a custom kind; what needs more is 422"""
    custom_faults_shown: Final[int]
    """100: faults that one answer about an object of a custom kind names"""
    custom_schema_depth: Final[int]
    """64: levels of the schema of a custom kind"""
    custom_converted_objects: Final[int]
    """5000: objects of a custom kind whose conversion to a version is remembered"""
    custom_columns: Final[int]
    """64: printer columns of one version of a custom kind"""
    custom_pattern_states: Final[int]
    """20000: states of all patterns of a version's schema together"""
    snapshot_pool_bytes: Final[int]
    """laptop 268435456, sim 16777216, board-psram 262144, board 262144: total size of Checkpoint data"""
    snapshot_read_stall_ms: Final[int]
    """30000: a reader of a snapshot that stalls for this long loses the connection"""
    module_bytes: Final[int]
    """sim 16777216, board-psram 1048576, board 262144: module size (413 if exceeded)"""
    module_cache_files: Final[int]
    """256: compiled modules kept on disk by a node that compiles"""
    module_items: Final[int]
    """65536: entries of one section of a module, and entries of all its element segments"""
    module_locals: Final[int]
    """50000: parameters and locals of one function: what wasmtime takes"""
    module_params: Final[int]
    """1000: parameters, and results, of one function: what wasmtime takes"""
    module_function_bytes: Final[int]
    """7654321: body of one function: what wasmtime takes"""
    module_name_bytes: Final[int]
    """4096: one name in a module"""
    event_ttl_ms: Final[int]
    """3600000: Events are deleted this long after they were last seen"""
    event_objects: Final[int]
    """laptop 10000, sim 1000, board-psram 200, board 64: Events retained; the oldest are dropped first"""
    join_token_bytes: Final[int]
    """32: random bytes of a bearer or join token"""
    join_body_bytes: Final[int]
    """sim 32768, board-psram 8192, board 6144: body of a join; larger is 413"""
    join_addresses: Final[int]
    """16: addresses one node may join with"""
    join_nodes: Final[int]
    """sim 1000, board-psram 32, board 8: nodes whose credentials are kept"""
    users: Final[int]
    """sim 1000, board-psram 32, board 8: users with stored credentials"""
    user_groups: Final[int]
    """sim 16, board-psram 8, board 4: groups of one user"""
    rbac_users: Final[int]
    """sim 512, board-psram 32, board 8: users whose rules are remembered"""
    rbac_rule_parts: Final[int]
    """2000: parts (one verb, group, resource and name) that are compared when a role is written or given"""
    token_bytes: Final[int]
    """sim 8192, board-psram 2048, board 1024: a longer bearer token is not looked at"""
    tokens_verified: Final[int]
    """sim 1024, board-psram 16, board 4: ServiceAccount tokens whose signature is remembered as good"""
    impersonation_values: Final[int]
    """64: groups and extra values that one request may impersonate"""
    kubelet_connect_ms: Final[int]
    """5000: TCP and TLS to a kubelet"""
    kubelet_answer_ms: Final[int]
    """130000: a kubelet that sends nothing for this long has failed; more than a queued call and a freeze together"""
    proxy_hold_ms: Final[int]
    """15000: longest hold of a request for a frozen or migrating pod"""
    proxy_generation_step: Final[int]
    """16777216: a new sender of requests starts this far above the last generation that the receiver has seen"""
    proxy_hold_retry_ms: Final[int]
    """100: between two looks at a pod that is waited for"""
    proxy_held_requests: Final[int]
    """laptop 2048, sim 256, board-psram 8, board 4: held requests per Service (503 if exceeded)"""
    proxy_held_bytes: Final[int]
    """laptop 67108864, sim 8388608, board-psram 65536, board 16384: bodies of the requests that wait for the pods of one Service; more get 503"""
    proxy_held_requests_in_all: Final[int]
    """laptop 4096, sim 512, board-psram 8, board 4: held requests per server, for all Services (503 if exceeded)"""
    proxy_held_bytes_in_all: Final[int]
    """laptop 134217728, sim 16777216, board-psram 65536, board 16384: bodies of the requests that wait for pods at one server; more get 503"""
    node_port_retry_ms: Final[int]
    """5000: a NodePort that another process has is tried again after this"""
    ingress_connections: Final[int]
    """laptop 4096, sim 256, board-psram 8, board 4: connections per listener; further ones replace idle connections or get 503"""
    node_viewers: Final[int]
    """laptop 500, sim 64, board-psram 8, board 0: viewers of event streams per node; a further one replaces the oldest"""
    ingress_body_bytes: Final[int]
    """laptop 268435456, sim 67108864, board-psram 131072, board 65536: request bodies buffered per listener (503 if exceeded)"""
    routes_bytes: Final[int]
    """sim 4194304, board-psram 65536, board 16384: one route table"""
    routes_settle_ms: Final[int]
    """20: changes of Services and their pods within this make one route table"""
    routes_push_ms: Final[int]
    """60000: a node gets the route table again after this, changed or not"""
    topic_delivery_ms: Final[int]
    """3000: one event to one node; later it is lost"""
    node_debounced_inputs: Final[int]
    """board 8, others 20: pins that a node debounces by interrupt; at least one for each pod of a board"""
    node_pods: Final[int]
    """sim 110, board-psram 16, board 8: pods per node"""
    node_request_slots: Final[int]
    """board 1, others 2: reads, status writes and Events that a node with the firmware has in flight; its Lease has a further slot"""
    node_publish_slots: Final[int]
    """sim 110, board-psram 4, board 1: events of its pods that it has in flight"""
    node_call_slots: Final[int]
    """sim 512, board-psram 16, board 2: calls and forwarded requests that it has in flight through the control plane"""
    node_response_ms: Final[int]
    """8000: it cancels a request of its own, and frees the slot, if the response has not begun in this time"""
    node_publish_bytes: Final[int]
    """sim 16777216, board-psram 65536, board 6144: events of all its pods that wait for a slow control plane; beyond it, each pod keeps only its last two"""
    node_object_bytes: Final[int]
    """sim 1073741824, board-psram 1048576, board 32768: heap that it grants to large Pod objects, at rest and while one is received; the pod budget is charged the rest"""
    node_followed_logs: Final[int]
    """laptop 10000, sim 512, board-psram 12, board 2: logs that are followed at one time on one node (503 if exceeded), so that commands and OTA updates find a connection"""
    node_log_bytes: Final[int]
    """sim 67108864, board-psram 131072, board 8192: all container logs of a node with the firmware; the longest loses its oldest lines first"""
    storage_file_bytes: Final[int]
    """laptop 268435456, others 8388608: size of a file uploaded to node storage (413 if exceeded)"""
    node_images: Final[int]
    """sim 50, board-psram 8, board 4: modules named in a Node's status.images"""
    node_image_names: Final[int]
    """5: names of one of them"""
    node_cached_modules: Final[int]
    """sim 256, board-psram 8, board 4: modules that a node keeps for pods it may run again; the least used go first"""
    node_memory_bytes: Final[int]
    """sim 1073741824, board-psram 8192000, board 137216: memory for pods, unless --memory sets it; on a board it is the pod budget, and at most what the firmware leaves"""
    node_psram_own_bytes: Final[int]
    """196608: PSRAM that a board keeps for TLS, buffers, modules and files"""
    node_memory_virtual: Final[int]
    """sim 1, board-psram 0, board 0: 0: pods share one budget, from which each takes its overhead and reserves its limits.memory"""
    pod_pool_overhead_bytes: Final[int]
    """5888: what that budget charges each container beside its linear memory, for its Pod object, records and tasks"""
    pod_pool_slack_bytes: Final[int]
    """8192: by which the pool exceeds the budget, for a buffer that finds no gap in a fragmented heap"""
    node_own_bytes: Final[int]
    """90112: what a node takes of a limited heap beside its pod budget and the interpreter's stack"""
    node_cpu_millis: Final[int]
    """sim 2000, board-psram 2000, board 2000: CPU capacity"""
    node_lease_renew_ms: Final[int]
    """5000: interval between renewals of a node's Lease"""
    node_lease_duration_s: Final[int]
    """20: spec.leaseDurationSeconds"""
    node_fence_ms: Final[int]
    """12000: time without a renewal until a node fences its pods that have periodic checkpoints"""
    node_status_ms: Final[int]
    """10000: between Node status heartbeats when nothing changed: see node_status_idle_ms"""
    node_status_idle_ms: Final[int]
    """300000: a Node status without change is sent again after this"""
    node_memory_pressure_bytes: Final[int]
    """24576: free heap below this is MemoryPressure"""
    pod_memory_default_max_bytes: Final[int]
    """sim 67108864, board-psram 2097152, board 65536: maximum memory of a pod without limits.memory"""
    pod_table_elements: Final[int]
    """sim 65536, board-psram 4096, board 1024: entries of one table"""
    pod_tables: Final[int]
    """16: tables of one module"""
    pod_stack_bytes: Final[int]
    """sim 524288, board-psram 32768, board 8192: WebAssembly stack size; the pods of a board share one"""
    pod_call_timeout_ms: Final[int]
    """60000: default time limit per call (kube32.io/execution-budget)"""
    pod_frozen_ready_ms: Final[int]
    """500: leave=running: Ready=False only when frozen for longer"""
    pod_status_repair_ms: Final[int]
    """500: before a kubelet corrects a pod status that differs from what runs; doubles while it differs"""
    pod_status_repair_max_ms: Final[int]
    """16000: the longest such wait"""
    pod_held_events: Final[int]
    """8: events held for a frozen pod; later ones are dropped and counted"""
    pod_drop_report_ms: Final[int]
    """10000: between EventDropped warnings about one pod"""
    pod_event_queue: Final[int]
    """sim 64, board-psram 16, board 8: events waiting for a running pod"""
    pod_request_queue: Final[int]
    """sim 64, board-psram 8, board 4: queued requests per pod (503 if exceeded)"""
    pod_request_bytes_held: Final[int]
    """sim 8388608, board-psram 65536, board 16384: bodies of one pod's requests and answers under way; more requests get 503"""
    pod_backoff_initial_ms: Final[int]
    """10000: first CrashLoopBackOff; doubles"""
    pod_backoff_max_ms: Final[int]
    """300000: maximum restart back-off (CrashLoopBackOff)"""
    pod_backoff_reset_ms: Final[int]
    """600000: a container that ran this long starts the back-off again from the beginning"""
    volume_refresh_ms: Final[int]
    """sim 10000, board-psram 60000, board 60000: between looks at the ConfigMaps and Secrets that a running pod has mounted"""
    pod_image_retry_ms: Final[int]
    """sim 5000, board-psram 10000, board 10000: between looks for a module, ConfigMap or Secret that is missing; doubles up to pod_backoff_max_ms for what is refused"""
    pod_log_ring_bytes: Final[int]
    """sim 262144, board-psram 16384, board 4096: log buffer per container"""
    pod_failure_event_ms: Final[int]
    """5000: least time between two HandlerFailed Events of a container"""
    pod_log_line_bytes: Final[int]
    """1024: a longer line is cut"""
    pod_last_words_bytes: Final[int]
    """4096: of the file terminationMessagePath; later writes are -28"""
    pod_last_log_bytes: Final[int]
    """2048: of the log's end, with terminationMessagePolicy FallbackToLogsOnError"""
    pod_last_log_lines: Final[int]
    """80: lines of it at most"""
    pod_log_lines_per_s: Final[int]
    """sim 1000, board-psram 100, board 50: log lines per second; excess lines are dropped and counted"""
    pod_log_burst_lines: Final[int]
    """sim 2000, board-psram 200, board 100: bucket size"""
    pod_publish_per_s: Final[int]
    """sim 200, board-psram 20, board 10: events published per second (-11 if exceeded)"""
    pod_publish_burst: Final[int]
    """sim 400, board-psram 40, board 20: bucket size"""
    pod_topics: Final[int]
    """sim 64, board-psram 16, board 8: topic subscriptions per pod"""
    pod_topic_bytes: Final[int]
    """64: length of a topic name"""
    pod_payload_bytes: Final[int]
    """sim 16384, board-psram 4096, board 1024: event payload size"""
    pod_channels: Final[int]
    """sim 64, board-psram 16, board 8: open channels per pod"""
    pod_channel_name_bytes: Final[int]
    """64: length of a channel name"""
    node_channel_bytes: Final[int]
    """sim 16777216, board-psram 65536, board 16384: messages that wait in all channels of a node together; more is -11"""
    pod_empty_dir_bytes: Final[int]
    """sim 16777216, board-psram 262144, board 65536: files in one emptyDir together; more is -28"""
    pod_empty_dir_files: Final[int]
    """sim 4096, board-psram 64, board 32: files per emptyDir (-28 if exceeded)"""
    pod_request_body_bytes: Final[int]
    """sim 1048576, board-psram 16384, board 16384: HTTP request body size (413 if exceeded); above 16 KiB, the pod must set kube32.io/request-bytes"""
    pod_request_headers: Final[int]
    """sim 100, board-psram 32, board 16: headers per request (431 if exceeded)"""
    pod_response_body_bytes: Final[int]
    """sim 4194304, board-psram 65536, board 16384: HTTP response body; more is -12"""
    pod_response_ahead_bytes: Final[int]
    """sim 262144, board-psram 8192, board 4096: of a streamed response: what a pod writes before its client has taken it"""
    pod_response_headers: Final[int]
    """sim 64, board-psram 16, board 8: headers a pod may set"""
    node_sockets: Final[int]
    """laptop 256, sim 8, board-psram 8, board 3: network sockets of all pods, with their host ports"""
    node_tls_sessions: Final[int]
    """laptop 64, sim 1, board-psram 1, board 0: TLS sessions of all pods"""
    pod_socket_bytes: Final[int]
    """sim 12288, board-psram 12288, board 5120: what the pod budget charges for each requested socket"""
    pod_socket_send_bytes: Final[int]
    """sim 4096, board-psram 4096, board 1024: the most that one k32_net_send takes"""
    pod_tls_session_bytes: Final[int]
    """53248: what the pod budget charges for each requested TLS session"""
    pod_sleep_max_ms: Final[int]
    """86400000: one esp32_delay_ms call"""
    node_saved_states: Final[int]
    """sim 128, board-psram 32, board 16: workloads with saved state on one node (-28 if exceeded)"""
    pod_publish_queue: Final[int]
    """sim 400, board-psram 40, board 20: events of one pod waiting for the control plane; more is -11"""
    claim_wait_ms: Final[int]
    """3000: a claim that a pod names and nobody creates within this is created for the pod"""
    workload_waiting_pods: Final[int]
    """laptop 100, sim 100, board-psram 8, board 4: pods without a node that one Deployment or Job has; more are created when nodes take these"""
    deployment_history_bytes: Final[int]
    """sim 16384, board-psram 8192, board 4096: all templates in a Deployment's status together; the oldest without pods go"""
    deployment_failed_pods: Final[int]
    """2: failed pods of its current revision that a Deployment keeps"""
    deployment_backoff_initial_ms: Final[int]
    """1000: before a Deployment's failed pod is replaced; doubles"""
    deployment_backoff_max_ms: Final[int]
    """300000: longest of these"""
    daemon_backoff_initial_ms: Final[int]
    """1000: before a DaemonSet's failed pod is replaced a second time; doubles"""
    daemon_backoff_max_ms: Final[int]
    """900000: longest of these"""
    job_backoff_initial_ms: Final[int]
    """10000: before the first replacement of a Job's failed pod; doubles"""
    job_backoff_max_ms: Final[int]
    """360000: longest of these"""
    move_timeout_ms: Final[int]
    """60000: time for a migrated pod to start before the migration rolls back"""
    module_preload_ms: Final[int]
    """30000: a migration waits this long for its target to translate the module, and the target then keeps it loaded as long"""
    snapshot_room_ms: Final[int]
    """30000: a frozen pod waits this long for room for its snapshot"""
    pressure_move_ms: Final[int]
    """60000: between two pods that leave a node by themselves because its memory is short"""
    own_move_ms: Final[int]
    """600000: a pod moves by itself at most once in this"""
    faster_node_ratio: Final[int]
    """2: a pod with kube32.io/placement: fastest moves by itself to a node that is so many times as fast"""
    rescue_wait_ms: Final[int]
    """20000: a restarted kubelet waits this long for the control plane to restore a pod from its periodic checkpoint, then starts it afresh"""
    last_checkpoint_ms: Final[int]
    """5000: a node that stops waits this long until the control plane has saved the next pod with a checkpoint interval that stays there"""
    checkpoint_retention_ms: Final[int]
    """3600000: finished Checkpoints go after this"""
    finished_moves: Final[int]
    """laptop 1000, sim 200, board-psram 32, board 8: Checkpoints of finished moves that are kept; the oldest go first"""
    k32s_sections: Final[int]
    """4096: sections of one snapshot"""
    k32s_small_section_bytes: Final[int]
    """1048576: largest section other than MEMORY"""
    k32s_files_bytes: Final[int]
    """laptop 33554432, sim 17825792, board-psram 270336, board 69632: all emptyDir files of a pod with their paths, as a snapshot stores them; a write beyond it returns -28"""
    k32s_config_bytes: Final[int]
    """laptop 16777216, sim 4194304, board-psram 32768, board 8192: ConfigMap and Secret data in a snapshot; a pod with more reads them from the cluster again when it is restored"""
    k32s_log_bytes: Final[int]
    """sim 65536, board-psram 4096, board 1024: last lines of a log in a snapshot, and as much of the log of the run before"""
    interp_mops_ms: Final[int]
    """50: how long the fixed module runs for kube32.io/interp-mops"""

    @property
    def board(self) -> Limits | None:
        """The limits of the real board that a simulated node stands in for, or None for a computer."""

    def simulating(self, board: Limits) -> Limits:
        """Returns a copy with the same numbers, for a node that stands in for that board."""

    def replace(
        self,
        *,
        virtual_start_step_ms: int = ...,
        virtual_busy_reads: int = ...,
        virtual_busy_wait_ms: int = ...,
        virtual_stuck_cpu_ms: int = ...,
        virtual_stuck_calls: int = ...,
        virtual_log_bytes: int = ...,
        board_silence_ms: int = ...,
        board_driver_restarts: int = ...,
        board_recheck_ms: int = ...,
        board_connect_ms: int = ...,
        board_crashes: int = ...,
        board_settled_ms: int = ...,
        board_safe_ms: int = ...,
        board_stuck_ms: int = ...,
        board_confirm_ms: int = ...,
        board_trial_ms: int = ...,
        board_trial_hung_ms: int = ...,
        revisions_per_s: int = ...,
        warning_pods: int = ...,
        wall_clock_min_s: int = ...,
        certificate_not_before_s: int = ...,
        certificate_not_after_s: int = ...,
        node_name_chars: int = ...,
        user_name_chars: int = ...,
        pod_termination_grace_s: int = ...,
        pod_not_ready_toleration_s: int = ...,
        deployment_history: int = ...,
        deployment_progress_s: int = ...,
        job_backoff_limit: int = ...,
        token_seconds: int = ...,
        token_min_seconds: int = ...,
        token_max_seconds: int = ...,
        annotations_bytes: int = ...,
        field_manager_bytes: int = ...,
        managed_update_managers: int = ...,
        node_port_min: int = ...,
        node_port_max: int = ...,
        dhcp_client_port: int = ...,
        mdns_port: int = ...,
        pod_tick_default_ms: int = ...,
        pod_tick_min_ms: int = ...,
        pod_freeze_timeout_ms: int = ...,
        pod_call_wait_ms: int = ...,
        pod_slow_call_ms: int = ...,
        pod_first_reply_ms: int = ...,
        pod_reply_rest_ms: int = ...,
        pod_freeze_look_ms: int = ...,
        pod_save_request_ms: int = ...,
        pod_failed_calls: int = ...,
        pod_response_stall_ms: int = ...,
        pod_freeze_timeout_min_ms: int = ...,
        pod_freeze_timeout_max_ms: int = ...,
        checkpoint_interval_min_ms: int = ...,
        watch_bookmark_ms: int = ...,
        watch_retry_after_s: int = ...,
        pod_retry_after_s: int = ...,
        node_lost_ms: int = ...,
        tls_record_bytes: int = ...,
        tls_handshake_bytes: int = ...,
        tls_session_bytes: int = ...,
        tls_ca_heap_factor: int = ...,
        tls_idle_connections: int = ...,
        tls_untrusted_burst: int = ...,
        tls_untrusted_interval_ms: int = ...,
        pod_held_look_ms: int = ...,
        state_bytes_per_s: int = ...,
        state_burst_bytes: int = ...,
        state_overhead_bytes: int = ...,
        pod_place_kept_ms: int = ...,
        state_collect_ms: int = ...,
        state_orphan_ms: int = ...,
        state_stop_bytes: int = ...,
        state_retry_ms: int = ...,
        pod_publish_stall_ms: int = ...,
        event_stream_annotation_bytes: int = ...,
        event_stream_name_bytes: int = ...,
        viewer_heartbeat_ms: int = ...,
        viewer_announce_ms: int = ...,
        viewer_lease_ms: int = ...,
        viewer_backlog_bytes: int = ...,
        viewer_stall_ms: int = ...,
        pod_publish_names_bytes: int = ...,
        node_offline_start_ms: int = ...,
        node_leave_ms: int = ...,
        save_room_ms: int = ...,
        pod_saved_overhead_bytes: int = ...,
        module_constants_address: int = ...,
        board_node_heap_bytes: int = ...,
        board_config_bytes: int = ...,
        board_empty_dir_bytes: int = ...,
        board_min_pod_bytes: int = ...,
        flash_storage_partition_bytes: int = ...,
        flash_storage_bytes: int = ...,
        flash_storage_block_bytes: int = ...,
        api_json_depth: int = ...,
        api_json_values: int = ...,
        cluster_nodes: int = ...,
        cluster_pods: int = ...,
        cluster_own_pods: int = ...,
        cluster_own_memory_bytes: int = ...,
        cluster_own_memory_start_bytes: int = ...,
        cluster_own_memory_max_bytes: int = ...,
        cluster_own_memory_safe_bytes: int = ...,
        cluster_free_heap_bytes: int = ...,
        cluster_client_heap_bytes: int = ...,
        cluster_objects: int = ...,
        cluster_events: int = ...,
        cluster_volatile_bytes: int = ...,
        cluster_request_bytes: int = ...,
        cluster_diagnostic_bytes: int = ...,
        cluster_module_bytes: int = ...,
        cluster_computed_bytes: int = ...,
        cluster_node_ports: int = ...,
        cluster_watches: int = ...,
        cluster_watch_events: int = ...,
        cluster_watch_bytes: int = ...,
        cluster_node_connections: int = ...,
        cluster_user_connections: int = ...,
        cluster_kubelet_connections: int = ...,
        cluster_proxy_requests: int = ...,
        cluster_large_psram_bytes: int = ...,
        cluster_large_pods: int = ...,
        cluster_large_own_pods: int = ...,
        cluster_large_objects: int = ...,
        cluster_large_events: int = ...,
        cluster_large_volatile_bytes: int = ...,
        cluster_large_request_bytes: int = ...,
        cluster_large_snapshot_pool_bytes: int = ...,
        pod_exit_trap: int = ...,
        board_outside_calls: int = ...,
        board_relayed_calls: int = ...,
        pod_call_header_bytes: int = ...,
        pod_call_header_count: int = ...,
        pod_exit_arithmetic: int = ...,
        pod_exit_memory: int = ...,
        pod_exit_budget: int = ...,
        pod_exit_killed: int = ...,
        pod_exit_start: int = ...,
        pod_exit_restore: int = ...,
        store_value_bytes: int = ...,
        watch_ring_events: int = ...,
        watch_ring_bytes: int = ...,
        memory_reserve_bytes: int = ...,
        node_watch_streams: int = ...,
        watch_streams: int = ...,
        watch_stream_buffer_events: int = ...,
        watch_timeout_ms: int = ...,
        stream_write_stall_ms: int = ...,
        journal_bytes: int = ...,
        journal_live_bytes: int = ...,
        journal_update_reserve_bytes: int = ...,
        journal_update_growth_bytes: int = ...,
        journal_revision_block: int = ...,
        journal_controller_flush_ms: int = ...,
        journal_heartbeat_flush_ms: int = ...,
        console_line_bytes: int = ...,
        console_clients: int = ...,
        console_write_ms: int = ...,
        api_body_bytes: int = ...,
        api_yaml_bytes: int = ...,
        api_header_bytes: int = ...,
        api_url_bytes: int = ...,
        api_read_stall_ms: int = ...,
        api_linger_ms: int = ...,
        api_connections: int = ...,
        api_header_count: int = ...,
        api_handshake_ms: int = ...,
        tls_full_records: int = ...,
        api_keepalive_idle_s: int = ...,
        api_keepalive_interval_s: int = ...,
        api_keepalive_probes: int = ...,
        api_write_chunk_bytes: int = ...,
        api_compress_bytes: int = ...,
        port_forwards: int = ...,
        port_forward_connections: int = ...,
        metrics_window_ms: int = ...,
        api_stop_ms: int = ...,
        custom_object_bytes: int = ...,
        custom_validation_steps: int = ...,
        custom_faults_shown: int = ...,
        custom_schema_depth: int = ...,
        custom_converted_objects: int = ...,
        custom_columns: int = ...,
        custom_pattern_states: int = ...,
        snapshot_pool_bytes: int = ...,
        snapshot_read_stall_ms: int = ...,
        module_bytes: int = ...,
        module_cache_files: int = ...,
        module_items: int = ...,
        module_locals: int = ...,
        module_params: int = ...,
        module_function_bytes: int = ...,
        module_name_bytes: int = ...,
        event_ttl_ms: int = ...,
        event_objects: int = ...,
        join_token_bytes: int = ...,
        join_body_bytes: int = ...,
        join_addresses: int = ...,
        join_nodes: int = ...,
        users: int = ...,
        user_groups: int = ...,
        rbac_users: int = ...,
        rbac_rule_parts: int = ...,
        token_bytes: int = ...,
        tokens_verified: int = ...,
        impersonation_values: int = ...,
        kubelet_connect_ms: int = ...,
        kubelet_answer_ms: int = ...,
        proxy_hold_ms: int = ...,
        proxy_generation_step: int = ...,
        proxy_hold_retry_ms: int = ...,
        proxy_held_requests: int = ...,
        proxy_held_bytes: int = ...,
        proxy_held_requests_in_all: int = ...,
        proxy_held_bytes_in_all: int = ...,
        node_port_retry_ms: int = ...,
        ingress_connections: int = ...,
        node_viewers: int = ...,
        ingress_body_bytes: int = ...,
        routes_bytes: int = ...,
        routes_settle_ms: int = ...,
        routes_push_ms: int = ...,
        topic_delivery_ms: int = ...,
        node_debounced_inputs: int = ...,
        node_pods: int = ...,
        node_request_slots: int = ...,
        node_publish_slots: int = ...,
        node_call_slots: int = ...,
        node_response_ms: int = ...,
        node_publish_bytes: int = ...,
        node_object_bytes: int = ...,
        node_followed_logs: int = ...,
        node_log_bytes: int = ...,
        storage_file_bytes: int = ...,
        node_images: int = ...,
        node_image_names: int = ...,
        node_cached_modules: int = ...,
        node_memory_bytes: int = ...,
        node_psram_own_bytes: int = ...,
        node_memory_virtual: int = ...,
        pod_pool_overhead_bytes: int = ...,
        pod_pool_slack_bytes: int = ...,
        node_own_bytes: int = ...,
        node_cpu_millis: int = ...,
        node_lease_renew_ms: int = ...,
        node_lease_duration_s: int = ...,
        node_fence_ms: int = ...,
        node_status_ms: int = ...,
        node_status_idle_ms: int = ...,
        node_memory_pressure_bytes: int = ...,
        pod_memory_default_max_bytes: int = ...,
        pod_table_elements: int = ...,
        pod_tables: int = ...,
        pod_stack_bytes: int = ...,
        pod_call_timeout_ms: int = ...,
        pod_frozen_ready_ms: int = ...,
        pod_status_repair_ms: int = ...,
        pod_status_repair_max_ms: int = ...,
        pod_held_events: int = ...,
        pod_drop_report_ms: int = ...,
        pod_event_queue: int = ...,
        pod_request_queue: int = ...,
        pod_request_bytes_held: int = ...,
        pod_backoff_initial_ms: int = ...,
        pod_backoff_max_ms: int = ...,
        pod_backoff_reset_ms: int = ...,
        volume_refresh_ms: int = ...,
        pod_image_retry_ms: int = ...,
        pod_log_ring_bytes: int = ...,
        pod_failure_event_ms: int = ...,
        pod_log_line_bytes: int = ...,
        pod_last_words_bytes: int = ...,
        pod_last_log_bytes: int = ...,
        pod_last_log_lines: int = ...,
        pod_log_lines_per_s: int = ...,
        pod_log_burst_lines: int = ...,
        pod_publish_per_s: int = ...,
        pod_publish_burst: int = ...,
        pod_topics: int = ...,
        pod_topic_bytes: int = ...,
        pod_payload_bytes: int = ...,
        pod_channels: int = ...,
        pod_channel_name_bytes: int = ...,
        node_channel_bytes: int = ...,
        pod_empty_dir_bytes: int = ...,
        pod_empty_dir_files: int = ...,
        pod_request_body_bytes: int = ...,
        pod_request_headers: int = ...,
        pod_response_body_bytes: int = ...,
        pod_response_ahead_bytes: int = ...,
        pod_response_headers: int = ...,
        node_sockets: int = ...,
        node_tls_sessions: int = ...,
        pod_socket_bytes: int = ...,
        pod_socket_send_bytes: int = ...,
        pod_tls_session_bytes: int = ...,
        pod_sleep_max_ms: int = ...,
        node_saved_states: int = ...,
        pod_publish_queue: int = ...,
        claim_wait_ms: int = ...,
        workload_waiting_pods: int = ...,
        deployment_history_bytes: int = ...,
        deployment_failed_pods: int = ...,
        deployment_backoff_initial_ms: int = ...,
        deployment_backoff_max_ms: int = ...,
        daemon_backoff_initial_ms: int = ...,
        daemon_backoff_max_ms: int = ...,
        job_backoff_initial_ms: int = ...,
        job_backoff_max_ms: int = ...,
        move_timeout_ms: int = ...,
        module_preload_ms: int = ...,
        snapshot_room_ms: int = ...,
        pressure_move_ms: int = ...,
        own_move_ms: int = ...,
        faster_node_ratio: int = ...,
        rescue_wait_ms: int = ...,
        last_checkpoint_ms: int = ...,
        checkpoint_retention_ms: int = ...,
        finished_moves: int = ...,
        k32s_sections: int = ...,
        k32s_small_section_bytes: int = ...,
        k32s_files_bytes: int = ...,
        k32s_config_bytes: int = ...,
        k32s_log_bytes: int = ...,
        interp_mops_ms: int = ...,
    ) -> Limits:
        """A copy with some numbers changed."""

CONSTANTS: Constants
LIMITS: Limits

def limits_for(profile: str) -> Limits:
    """The limits of a profile. Raises ValueError, which names the profiles, for an unknown one."""
