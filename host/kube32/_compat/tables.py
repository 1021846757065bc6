"""What became of the first release's Python names. Every command loads this file, so it holds only literals."""

from collections.abc import Callable

IsOldCall = Callable[[tuple[object, ...], dict[str, object]], bool]
"""Takes a call's positional arguments, including self, and its keyword arguments."""

# {module: {function or member: (adapter, replacement, is_old_call)}}. The adapter is in contract.py, store.py or
# wasm.py, and gets the calls that `is_old_call` selects. If that is None, it stands in for a member that was removed.
ADAPTED: dict[str, dict[str, tuple[str, str, IsOldCall | None]]] = {
    "contract.abi": {
        "Abi.memory_export": ("memory_export", '"memory"', None),
        "Abi.request_exports": ("request_exports", "Abi.exports", None),
        "AbiExport.__init__": ("init_export", "the argument signature", lambda a, k: len(a) + len(k) == 4),
        "AbiFunction.__init__": (
            "init_function",
            "the argument signature",
            lambda a, k: len(a) + len(k) == 5,
        ),
        "AbiFunction.result": ("result", "AbiFunction.signature", None),
    },
    "contract.names": {
        "Names.ann_call_timeout": ("ann_call_timeout", "NAMES.ann_execution_budget", None),
        "Names.ann_wasm": ("ann_wasm", "NAMES.ann_wasm_base64", None),
        "Names.image_embedded": ("image_embedded", "wasm://inline/NAME", None),
    },
    "store.journal": {"Journal.check": ("check", "the argument vital", lambda a, k: "leaving" in k)},
    "store.store": {"Store.put_extended": ("put_extended", "Store.put", None)},
    "wasm.abi.callbacks": {"callback": ("callback", "the argument returns", lambda a, k: "gives" in k)},
    "wasm.channels": {
        "ChannelHub.attach": ("attach", "attach(namespace)", lambda a, k: len(a) + len(k) == 3),
        "ChannelHub.detach": ("detach", "ChannelTable.detach", None),
        "ChannelHub.others": ("others", "ChannelHub.members", None),
        "ChannelTable.__init__": ("init_table", "ChannelHub.attach", lambda a, k: len(a) + len(k) == 6),
        "ChannelTable.drop": ("drop", "ChannelTable.receive", None),
        "ChannelTable.peek": ("peek", "ChannelTable.receive", None),
    },
    "wasm.host": {
        "HttpCall.__init__": (
            "init_http_call",
            "the argument target",
            lambda a, k: "path" in k or "query" in k or (len(a) > 3 and isinstance(a[3], str)),
        ),
        "HttpCall.path": ("path", "HttpCall.target", None),
        "HttpCall.query": ("query", "HttpCall.target", None),
    },
    "wasm.instance": {
        "Instance.__init__": ("init_instance", "Instance.start", lambda a, k: "rules" not in k),
        "Instance.call": (
            "call",
            "Instance.handle or Instance.event",
            lambda a, k: "request" in k or "event" in k,
        ),
        "Instance.instance_id": ("instance_id", "the host function k32_instance_id", None),
    },
}

# {old module: {new module: "name name old_name=new_name"}}. Modules are relative to kube32, except for "module:Class".
MOVED: dict[str, dict[str, str]] = {
    "api.adapter": {"api.listener.https": "Dispatch HttpsListener Front"},
    "api.admission.containers": {"formats.objects": "Object=Obj"},
    "api.admission.defaults": {"formats.objects": "Object=Obj"},
    "api.admission.defaults.network": {
        "formats.objects": "Object=Obj",
        "api.kinds.network": "service=_default_service ingress=_default_ingress",
    },
    "api.admission.defaults.objects": {"formats.objects": "Object=Obj"},
    "api.admission.defaults.pods": {
        "formats.objects": "Object=Obj",
        "api.kinds.pods": "admitted=_default_admitted containers_of=_containers_of qos_class",
    },
    "api.admission.defaults.values": {"formats.objects": "Object=Obj", "api.admission.fields": "fill"},
    "api.admission.defaults.workloads": {"formats.objects": "Object=Obj"},
    "api.admission.kinds": {},
    "api.admission.kinds.access": {"formats.objects": "Object=Obj"},
    "api.admission.kinds.claims": {"formats.objects": "Object=Obj"},
    "api.admission.kinds.network": {
        "formats.objects": "Object=Obj",
        "api.kinds.network": (
            "check_service=_check_service check_service_update=_check_service_update "
            "check_ingress=_check_ingress check_new_ingress=_check_new_ingress "
            "check_ingress_class=_check_ingress_class "
            "check_ingress_class_update=_check_ingress_class_update"
        ),
    },
    "api.admission.kinds.objects": {"formats.objects": "Object=Obj"},
    "api.admission.kinds.workloads": {
        "formats.objects": "Object=Obj",
        "api.kinds.workloads": (
            "check_deployment=_check_deployment check_daemon_set=_check_daemon_set check_job=_check_job "
            "CONTROLLER_UID=_CONTROLLER_UID JOB_NAME=_JOB_NAME generate_selector "
            "check_deployment_update=_check_owner_update check_job_update=_check_job_update"
        ),
    },
    "api.admission.modules": {
        "formats.objects": "Object=Obj",
        "api.admission.modules": "check_module_fixed=check_pins",
    },
    "api.admission.names": {"formats.names": "SUBDOMAIN_BYTES=SUBDOMAIN_CHARS LABEL_BYTES=LABEL_CHARS"},
    "api.admission.pod": {
        "formats.objects": "Object=Obj",
        "api.kinds.pods": "check_pod check_template check_pod_update=_check_update",
    },
    "api.admission.probes": {"formats.objects": "Object=Obj"},
    "api.admission.selectors": {"formats.objects": "Object=Obj", "formats.label_selectors": "selects"},
    "api.admission.validate": {
        "formats.objects": "Object=Obj",
        "api.kinds.standalone": "validate_create validate_update",
    },
    "api.admission.volumes": {"formats.objects": "Object=Obj"},
    "api.apply.body": {"formats.objects": "Object=Obj"},
    "api.apply.engine": {"formats.objects": "Object=Obj"},
    "api.apply.handle": {"formats.objects": "Object=Obj", "api.verbs.apply": "handle handle_scale"},
    "api.apply.last_applied": {"formats.objects": "Object=Obj"},
    "api.apply.managed": {"formats.objects": "Object=Obj"},
    "api.apply.values": {
        "api.apply.object_fields": "NotTyped element_of elements tree fresh applied named_as_members compare"
    },
    "api.authorizer": {
        "api.rbac.authorizer": "node_of authorize decide attributes refusal NodeAccess is_builtin is_bound admit"
    },
    "api.bodies": {
        "formats.objects": "Object=Obj",
        "api.schema.bodies": "JSON media_type parse decode type_name check_metadata",
    },
    "api.catalog": {"api.schema.catalog": "version_order Catalog"},
    "api.checkpoint_data": {
        "api.data.snapshot_pool": "make_pool is_in_use",
        "api.subresources.checkpoint_data": "handle check_octets",
    },
    "api.compression": {"api.listener.compression": "compressed"},
    "api.computed.identity": {
        "formats.objects": "Obj",
        "api.computed.references": "derived_uid owned_by reference in_order hostname",
    },
    "api.connection": {"api.listener.connection": "Connection set_keepalive"},
    "api.create": {"api.verbs.create": "handle"},
    "api.crud": {
        "formats.objects": "Object=Obj",
        "api.call": "Call is_dry_run dry_run_of answer warning_headers unstored",
        "api.verbs.writes": "write put remove create replace retry overtaken",
    },
    "api.custom.acceptance": {"formats.objects": "Object=Obj"},
    "api.custom.building": {"formats.objects": "Object=Obj"},
    "api.custom.columns": {"formats.objects": "Object=Obj"},
    "api.custom.definitions": {"formats.objects": "Object=Obj"},
    "api.custom.kinds": {"formats.objects": "Object=Obj", "api.custom.controller": "CustomKinds"},
    "api.custom.objects": {"formats.objects": "Object=Obj"},
    "api.custom.openapi": {"formats.objects": "Object=Obj"},
    "api.custom.pruning": {"formats.objects": "Object=Obj"},
    "api.custom.schema": {"formats.objects": "Object=Obj"},
    "api.custom.structural": {"formats.objects": "Object=Obj"},
    "api.custom.values": {
        "api.custom.validation": "Path Fault Check json_type same dotted unchanged",
        "formats.objects": "Object=Obj",
    },
    "api.custom.versions": {"formats.objects": "Object=Obj"},
    "api.delete": {"api.verbs.delete": "handle handle_collection remove"},
    "api.delete_options": {"api.verbs.delete_options": "BACKGROUND FOREGROUND ORPHAN Options read"},
    "api.discovery": {"formats.objects": "Object=Obj", "api.discovery.discovery": "handle version_info"},
    "api.documents": {"api.discovery.documents": "Document document"},
    "api.get": {"api.verbs.get": "stored handle"},
    "api.identity.account_secrets": {"formats.objects": "Object=Obj"},
    "api.identity.issuer": {"api.subresources.issuer": "handle"},
    "api.identity.jwt": {"formats.objects": "Object=Obj"},
    "api.identity.token_requests": {"formats.objects": "Object=Obj", "api.subresources.tokens": "handle"},
    "api.identity.user_requests": {
        "api.subresources.users": "API_VERSION RESOURCE UserSpec handle parse_user check_name"
    },
    "api.ingress_classes": {"formats.objects": "Object=Obj", "api.kinds.network": "choose=_choose_class"},
    "api.join": {
        "api.subresources.users": "API_VERSION",
        "api.subresources.join": "JoinSpec handle parse_join check_versions is_node_name check_name_free",
    },
    "api.kubelets": {"api.nodes.kubelets": "KubeletStream KubeletConnector"},
    "api.list": {
        "api.verbs.lists": (
            "Page Position handle answer read check_version version_number check_options forbidden_option "
            "unsupported_match"
        )
    },
    "api.liveness": {"api.nodes.liveness": "NodeLiveness"},
    "api.metadata": {
        "formats.objects": "Object=Obj",
        "api.admission.metadata": (
            "now timestamp new_uid has_status has_generation place prepare_create check_preconditions "
            "prepare_update count_generation with_status_of keep_status mark_deleted is_finished"
        ),
    },
    "api.metrics": {"formats.objects": "Obj"},
    "api.modules": {
        "api.subresources.module_data": "CONTENT_TYPE handle",
        "api.data.module_store": "ModuleStore",
    },
    "api.namespaces": {"formats.objects": "Object=Obj", "api.kinds.namespaces": "check_open"},
    "api.new_objects": {"formats.objects": "Object=Obj"},
    "api.node_samples": {"api.nodes.samples": "Used Sample Sampler"},
    "api.openapi": {"formats.objects": "Object=Obj", "api.discovery.openapi": "handle"},
    "api.openapi_paths": {"formats.objects": "Object=Obj", "api.discovery.openapi_paths": "paths to_v2"},
    "api.openapi_schemas": {
        "formats.objects": "Object=Obj",
        "api.discovery.openapi_schemas": "PATCH reference list_name kind_reference components to_v2",
    },
    "api.patch": {
        "api.verbs.patch": "JSON_PATCH MERGE_PATCH STRATEGIC_PATCH APPLY_PATCHES handle read applied apply"
    },
    "api.patch_json": {"api.verbs.patch_json": "PatchError PatchFailed merge apply"},
    "api.patch_strategic": {"formats.objects": "Object=Obj", "api.verbs.patch_strategic": "apply"},
    "api.pki": {
        "api.identity.pki": (
            "CA_FILE SERVER_FILE PkiError RequestRefused Pair key_pem private_directory read_pair "
            "write_pair general_names Authority read_request checked_request make_request client_context"
        ),
        "formats.disk": "write_private=write_atomic sync_directory",
        "api.nodes.names": "node_server_name",
    },
    "api.plain": {"api.listener.plain": "SERVER Date Plain"},
    "api.pod_log": {"api.subresources.pod_log": "handle log_query choose_container check_started"},
    "api.pods": {"formats.objects": "Object=Obj", "api.subresources.binding": "bind bind_older replace"},
    "api.printers.base": {"formats.objects": "Object=Obj"},
    "api.protobuf": {"api.schema.protobuf": "MEDIA_TYPE Message UnknownKind decode fields_of"},
    "api.proxy": {
        "api.subresources.proxy": (
            "node_proxy pod_proxy undelivered pod_name existing_pod running_on end_to_end passed_on"
        )
    },
    "api.rbac.aggregation": {"formats.objects": "Object=Obj"},
    "api.rbac.escalation": {"formats.objects": "Object=Obj"},
    "api.rbac.index": {"formats.objects": "Object=Obj"},
    "api.rbac.policy": {"formats.objects": "Object=Obj"},
    "api.rbac.reviews": {"formats.objects": "Object=Obj", "api.subresources.reviews": "handle"},
    "api.rbac.rules": {"formats.objects": "Object=Obj"},
    "api.rules": {"formats.objects": "Object=Obj"},
    "api.scalars": {"api.schema.scalars": "WrongType json_kind DECODERS GO_TYPES ZEROS OPENAPI OPENAPI_REFS"},
    "api.scale": {
        "formats.objects": "Object=Obj",
        "api.subresources.scale": "KIND API_VERSION handle scale_of",
    },
    "api.schemas": {
        "api.schema.schemas": (
            "Type Field Shape FieldTypeError shapes shape_of field_at merge_key retain_keys dotted decode"
        )
    },
    "api.security": {
        "api.identity.credentials": (
            "TOKENS_FILE NODES_FILE CLIENT_FILE NodeCredentials NodeRecord IssuedNode TooManyNodes "
            "Security=Credentials"
        ),
        "api.identity.access": "ANONYMOUS",
    },
    "api.selectors": {"formats.objects": "Object=Obj"},
    "api.service_proxy": {
        "formats.objects": "Obj",
        "api.subresources.service_proxy": "handle",
        "api.nodes.turns": "Turns",
    },
    "api.services": {
        "formats.objects": "Object=Obj",
        "api.kinds.addresses": "prepare_create=complete prepare_update=keep allocate",
    },
    "api.snapshot_pool": {
        "api.data.snapshot_pool": "SnapshotTooLarge SnapshotFacts StoredSnapshot Incoming SnapshotPool"
    },
    "api.streams.channel": {"api.listener.channel": "Channel Serve Upgrade"},
    "api.streams.upgrade": {"api.listener.upgrade": "upgraded"},
    "api.topics": {"api.subresources.topics": "handle check_topic subscribed_nodes is_ready deliver"},
    "api.update": {"api.verbs.update": "handle"},
    "api.watch": {"api.verbs.watch": "Encode handle Frames"},
    "cli.journal": {"formats.objects": "Object=Obj"},
    "cli.main": {"cli.command": "app users_app", "cli.output": "print_json"},
    "controllers.checkpoint.blockers": {
        "formats.blockers": "NEVER ModuleFacts blockers_of pinned_digest running_digests entry_point_of"
    },
    "controllers.checkpoint.outcome": {"controllers.checkpoint.whereabouts": "restore_error"},
    "controllers.checkpoint.record": {"formats.checkpoints": "phase_of"},
    "controllers.objects": {
        "formats.objects": (
            "Obj spec_of status_of name_of uid_of annotation condition is_true is_deleting is_finished "
            "node_of containers"
        ),
        "formats.needs": "volume_claims",
        "formats.times": "now_rfc3339 seconds_since",
    },
    "controllers.queue": {"client.queue": "K WorkQueue"},
    "controllers.workloads.jobs.status": {"formats.times": "clock_is_set"},
    "controllers.workloads.shares": {"formats.shares": "resolve"},
    "controllers.workloads.written": {"client.status": "Written"},
    "kubelet.answers": {
        "http:HTTPStatus": (
            "STATUS_OK=OK STATUS_BAD_REQUEST=BAD_REQUEST STATUS_FORBIDDEN=FORBIDDEN "
            "STATUS_NOT_FOUND=NOT_FOUND STATUS_NOT_ALLOWED=METHOD_NOT_ALLOWED STATUS_CONFLICT=CONFLICT "
            "STATUS_TOO_LARGE=REQUEST_ENTITY_TOO_LARGE "
            "STATUS_HEADERS_TOO_LARGE=REQUEST_HEADER_FIELDS_TOO_LARGE "
            "STATUS_UNAVAILABLE=SERVICE_UNAVAILABLE STATUS_GATEWAY_TIMEOUT=GATEWAY_TIMEOUT"
        ),
        "kubelet.endpoints.answers": "Refusal json_answer text_answer not_found bad_request",
    },
    "kubelet.backoff": {"kubelet.pods.restarts": "Backoff=RestartDelay restarts"},
    "kubelet.buckets": {"kubelet.calls.buckets": "TokenBucket"},
    "kubelet.calls": {
        "http:HTTPStatus": (
            "STATUS_NOT_FOUND=NOT_FOUND STATUS_BAD_GATEWAY=BAD_GATEWAY "
            "STATUS_UNAVAILABLE=SERVICE_UNAVAILABLE STATUS_GATEWAY_TIMEOUT=GATEWAY_TIMEOUT"
        ),
        "kubelet.calls.calls": "RunSettings Exit NotDelivered Exits",
    },
    "kubelet.checkpoint_endpoint": {"kubelet.endpoints.checkpoint": "CheckpointEndpoint"},
    "kubelet.clocks": {"kubelet.node.clocks": "boot_seconds WallClock"},
    "kubelet.config": {
        "kubelet.inputs.config": "ConfigSource Keys environment expand ConfigError",
        "http:HTTPStatus": "NOT_FOUND",
    },
    "kubelet.container": {"kubelet.pods.run": "Run", "kubelet.pods.container": "Container"},
    "kubelet.downward": {"kubelet.inputs.downward": "ConfigError NodeFacts field_value resource_value"},
    "kubelet.fence": {"kubelet.node.fence": "Fence"},
    "kubelet.freezer": {"kubelet.pods.freezer": "MOVE NotMovable FreezeTimeout FrozenState Freezer"},
    "kubelet.handover": {
        "http:HTTPStatus": "NOT_FOUND TIMEOUT=GATEWAY_TIMEOUT",
        "kubelet.held.handover": "hand_over",
    },
    "kubelet.health": {"kubelet.pods.health": "Health"},
    "kubelet.hooks": {"kubelet.pods.hooks": "HookFailed run_hook"},
    "kubelet.images": {"http:HTTPStatus": "NOT_FOUND", "kubelet.inputs.images": "ImageError Images"},
    "kubelet.last_words": {"kubelet.pods.last_words": "with_last_words"},
    "kubelet.lease": {"http:HTTPStatus": "NOT_FOUND", "kubelet.node.lease": "LeaseThread"},
    "kubelet.local_calls": {"kubelet.endpoints.local_calls": "LocalCalls"},
    "kubelet.log_endpoint": {"kubelet.endpoints.log": "answer_logs"},
    "kubelet.logs": {"kubelet.calls.logs": "LINE_OVERHEAD Line LogQuery ContainerLog"},
    "kubelet.node_info": {"kubelet.node.info": "node_info"},
    "kubelet.node_services": {"kubelet.state.node_services": "NodeServices"},
    "kubelet.node_status": {
        "http:HTTPStatus": "NOT_FOUND CONFLICT",
        "kubelet.node.status": "NodeOptions NodeStatus",
    },
    "kubelet.own_thread": {"kubelet.calls.threads": "R"},
    "kubelet.pod_context": {"kubelet.state.context": "PodState PodContext"},
    "kubelet.pod_status": {
        "kubelet.state.pod_status": "POLICY_DEFAULT ContainerRecord PodRecord phase qos_class build gates_of"
    },
    "kubelet.pod_thread": {"kubelet.calls.pod_thread": "FENCE NotRunning PodThread"},
    "kubelet.pod_worker": {"http:HTTPStatus": "NOT_FOUND CONFLICT", "kubelet.pods.worker": "PodWorker"},
    "kubelet.probes": {"kubelet.pods.probes": "Outcome Hooks Prober port_of http_call"},
    "kubelet.projections": {
        "formats.luggage": "Files",
        "kubelet.inputs.projections": "KINDS Projected inside Projections write",
    },
    "kubelet.proxy_endpoint": {"kubelet.endpoints.proxy": "answer_proxy hold read_body acceptable"},
    "kubelet.publisher": {"kubelet.state.publisher": "post_event PodPublisher"},
    "kubelet.queues": {"kubelet.calls.queues": "Waiting EventQueue Ticks Backlog"},
    "kubelet.refresher": {"kubelet.pods.refresher": "Refresher"},
    "kubelet.registry": {"kubelet.pods.registry": "Registry"},
    "kubelet.restore": {
        "http:HTTPStatus": "NOT_FOUND",
        "kubelet.pods.restore": "RestoreFailed SnapshotFetch fetching restores_container",
    },
    "kubelet.server": {
        "kubelet.endpoints.server": "TakeRoutes Answer Credentials server_ssl_context KubeletServer"
    },
    "kubelet.starter": {"kubelet.pods.starter": "Prepared Starter"},
    "kubelet.stats": {"formats.objects": "Obj", "kubelet.endpoints.stats": "stats"},
    "kubelet.status_writer": {"http:HTTPStatus": "CONFLICT", "kubelet.state.status_writer": "StatusWriter"},
    "kubelet.values": {
        "formats.objects": "Obj metadata=metadata_of annotation spec=spec_of status=status_of uid_of key_of",
        "formats.duration": "duration_ms",
        "formats.quantity": "whole_quantity",
        "formats.times": "now_rfc3339 rfc3339 rfc3339_micro rfc3339_nano unix_ns seconds_since",
    },
    "kubelet.volumes": {"kubelet.inputs.volumes": "MountFailed Volumes"},
    "proxy.table": {"formats.objects": "Json=Obj"},
    "sim.main": {"sim.command": "app"},
    "sim.process": {"sim.process": "run=run_process"},
    "store.persist_policy": {"formats.objects": "Object=Obj"},
    "wasm.abi.state": {"wasm.abi.legacy.common": "CallState"},
    "wasm.abi.table": {
        "wasm.abi.callbacks": "HostFunction callback",
        "wasm.abi.legacy.pod": "host_functions",
    },
    "wasm.memory": {"wasm.abi.legacy.common": "EFAULT"},
}
