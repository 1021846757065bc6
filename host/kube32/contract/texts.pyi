# Rendered from messages.yaml by `make format`: do not edit. texts.py is what runs.
"""The texts that both implementations print. Each is a function: it fills in the fields, and its docstring has the words."""

from typing import Literal, TypeAlias

EventName: TypeAlias = Literal[
    "Checkpointed",
    "CheckpointFailed",
    "CheckpointDropped",
    "CheckpointDeleted",
    "Moving",
    "WaitsForNode",
    "MovesFromSource",
    "WaitsWithSource",
    "Moved",
    "MoveFailed",
    "Restored",
    "RestoredFromDisk",
    "ReturnBlocked",
    "RestartingAtHome",
    "StaleState",
    "WaitsForState",
    "CallEnded",
    "FilesLeftBehind",
    "ConfigLeftBehind",
    "EvictionBlocked",
    "StateLost",
    "StateLostForGood",
    "DeletedWithNode",
    "PinDrivenAtBoot",
    "EventDropped",
    "EvictedAfresh",
    "Scheduled",
    "FailedScheduling",
    "Pulling",
    "Pulled",
    "Failed",
    "InspectFailed",
    "Created",
    "Started",
    "BackOff",
    "BackOffPull",
    "Killing",
    "KillingChanged",
    "RestoreError",
    "Unhealthy",
    "FailedMount",
    "DeadlineExceededPod",
    "HandlerFailed",
    "VolumeNearlyFull",
    "FailedPostStartHook",
    "FailedPreStopHook",
    "KillingUnhealthy",
    "NodeReady",
    "NodeNotReady",
    "RegisteredNode",
    "Starting",
    "PlaintextEgress",
    "FirmwareUpdating",
    "FirmwareUpdated",
    "FirmwareCrashed",
    "FirmwareRolledBack",
    "ScalingReplicaSet",
    "FailedCreate",
    "SuccessfulCreate",
    "DeviceUnhealthy",
    "OutputMayBeOn",
    "RulesRestarted",
    "DeviceHealthy",
    "SuccessfulDelete",
    "FailedDelete",
    "SucceededDaemonPod",
    "FailedDaemonPod",
    "JobCompleted",
    "JobSuspended",
    "JobResumed",
    "BackoffLimitExceeded",
    "DeadlineExceeded",
    "PodFailurePolicy",
    "FailedIndexes",
    "MaxFailedIndexesExceeded",
    "OwnerRefInvalidNamespace",
    "PodNodeNotReady",
    "DeletingPod",
    "CancelDeletion",
    "WaitForFirstConsumer",
    "NoVolume",
    "ProvisioningFailed",
    "NodePortTaken",
    "NodePortOpen",
    "NoListener",
    "UnknownClass",
    "NotServed",
    "ClaimInUse",
    "ClaimDataHeld",
    "ExternalProvisioning",
    "ProvisioningSucceeded",
]

def areas() -> dict[str, dict[str, str]]:
    """The sections that have a file of their own in messages/, and with it a C++ header of their own."""

def sections() -> dict[str, dict[str, str]]:
    """Section -> name -> text with {fields}: the areas, and the sections of messages.yaml that hold only texts."""

class Admission:
    def unrecognized(self, *, kind: object, why: object, summary: object) -> str:
        """the object provided is unrecognized (must be of type {kind}): couldn't get version/kind; json parse error: {why} ({summary})"""
    def json_end(self) -> str:
        """unexpected end of JSON input"""
    def no_yaml(self) -> str:
        """this control plane does not parse YAML; send application/json"""
    def not_an_object(self, *, found: object) -> str:
        """json: cannot unmarshal {found} into an object"""
    def not_a_string(self, *, found: object, field: object) -> str:
        """json: cannot unmarshal {found} into field .{field} of type string"""
    def wrong_type(self, *, found: object, shape: object, path: object, wanted: object) -> str:
        """json: cannot unmarshal {found} into Go struct field {shape}.{path} of type {wanted}"""
    def wrong_version(self, *, found: object, wanted: object) -> str:
        """the API version in the data ({found}) does not match the expected API version ({wanted})"""
    def cannot_handle(self, *, found: object, version: object, kind: object, why: object) -> str:
        """{found} in version \"{version}\" cannot be handled as a {kind}: {why}"""
    def no_conversion(self, *, found: object, kind: object) -> str:
        """converting (v1.{found}) to (core.{kind}): unknown conversion"""
    def not_registered(self, *, found: object, version: object) -> str:
        """no kind \"{found}\" is registered for version \"{version}\""""
    def unknown_field(self, *, path: object) -> str:
        """unknown field \"{path}\""""
    def duplicate_field(self, *, path: object) -> str:
        """duplicate field \"{path}\""""
    def strict(self, *, found: object) -> str:
        """strict decoding error: {found}"""
    def omitted(self, *, count: object) -> str:
        """{count} more not shown"""
    def time(self, *, value: object, layout: object) -> str:
        """parsing time \"{value}\" as \"{layout}\": cannot parse \"{value}\""""
    def base64(self, *, at: object) -> str:
        """illegal base64 data at input byte {at}"""
    def quantity(self) -> str:
        """quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'"""
    def duration(self, *, value: object) -> str:
        """\"{value}\" is not a duration such as 500ms, 10s or 1m30s"""
    def protobuf_magic(self) -> str:
        """protobuf: the body does not start with the k8s magic number"""
    def protobuf_encoding(self) -> str:
        """protobuf: content encodings are not supported"""
    def protobuf_no_kind(self) -> str:
        """protobuf: the body does not name a kind"""
    def protobuf_kind(self, *, kind: object) -> str:
        """protobuf: kind {kind} is not supported; send JSON"""
    def protobuf_time(self) -> str:
        """protobuf: a timestamp is out of range"""
    def protobuf_wire(self, *, wire: object) -> str:
        """protobuf: unknown wire type {wire}"""
    def protobuf_end(self) -> str:
        """protobuf: unexpected end of the message"""
    def protobuf_long(self) -> str:
        """protobuf: varint is too long"""
    def protobuf_number(self) -> str:
        """protobuf: found a number instead of a message"""
    def protobuf_bytes(self) -> str:
        """protobuf: found bytes instead of a number"""
    def protobuf_utf8(self) -> str:
        """protobuf: a string is not valid UTF-8"""
    def required(self) -> str:
        """Required value"""
    def invalid(self, *, value: object, detail: object) -> str:
        """Invalid value: {value}: {detail}"""
    def unsupported(self, *, value: object, supported: object) -> str:
        """Unsupported value: {value}: supported values: {supported}"""
    def duplicate(self, *, value: object) -> str:
        """Duplicate value: {value}"""
    def forbidden(self, *, detail: object) -> str:
        """Forbidden: {detail}"""
    def not_found(self, *, value: object) -> str:
        """Not found: {value}"""
    def too_long(self, *, limit: object) -> str:
        """Too long: may not be more than {limit} bytes"""
    def other_namespace(self) -> str:
        """the namespace of the provided object does not match the namespace sent on the request"""
    def other_name(self, *, found: object, wanted: object) -> str:
        """the name of the object ({found}) does not match the name on the URL ({wanted})"""
    def version_on_create(self) -> str:
        """resourceVersion should not be set on objects to be created"""
    def version_form(self) -> str:
        """must be specified for an update as a number"""
    def precondition(self, *, what: object, wanted: object, found: object) -> str:
        """Precondition failed: {what} in precondition: {wanted}, {what} in object meta: {found}"""
    def new_finalizers(self, *, added: object) -> str:
        """no new finalizers can be added if the object is being deleted, found new finalizers []string{{{added}}}"""
    def namespace_closed(self, *, name: object) -> str:
        """unable to create new content in namespace {name} because it is being terminated"""
    def namespace_terminating(self, *, name: object) -> str:
        """namespace {name} is being terminated"""
    def namespace_protected(self) -> str:
        """this namespace may not be deleted"""
    def node_port_limit(self, *, limit: object) -> str:
        """this control plane is limited to {limit} NodePorts (cluster_node_ports); delete one, or use an Ingress"""
    def row_succeeded(self) -> str:
        """The pod has completed successfully."""
    def row_failed(self) -> str:
        """The pod failed."""
    def openapi_v2(self) -> str:
        """this control plane serves /openapi/v2 only as protobuf; use /openapi/v3 for JSON"""
    def openapi_gzip(self) -> str:
        """this control plane serves OpenAPI only compressed; send Accept-Encoding: gzip (curl --compressed)"""

class Backup:
    def admin_only(self) -> str:
        """only an administrator may read a backup, which contains the CA key"""
    def incomplete(self, *, folder: object) -> str:
        """a restore into {folder} was interrupted: run it again"""
    def module_missing(self) -> str:
        """its data is missing from the control plane's storage: push the module again"""
    def no_data(self) -> str:
        """<no data>"""
    def register_failed(self, *, node: object, cause: object) -> str:
        """node {node} cannot register at the control plane: {cause}"""
    def lease_failed(self, *, node: object, cause: object) -> str:
        """node {node} cannot renew its Lease at the control plane: {cause}"""
    def lease_renewed(self, *, node: object) -> str:
        """node {node} has reached the control plane again"""
    def other_ca(self) -> str:
        """the server's CA does not match this node's cluster CA. If the control plane was replaced, restore its backup, or join the node again"""
    def revoked(self) -> str:
        """the control plane does not accept this node's credentials. If the node was removed, or joined after the backup that was restored, join it again"""

class Capacity:
    def exceeded(self, *, limit: object, what: object) -> str:
        """exceeded the control plane's capacity: it holds at most {limit} {what}"""
    def memory(self) -> str:
        """the control plane is low on memory; try again in 1 s"""
    def memory_of_pods(self, *, held: object, pods: object) -> str:
        """the control plane is low on memory, because the pods of its own node hold {held} KiB; delete objects, or delete or move a pod (the largest: {pods})"""
    def snapshot_memory(self, *, size: object) -> str:
        """the control plane has no memory for a snapshot of {size} bytes, because the pods of its own node hold it; delete or move a pod"""
    def pod_collected(self, *, pod: object) -> str:
        """the finished pod {pod} was deleted, because the control plane is at its capacity"""

class Card:
    def mounted(self) -> str:
        """the microSD card is mounted"""
    def removed(self) -> str:
        """the microSD card was removed"""
    def unreadable(self) -> str:
        """the microSD card has no FAT file system; format it as FAT32 (exFAT is not supported)"""
    def unusable(self, *, code: object) -> str:
        """the microSD card cannot be initialized ({code}); reinsert it, or try another card"""
    def full(self) -> str:
        """the microSD card is full"""
    def fat_name(self, *, path: object) -> str:
        """a microSD card cannot have the name \"{path}\""""
    def failed(self, *, code: object) -> str:
        """the microSD card returned error {code}"""
    def flash_full(self) -> str:
        """the flash storage is full"""
    def flash_failed(self, *, code: object) -> str:
        """the flash storage returned error {code}"""
    def flash_foreign(self, *, node: object) -> str:
        """the storage partition holds data of other firmware; to erase it: kubectl delete --raw '/api/v1/nodes/{node}/proxy/storage?erase=true'"""
    def flash_in_use(self) -> str:
        """only a flash partition with data of other firmware can be erased; delete PVCs or files instead"""
    def flash_slowed(self) -> str:
        """file writes are being delayed to limit flash wear; write less often"""
    def journal_path(self, *, path: object) -> str:
        """\"{path}\" belongs to the control plane's journal"""
    def journal_moved(self) -> str:
        """the cluster's objects have moved to the microSD card, which must stay inserted from now on"""
    def journal_stays(self, *, cause: object) -> str:
        """the journal remains in flash: {cause}"""
    def journal_psram(self) -> str:
        """a journal on microSD needs 8 MB of PSRAM"""
    def journal_foreign(self, *, path: object) -> str:
        """{path} belongs to another cluster; use another card"""
    def journal_missing(self) -> str:
        """the cluster's objects are on a microSD card; insert it and restart"""

class Causes:
    def plaintext_refused(self) -> str:
        """PlaintextRefused"""
    def capacity_exceeded(self) -> str:
        """CapacityExceeded"""
    def node_cordoned(self) -> str:
        """NodeCordoned"""
    def memory_limit(self) -> str:
        """MemoryLimitExceeded"""
    def node_limit(self) -> str:
        """NodeLimitExceeded"""
    def restore_trapped(self) -> str:
        """RestoreTrapped"""
    def invalid_snapshot(self) -> str:
        """InvalidSnapshot"""
    def input_missing(self) -> str:
        """InputMissing"""
    def not_running(self) -> str:
        """NotRunning"""
    def outbound_call(self) -> str:
        """OutboundCall"""
    def no_listener(self) -> str:
        """NoListener"""
    def state_too_large(self) -> str:
        """StateTooLarge"""
    def out_of_memory(self) -> str:
        """NodeOutOfMemory"""
    def not_stored(self) -> str:
        """NotStored"""

class Code:
    def function_memory(self, *, index: object, size: object) -> str:
        """no memory left for the translated code of function {index}, which has {size} bytes"""
    def not_stored(self, *, size: object, cause: object) -> str:
        """the translated code ({size} bytes) fits neither in memory nor in flash: {cause}"""
    def flash_full(self, *, free: object) -> str:
        """the largest free block of flash has {free} bytes; delete another pod"""
    def write_paused(self) -> str:
        """flash writes failed repeatedly; retrying after a back-off"""
    def differs(self) -> str:
        """read-back verification failed"""
    def digest(self) -> str:
        """digest: expected the module's SHA-256 as 64 hex digits"""
    def native_update_pending(self) -> str:
        """native code starts when the firmware update is confirmed"""
    def native_disabled(self) -> str:
        """native code is turned off by DISABLE:native-code"""
    def native_crashed(self) -> str:
        """this firmware crashed in native code; the console commands DISABLE: and REBOOT turn it on again"""
    def native_probe_failed(self) -> str:
        """native code gave a wrong result in its probe"""
    def native_module_limit(self) -> str:
        """its native code would exceed 512 KiB"""
    def native_function_limit(self, *, index: object) -> str:
        """function {index} exceeds a limit of the compiler"""
    def native_small_memory(self, *, size: object) -> str:
        """its native code needs a memory limit of at least {size} bytes"""
    def native_no_flash(self, *, size: object) -> str:
        """its native code needs {size} contiguous bytes of flash, and as much again must stay free; it is compiled when there is space"""
    def native_no_memory(self) -> str:
        """the node has too little free memory to compile it; it will try again"""
    def native_write_failed(self) -> str:
        """its native code could not be written to flash or mapped"""

class Devices:
    def placement(self) -> str:
        """exactly one of nodeName and nodeSelector is required"""
    def unknown_driver(self, *, drivers: object) -> str:
        """the built-in drivers are {drivers}; set spec.image for any other"""
    def not_used(self, *, driver: object) -> str:
        """the driver {driver} does not use it"""
    def address(self, *, least: object) -> str:
        """must be from \"{least}\" to \"0x77\""""
    def mux_address(self) -> str:
        """must differ from the multiplexer's address"""
    def setting(self) -> str:
        """must be a string, a number or a boolean"""
    def readings(self, *, readings: object) -> str:
        """the driver can calibrate {readings}"""
    def reading_name(self, *, limit: object) -> str:
        """must have 1 to {limit} letters, digits or underscores"""
    def unit(self, *, limit: object) -> str:
        """must have at most {limit} bytes, and no quote, backslash or control character"""
    def points(self) -> str:
        """must be two different numbers"""
    def driven_at_boot(self, *, pin: object) -> str:
        """the chip drives GPIO {pin} high at every boot, before the firmware starts; use another pin for a relay or other load"""
    def strapping(self, *, pin: object, effect: object) -> str:
        """GPIO {pin} is a strapping pin: {effect}; use another pin if the part can pull it to that level"""
    def cross_site(self) -> str:
        """this Service takes no commands from the pages of other sites; a project lists its program's exceptions under origins"""
    def cross_site_link(self) -> str:
        """<!doctype html><meta name=viewport content=\"width=device-width\"><p>Another site may have sent you to this address. <a href=\"\">Open it</a> only if you meant to."""
    def unnamed_host(self) -> str:
        """a browser cannot use this public host name; list it under hosts in devices.yaml, or name it in an Ingress rule"""
    def no_node(self, *, name: object) -> str:
        """there is no node \"{name}\": see kubectl get nodes"""
    def name_taken(self, *, kind: object, name: object) -> str:
        """the {kind} \"{name}\" exists and does not belong to this Device"""
    def replacing(self) -> str:
        """the driver pod is being replaced"""
    def starting(self) -> str:
        """the driver pod is starting"""
    def invalid_report(self) -> str:
        """the driver's response to GET / exceeds 4096 bytes, or is not a JSON object with a boolean \"ok\""""
    def no_driver(self, *, name: object) -> str:
        """device {name} has no driver pod"""
    def state_invalid(self) -> str:
        """the body is not a record of saved state"""
    def may_be_on(self, *, output: object, cause: object) -> str:
        """{output} may still be on: {cause}"""
    def any_output(self) -> str:
        """any output that it has"""
    def unreachable(self) -> str:
        """its node is not Ready"""
    def not_running(self) -> str:
        """its driver is not running"""
    def unresponsive(self) -> str:
        """its driver does not respond"""
    def undeclared(self) -> str:
        """the driver does not declare it as a switch"""
    def not_stopped(self) -> str:
        """only a cover with stop and a class that is not a door's is stopped"""
    def up_help(self) -> str:
        """Whether the driver of the Device has a reading."""
    def rules_up_help(self) -> str:
        """Whether the pod of the rules is Ready."""
    def rules_fired_help(self) -> str:
        """How often the rule has fired since its pod started or the rules changed. Rules are numbered from 1."""
    def reading_help(self) -> str:
        """The latest reading of the Device. True is 1, and false is 0."""

class Egress:
    def not_own_pod(self) -> str:
        """the pod is not on this node, or lacks the capability SERVICE_CALL"""
    def malformed(self) -> str:
        """an egress request needs pod=NAMESPACE/NAME, and either a service, address or callee with a port, or timeout, limit and an HTTP request with an absolute URL"""
    def denied(self, *, pod: object, target: object, reason: object) -> str:
        """[NETPOL] {pod} -> {target} denied: {reason}"""
    def no_rule(self) -> str:
        """no egress rule matches"""
    def guarded(self, *, setting: object) -> str:
        """the address is loopback, link-local, reserved or a node's; allow it with {setting}"""
    def failed(self, *, host: object, error: object, cause: object) -> str:
        """[kube32] the call to {host} failed with error {error}: {cause}"""
    def policy(self) -> str:
        """a NetworkPolicy denies it"""
    def unresolved(self) -> str:
        """the name does not resolve"""
    def untrusted(self) -> str:
        """the certificate has expired, is for another name, or has no trusted root"""
    def no_tls(self) -> str:
        """the TLS handshake failed; check that this port uses TLS. A board needs TLS 1.2, an RSA, P-256 or P-384 key, and no unknown critical extension"""
    def refused(self) -> str:
        """the connection was refused"""
    def unreachable(self) -> str:
        """the host or the control plane is unreachable"""
    def timeout(self) -> str:
        """no response came in time"""
    def inside(self) -> str:
        """another host has redirected the call into the cluster"""
    def other_cause(self) -> str:
        """see the errors of k32_http_call"""
    def no_ingress(self, *, pod: object, source: object) -> str:
        """a NetworkPolicy selects pod {pod}, and no ingress rule matches {source}"""
    def peer_denied(self, *, port: object) -> str:
        """[kube32] a NetworkPolicy denied a peer of port {port}"""
    def peer_missing(self) -> str:
        """must specify a peer"""
    def peer_both(self) -> str:
        """may not specify both ipBlock and another peer"""
    def cidr(self) -> str:
        """must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"""
    def cidr_subset(self) -> str:
        """must be a strict subset of `cidr`"""
    def end_alone(self) -> str:
        """may not be specified when `port` is not specified"""
    def end_named(self) -> str:
        """may not be specified when `port` is non-numeric"""
    def end_below(self) -> str:
        """must be greater than or equal to `port`"""

class Fit:
    def limit(self, *, found: object, what: object, limit: object) -> str:
        """the pod has {found} {what}, but the node allows {limit}"""
    def default_memory(self, *, found: object, limit: object) -> str:
        """the pod has {found} bytes of memory, but the node allows {limit} without limits.memory"""
    def free_memory(self, *, needed: object, free: object) -> str:
        """the pod needs {needed} bytes of memory, but the node has {free} free"""
    def fragmented(self, *, needed: object, free: object) -> str:
        """the pod needs {needed} contiguous bytes of memory, but the node's largest free block has {free}"""
    def assets(self, *, name: object) -> str:
        """the node lacks the assets of image {name} (upload them with kube32-cli push --node)"""
    def module_bytes(self) -> str:
        """bytes of module code"""
    def files_bytes(self) -> str:
        """bytes of emptyDir files and paths"""
    def volume_bytes(self) -> str:
        """bytes in one emptyDir"""
    def volume_files(self) -> str:
        """files in one emptyDir"""
    def config_bytes(self) -> str:
        """bytes of ConfigMap and Secret data"""
    def channels(self) -> str:
        """open channels"""
    def table_elements(self) -> str:
        """entries in one table"""
    def event_bytes(self) -> str:
        """bytes in a pending event"""
    def flash(self, *, needed: object, node: object, free: object) -> str:
        """saving the pods needs {needed} bytes, but node {node} has {free} bytes of flash free; drain it first"""
    def flash_restart(self, *, options: object) -> str:
        """, or let the update restart pods without their state: {options}"""
    def restart_unknown(self, *, pod: object, node: object) -> str:
        """cannot restart pod {pod} with the update, because it is not on node {node}"""
    def restarted(self) -> str:
        """the update named it with --restart"""
    def update_memory(self, *, node: object) -> str:
        """node {node} has too little free memory for an update; delete a pod or drain the node, then retry"""

class Hardware:
    def no_device(self, *, device: object) -> str:
        """the node has no {device}"""
    def no_family(self, *, resource: object) -> str:
        """the node lacks {resource}"""
    def no_pin(self, *, pin: object) -> str:
        """GPIO {pin} is not available on this board"""
    def reserved(self, *, pin: object, use: object) -> str:
        """GPIO {pin} is reserved for the {use}"""
    def input_only(self, *, pin: object) -> str:
        """GPIO {pin} is input only: request esp32.io/gpio-input-{pin}"""
    def twice(self, *, pin: object) -> str:
        """GPIO {pin} is requested for two purposes"""
    def in_use(self, *, kind: object, number: object, pod: object) -> str:
        """{kind} {number} is in use by pod {pod}"""
    def too_few(self, *, kind: object) -> str:
        """not enough free {kind}s"""
    def needs_pins(self, *, annotation: object) -> str:
        """{annotation} must name the pins, because the board has no default"""
    def bad_resource(self, *, resource: object) -> str:
        """{resource} is not a pin, channel or bus of the chip"""
    def bad_field(self, *, annotation: object, field: object) -> str:
        """annotation {annotation}: invalid field \"{field}\" (unknown key, not a number, or addr equals mux)"""
    def bad_range(self, *, annotation: object, field: object, least: object, most: object) -> str:
        """annotation {annotation}: {field} must be {least} to {most}"""
    def missing_field(self, *, annotation: object, field: object) -> str:
        """annotation {annotation}: {field} is missing"""
    def bus_twice(self, *, bus: object) -> str:
        """I2C bus {bus} is requested both whole and by address"""
    def bus_pins(self, *, pod: object, bus: object, pins: object) -> str:
        """pod {pod} uses I2C bus {bus} with {pins}: name the same pins, or another bus"""
    def no_bus_pins(self, *, bus: object) -> str:
        """the node has no default pins for I2C bus {bus}: name sda and scl"""
    def driver_failed(self, *, driver: object, error: object) -> str:
        """the {driver} driver did not start (error {error})"""
    def uart_overflow(self, *, port: object, bytes: object) -> str:
        """[kube32] UART {port} overflowed its receive buffer of {bytes} bytes: read more often, or raise buffer in the annotation kube32.io/uart-{port}"""
    def edge_overflow(self, *, edges: object) -> str:
        """[kube32] edges were lost because the queue of {edges} was full: read them sooner, or filter the signal"""
    def not_saved(self) -> str:
        """pods that hold hardware restart without state"""
    def rolling_update(self) -> str:
        """the new pod of a rolling update waits until the old one releases its pins: set spec.strategy.type to Recreate"""
    def no_hardware(self, *, node: object) -> str:
        """node {node} has no hardware; start a simulated node with --hardware BOARD"""
    def not_simulated(self) -> str:
        """this is a physical board: it only reports its state and accepts keystrokes"""
    def no_input(self, *, input: object) -> str:
        """the board has no {input}"""
    def bad_input(self, *, input: object, rule: object) -> str:
        """{input} must be {rule}"""
    def bad_key(self, *, code: object) -> str:
        """the keyboard has no key for character code {code}"""
    def no_listener(self) -> str:
        """no pod holds the keyboard"""
    def queue_full(self) -> str:
        """the key queue is full: the pod is not reading keys"""
    def no_value(self, *, name: object) -> str:
        """the part has no value named {name}"""
    def tag_rule(self) -> str:
        """a UID of 8, 14 or 20 hex digits, or none"""
    def train_rule(self, *, count: object, period: object) -> str:
        """low or high, a count of up to {count}, and a width and a longer period of up to {period} microseconds"""
    def signal_rule(self, *, count: object) -> str:
        """low or high, a repeat count, a trigger pin or -, and durations in microseconds, in pairs if they repeat, for up to {count} pulses"""
    def encoder_rule(self, *, count: object) -> str:
        """another pin, up to {count} cycles in either direction, and a period of at least 4 microseconds"""
    def bad_part(self, *, field: object) -> str:
        """invalid part: {field}"""
    def address_taken(self, *, part: object) -> str:
        """part {part} already has this address"""
    def pin_taken(self, *, part: object) -> str:
        """part {part} is already on this pin"""
    def many_parts(self, *, limit: object) -> str:
        """a board may have at most {limit} parts"""
    def bad_parts(self, *, part: object, parts: object) -> str:
        """\"{part}\" is not PART[:ADDRESS][@CHANNEL] or PART:PIN; the parts are {parts}"""
    def unknown_board(self, *, boards: object) -> str:
        """the supported board types are {boards}"""
    def awaits_runner(self) -> str:
        """the board runs pods only for kube32-cli test --port; K32_CMD:TEST: and a reboot end that"""
    def no_test(self) -> str:
        """the board has not booted for a test"""
    def not_allowed(self, *, pins: object) -> str:
        """the test may not drive GPIO {pins}: see --drive"""
    def not_following(self, *, pin: object) -> str:
        """GPIO {pin} did not follow the chip's pull resistor: it is an output, or is wired to something"""
    def floating(self, *, pin: object) -> str:
        """GPIO {pin} was read while floating"""
    def contention(self, *, pin: object) -> str:
        """GPIO {pin} is an output but is also driven externally"""
    def ready(self) -> str:
        """Ready"""
    def not_ready(self, *, cause: object) -> str:
        """NotReady: {cause}"""
    def unreachable(self) -> str:
        """the control plane is not responding. Check that it is running and on this network."""
    def free_memory(self, *, kilobytes: object) -> str:
        """{kilobytes} KiB free"""
    def battery(self, *, percent: object) -> str:
        """battery {percent}%"""
    def no_pods(self) -> str:
        """no pods"""
    def no_board(self, *, boards: object) -> str:
        """this board's type is not set, so no pin is driven. Send K32_CMD:BOARD:<type> and K32_CMD:REBOOT on its serial console; supported board types: {boards}"""
    def self_test_busy(self, *, pod: object) -> str:
        """pod {pod} holds a built-in device; delete the pod first"""
    def self_test_led(self) -> str:
        """the LED cycles through red, green and blue for 30 s. Press the board's button, then repeat this command for the results."""
    def self_test_screen(self) -> str:
        """a white frame on all four edges, four bars in their named colors, a beep, and the LED in red, green, blue for 30 s. Press some keys and G0, then repeat this command for the results."""
    def bad_scan_setting(self, *, label: object) -> str:
        """I2C discovery is off: the label {label} must be true, false, or a multiplexer's address from 0x70 to 0x77"""

class Identity:
    def request_malformed(self) -> str:
        """not a PEM certificate request"""
    def request_signature(self) -> str:
        """its signature does not match its key, or uses an unsupported hash"""
    def request_key(self) -> str:
        """its key is not ECDSA P-256"""
    def request_subject(self, *, subject: object) -> str:
        """its subject must be {subject} and nothing else"""
    def request_client_names(self) -> str:
        """a client certificate must not have subject alternative names"""
    def request_foreign_name(self, *, name: object) -> str:
        """subject alternative name {name} is not one of the node's addresses"""
    def invite_who(self) -> str:
        """only users may request a join token"""
    def other_name(self, *, own: object, node: object) -> str:
        """node \"{own}\" is not allowed to join as node \"{node}\""""
    def node_unknown(self, *, name: object) -> str:
        """node {name} has no credential"""
    def node_is_local(self, *, name: object) -> str:
        """node {name} runs in the control plane and cannot be removed"""
    def damaged(self, *, path: object) -> str:
        """{path} is damaged: restore a cluster backup, or erase the flash and let every node join again"""
    def no_clock(self) -> str:
        """the control plane cannot issue or verify join tokens while its clock is not set: give it a time server, or send K32_CMD:TIME:<Unix time> on its serial console"""
    def plain_off(self, *, node: object) -> str:
        """the plaintext listener is disabled: provision the control plane with --plain (k32node: --plain HOST:PORT), then add node {node}"""
    def user_connections(self, *, limit: object) -> str:
        """users have {limit} open connections to the API server, which is the limit"""
    def name_taken(self, *, name: object) -> str:
        """a worker has joined as node \"{name}\": give the control plane another name"""

class ImageData:
    def missing(self) -> str:
        """the board lacks its firmware's data file; install this firmware again with kube32-build update or flash"""
    def not_sent(self) -> str:
        """its data file was not sent; install it with kube32-build update of its own release"""
    def no_space(self, *, bytes: object, node: object) -> str:
        """the update needs {bytes} free bytes in the flash of node {node}; delete unused Modules or workloads"""
    def too_long(self) -> str:
        """the upload is longer than the firmware's data file"""
    def not_copied(self) -> str:
        """the node could not verify the copy of its firmware's data file, and keeps its current firmware"""

class Links:
    def roaming(self) -> str:
        """switching to a stronger access point"""
    def full_power(self) -> str:
        """there is no link at the reduced transmit power: saving the pods and restarting with full power"""
    def object_too_large(self, *, kib: object) -> str:
        """the Pod object ({kib} KiB) does not fit in the node's free memory; shorten its annotations or its environment"""
    def heap_restart(self) -> str:
        """the heap is too fragmented to finish starting: saving the pods and restarting"""
    def heap_too_small(self) -> str:
        """the heap is still too short after restarting: remove a pod or a Device from this node"""
    def usb_down(self) -> str:
        """the USB link is down; run kube32-build link start"""
    def usb_refused(self) -> str:
        """the computer refused the connection; kube32-build link status shows why"""
    def usb_setting(self) -> str:
        """expected usb, or usb:<kubelet port>:<API port>:<Ingress port> with three different ports"""
    def usb_plaintext(self) -> str:
        """a node on the USB link needs TLS; run kube32-build setup --usb"""

class Migration:
    def bind_deleting(self, *, pod: object) -> str:
        """pod {pod} is being deleted, cannot be assigned to a host"""
    def bind_assigned(self, *, pod: object, node: object) -> str:
        """pod {pod} is already assigned to node \"{node}\""""
    def replace_deleting(self, *, pod: object) -> str:
        """pod {pod} is being deleted and cannot be replaced"""
    def unknown_field(self, *, name: object) -> str:
        """strict decoding error: unknown field \"{name}\""""
    def preconditions(self) -> str:
        """preconditions must be an object"""
    def precondition(self, *, name: object) -> str:
        """preconditions.{name} is unknown or not a string"""
    def node_name(self) -> str:
        """nodeName must be a string"""
    def annotations(self) -> str:
        """annotations must be an object of strings and nulls"""
    def data_replaced(self) -> str:
        """the checkpoint was replaced during the upload"""
    def stream_short(self, *, found: object, expected: object) -> str:
        """the snapshot is truncated after {found} of {expected} bytes"""
    def no_answer(self) -> str:
        """it did not respond"""
    def closed(self) -> str:
        """it closed the connection"""
    def unknown_age(self) -> str:
        """an unknown number of seconds"""
    def object_missing(self, *, kind: object, name: object) -> str:
        """{kind} {name} does not exist and the target would have to read it"""
    def key_missing(self, *, kind: object, name: object, key: object) -> str:
        """{kind} {name} has no key {key} and the target would have to read it"""
    def eviction_waits(self, *, pod: object, cause: object) -> str:
        """pod {pod} is not evicted, because its state would be lost: {cause}. Fix that, or delete the pod"""
    def only_checkpoint(self, *, pod: object) -> str:
        """this is the only periodic checkpoint of pod {pod}, which restarts without state if its node fails before the next one"""
    def node_has_pods(self, *, node: object, seconds: object, pods: object) -> str:
        """these pods lose their state unless node {node} registers again within {seconds} s: {pods}"""
    def more_pods(self, *, count: object) -> str:
        """and {count} more"""

class Mistakes:
    def annotation_above(self, *, name: object) -> str:
        """{name} applies only to pods; move it to spec.template.metadata.annotations"""
    def never_saved(self) -> str:
        """a pod with kube32.io/migration: Never is never saved; remove that annotation or kube32.io/checkpoint-interval"""
    def unknown_setting(self, *, driver: object, key: object) -> str:
        """the driver {driver} has no setting {key}; correct or remove it"""
    def no_grant(self, *, name: object) -> str:
        """{name} needs a container with SOCKETS in securityContext.capabilities.add"""
    def no_request(self) -> str:
        """kube32.io/connect needs a container that requests the resource kube32.io/sockets"""
    def bad_entry(self, *, entry: object) -> str:
        """\"{entry}\" in kube32.io/connect is not a destination; write HOST:PORT or HOST:PORT/udp"""
    def bad_port(self) -> str:
        """kube32.io/http-socket must be a port from 1 to 65535"""
    def idle_request(self, *, name: object, resource: object) -> str:
        """container {name} needs the capability SOCKETS to use its {resource}"""
    def sctp(self, *, port: object) -> str:
        """host port {port} must use TCP or UDP"""
    def own_port(self, *, port: object) -> str:
        """host port {port} is reserved for Kube32; choose another port"""
    def too_few(self, *, name: object) -> str:
        """container {name} cannot accept a peer: it needs one kube32.io/sockets for each host port, and one for each peer"""

class Mqtt:
    def admin_only(self) -> str:
        """only a cluster administrator may set the MQTT broker"""
    def bad_url(self) -> str:
        """url must be mqtt://HOST[:PORT] or mqtts://HOST[:PORT], without a user name or a path"""
    def bad_name(self, *, key: object, limit: object) -> str:
        """{key} must be 1 to {limit} letters, digits or hyphens"""
    def bad_prefix(self, *, limit: object) -> str:
        """discovery-prefix must be 1 to {limit} letters, digits, hyphens, underscores or slashes"""
    def no_ipv6(self) -> str:
        """a board cannot use IPv6; give the broker's name or IPv4 address"""
    def bad_keepalive(self, *, limit: object) -> str:
        """keepalive must be 1 to {limit} seconds"""
    def bad_credentials(self, *, limit: object) -> str:
        """username and password are limited to {limit} bytes each, and a password needs a username"""
    def ca_without_tls(self) -> str:
        """ca.crt needs a URL that starts with mqtts://"""
    def unknown_key(self, *, key: object) -> str:
        """the Secret has the unknown key {key}; use url, username, password, ca.crt, cluster, discovery-prefix or keepalive"""
    def unreachable(self, *, cause: object) -> str:
        """cannot reach the broker: {cause}"""
    def tls_failed(self) -> str:
        """the TLS handshake with the broker failed; check that this port uses TLS. A board needs TLS 1.2, an RSA, P-256 or P-384 key, and no unknown critical extension"""
    def not_authorized(self) -> str:
        """the broker refused the username or password"""
    def refused(self, *, code: object) -> str:
        """the broker refused the connection with return code {code}"""
    def no_answer(self) -> str:
        """the broker did not respond in time"""
    def lost(self) -> str:
        """the connection to the broker was lost"""
    def malformed(self) -> str:
        """the broker sent a packet that is not valid MQTT 3.1.1"""
    def no_memory(self) -> str:
        """the control plane is out of memory"""
    def too_large(self, *, size: object, topic: object, limit: object) -> str:
        """skipped a message of {size} bytes on {topic}; the limit is {limit} bytes"""
    def long_topic(self, *, topic: object, limit: object) -> str:
        """dropped a message on {topic}; a pod's topic is limited to {limit} bytes"""
    def filter_refused(self, *, filter: object) -> str:
        """the broker refused the subscription to {filter}"""
    def no_echo(self, *, topic: object) -> str:
        """the broker does not return messages on {topic}; check that its ACL lets this user read and write there"""
    def many_filters(self, *, limit: object) -> str:
        """pods subscribe to more than {limit} topics; extra topics are ignored"""
    def outbox_full(self, *, topic: object) -> str:
        """dropped a message on {topic}, because the broker is disconnected or too slow"""
    def lane_full(self, *, target: object) -> str:
        """dropped a message for {target}, because its queue is full"""
    def undelivered(self, *, target: object) -> str:
        """a message for {target} was not delivered: the pod refused it or did not respond"""
    def no_driver(self, *, device: object) -> str:
        """ignored a command for Device {device}, which does not exist or is not running"""
    def command_failed(self, *, device: object, cause: object) -> str:
        """Device {device} refused a command: {cause}"""
    def bad_report(self, *, device: object, limit: object) -> str:
        """a reading of Device {device} is not a JSON object of at most {limit} bytes"""
    def bad_description(self, *, device: object) -> str:
        """Home Assistant gets no entities for Device {device}: its driver's GET /describe returned no JSON object"""
    def skipped_entity(self, *, device: object, limit: object) -> str:
        """Home Assistant gets only some entities of Device {device}: the limit is {limit}, and names may have only letters, digits, _ and -"""
    def denied(self, *, topic: object, annotation: object) -> str:
        """MQTT topic \"{topic}\" is invalid, reserved, or not granted by the annotation {annotation} of the pod or its namespace"""
    def connected(self, *, url: object) -> str:
        """[MQTT] connected to {url}"""
    def failed(self, *, url: object, message: object) -> str:
        """[MQTT] {url}: {message}"""

class Oci:
    def awaiting_pull(self, *, image: object) -> str:
        """waiting for the control plane to pull {image}; if the control plane is a board, use kube32-cli push or kube32-cli bridge"""

class Protections:
    def tls(self) -> str:
        """Ingresses are served only over plain HTTP; remove this field, and end TLS in a reverse proxy"""
    def annotation(self) -> str:
        """Kube32 does not enforce this annotation; remove it, and restrict access in a reverse proxy or in the pod"""
    def source_ranges(self) -> str:
        """a NodePort accepts every address; remove this field, and restrict access with a firewall"""
    def probe(self) -> str:
        """WebAssembly pods have no commands or gRPC; use an httpGet or tcpSocket probe"""
    def host_ip(self) -> str:
        """a host port listens on the node's own address, and cannot be limited to hostIP; remove this field"""
    def mountable_secrets(self) -> str:
        """a pod can mount every Secret of its namespace; remove the annotation kubernetes.io/enforce-mountable-secrets from the ServiceAccount, and use separate namespaces"""
    def pod_security(self, *, capability: object) -> str:
        """the label pod-security.kubernetes.io/enforce of its namespace forbids the capability {capability}; remove the capability, or set the label to privileged"""
    def single_pod(self, *, pod: object) -> str:
        """a PVC that it mounts has the access mode ReadWriteOncePod, and pod {pod} already uses it"""
    def files_elsewhere(self, *, claim: object, node: object) -> str:
        """the files of PVC {claim} are on node {node}; name that node, or copy them with kube32-cli deploy --node"""
    def node_selector(self, *, node: object) -> str:
        """node {node} does not match its nodeSelector; remove nodeName or nodeSelector, or label the node"""

class Requests:
    def path_forbidden(self, *, user: object, verb: object, path: object) -> str:
        """forbidden: User \"{user}\" cannot {verb} path \"{path}\""""
    def cluster_scope(self) -> str:
        """at the cluster scope"""
    def namespace_scope(self, *, namespace: object) -> str:
        """in the namespace \"{namespace}\""""
    def resource_forbidden(self, *, user: object, verb: object, target: object, group: object, where: object) -> str:
        """User \"{user}\" cannot {verb} resource \"{target}\" in API group \"{group}\" {where}"""
    def node_unrelated(self, *, node: object) -> str:
        """no relationship found between node '{node}' and this object"""
    def node_proxy(self) -> str:
        """can only reach pods that a Service selects"""
    def node_pod_list(self) -> str:
        """can only list/watch pods with spec.nodeName field selector"""
    def node_list(self) -> str:
        """can only read individual objects"""
    def node_leases(self, *, namespace: object) -> str:
        """can only access leases in the \"{namespace}\" system namespace"""
    def node_deletes(self, *, node: object) -> str:
        """node \"{node}\" is not allowed to delete its Node"""
    def node_taints(self, *, node: object) -> str:
        """node \"{node}\" is not allowed to modify taints"""
    def node_labels(self, *, node: object, prefix: object) -> str:
        """node \"{node}\" is not allowed to modify {prefix} labels"""
    def node_creates_pod(self, *, node: object) -> str:
        """node \"{node}\" is not allowed to create pods"""
    def node_other_pod(self, *, node: object) -> str:
        """node \"{node}\" can only change pods with spec.nodeName set to itself"""
    def node_binds(self, *, node: object) -> str:
        """node \"{node}\" is not allowed to bind pods"""
    def node_changes_pod(self, *, node: object, name: object) -> str:
        """node \"{node}\" may only change the annotation {name}"""
    def node_changes_pin(self, *, node: object, name: object) -> str:
        """node \"{node}\" is not allowed to change the annotation {name} after it has been set"""
    def node_status_only(self, *, node: object) -> str:
        """node \"{node}\" is not allowed to modify labels or annotations through pod status"""
    def node_lifecycle(self, *, node: object) -> str:
        """node \"{node}\" is not allowed to modify finalizers or ownerReferences"""
    def node_other_object(self, *, node: object, kind: object, name: object) -> str:
        """node \"{node}\" is not allowed to modify {kind} \"{name}\""""
    def review_no_attributes(self) -> str:
        """exactly one of nonResourceAttributes or resourceAttributes must be specified"""
    def review_both_attributes(self) -> str:
        """cannot be specified in combination with resourceAttributes"""
    def review_no_namespace(self) -> str:
        """no namespace on request"""
    def review_node_rules(self) -> str:
        """node authorizer does not support user rule resolution"""
    def encoded_slash(self) -> str:
        """a path segment contains an encoded slash"""
    def bad_query(self, *, cause: object) -> str:
        """cannot parse the query: {cause}"""
    def relative_path(self) -> str:
        """the path must start with /"""
    def deployment_instead(self) -> str:
        """a Deployment, which serves the same purpose"""
    def from_deployments(self) -> str:
        """the Deployments they are derived from"""
    def from_services(self) -> str:
        """the Services they are derived from"""
    def selector_syntax(self, *, what: object) -> str:
        """unable to parse requirement: {what}"""
    def selector_value(self, *, token: object) -> str:
        """unable to parse requirement: values[0][{token}]: Invalid value: \"{token}\": a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character"""
    def selector_key(self, *, token: object) -> str:
        """unable to parse requirement: <nil>: Invalid value: \"{token}\": name part must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character"""
    def selector_integer(self, *, value: object) -> str:
        """unable to parse requirement: values[0]: Invalid value: \"{value}\": for 'Gt', 'Lt' operators, the value must be an integer"""
    def selector_term(self, *, term: object) -> str:
        """invalid selector: '{term}'; can't understand '{term}'"""
    def selector_escape(self) -> str:
        """invalid field selector: invalid escape sequence"""
    def selector_field(self, *, field: object) -> str:
        """field label not supported: {field}"""
    def head_too_long(self) -> str:
        """the URL or the headers are too long"""
    def bad_head(self, *, cause: object) -> str:
        """cannot parse the request: {cause}"""
    def forbidden(self, *, subject: object, why: object) -> str:
        """{subject} is forbidden: {why}"""
    def not_found(self, *, resource: object, name: object) -> str:
        """{resource} \"{name}\" not found"""
    def no_such_path(self) -> str:
        """the server could not find the requested resource"""
    def needs_simulator(self, *, advice: object) -> str:
        """the server could not find the requested resource: it needs the simulator as the control plane{advice}"""
    def no_custom_resources(self) -> str:
        """the server could not find the requested resource: a board has no CRDs, and `kubectl api-resources` lists its kinds"""
    def advice_on_metrics(self) -> str:
        """. For Prometheus, a board serves /metrics/devices"""
    def advice_on_credentials(self) -> str:
        """. For a client's credentials, use `kube32-cli user add`"""
    def method_not_allowed(self) -> str:
        """the server does not allow this method on the requested resource"""
    def not_acceptable(self) -> str:
        """only the following media types are accepted: application/json, application/json;stream=watch"""
    def already_exists(self, *, resource: object, name: object) -> str:
        """{resource} \"{name}\" already exists"""
    def modified(self) -> str:
        """the object has been modified; please apply your changes to the latest version and try again"""
    def conflict(self, *, resource: object, name: object, why: object) -> str:
        """Operation cannot be fulfilled on {resource} \"{name}\": {why}"""
    def body_too_large(self, *, limit: object) -> str:
        """Request entity too large: limit is {limit}"""
    def unknown_format(self) -> str:
        """the body of the request was in an unknown format - accepted media types include: application/json, application/yaml"""
    def internal(self, *, message: object) -> str:
        """Internal error occurred: {message}"""
    def include_object(self, *, value: object) -> str:
        """includeObject must be one of None, Metadata or Object, not \"{value}\""""
    def bad_grace(self, *, value: object) -> str:
        """invalid gracePeriodSeconds \"{value}\": must be a number of seconds"""
    def options_syntax(self, *, cause: object) -> str:
        """couldn't get version/kind; json parse error: {cause}"""
    def options_type(self, *, found: object) -> str:
        """json: cannot unmarshal {found} into DeleteOptions"""
    def options_kind(self, *, kind: object) -> str:
        """decoded object cannot be converted to DeleteOptions: it is a {kind}"""
    def two_policies(self, *, policy: object) -> str:
        """Invalid value: \"{policy}\": orphanDependents and deletionPropagation cannot be both set"""
    def unsupported_value(self, *, value: object, supported: object) -> str:
        """Unsupported value: \"{value}\": supported values: {supported}"""
    def version_with_continue(self) -> str:
        """specifying resource version is not allowed when using continue"""
    def match_with_continue(self) -> str:
        """resourceVersionMatch is forbidden when continue is provided"""
    def match_without_version(self) -> str:
        """resourceVersionMatch is forbidden unless resourceVersion is provided"""
    def exact_zero(self) -> str:
        """resourceVersionMatch \"Exact\" is forbidden for resourceVersion \"0\""""
    def initial_events_in_list(self) -> str:
        """sendInitialEvents is forbidden for list"""
    def bad_continue(self) -> str:
        """continue key is not valid: this server did not issue it"""
    def bad_version(self, *, value: object) -> str:
        """invalid resource version \"{value}\": must be a number"""
    def bad_limit(self, *, value: object) -> str:
        """invalid limit \"{value}\": must be a number of objects"""
    def unknown_patch_format(self) -> str:
        """the body of the request was in an unknown format - accepted media types include: """
    def patch_syntax(self, *, cause: object) -> str:
        """error decoding patch: {cause}"""
    def patch_type(self, *, found: object, wanted: object) -> str:
        """error decoding patch: json: cannot unmarshal {found} into {wanted}"""
    def patch_result(self) -> str:
        """the result of the patch is not an object"""
    def patch_kind(self) -> str:
        """a patch must not change kind or apiVersion"""
    def operation_type(self, *, index: object) -> str:
        """operation {index} of the JSON patch is not an object"""
    def operation_unknown(self, *, index: object, op: object) -> str:
        """operation {index} of the JSON patch: unknown op {op}"""
    def test_failed(self) -> str:
        """the value is different"""
    def operation(self, *, op: object, index: object) -> str:
        """{op} operation {index} of the JSON patch"""
    def operand_missing(self, *, step: object, name: object) -> str:
        """{step}: {name} is missing"""
    def patch_rejected(self, *, cause: object) -> str:
        """the server rejected our request due to an error in our request: {cause}"""
    def operation_failed(self, *, step: object, why: object) -> str:
        """{step} does not apply: {why}"""
    def pointer_syntax(self, *, step: object, name: object, pointer: object) -> str:
        """{step}: {name} \"{pointer}\" does not start with /"""
    def pointer_missing(self, *, token: object) -> str:
        """the path has no member or index \"{token}\""""
    def pointer_scalar(self, *, token: object) -> str:
        """\"{token}\" points into a value that is neither an object nor an array"""
    def pointer_index(self, *, token: object) -> str:
        """\"{token}\" is not an array index"""
    def pointer_range(self, *, token: object) -> str:
        """index {token} is past the end of the array"""
    def remove_root(self) -> str:
        """cannot remove the whole object"""
    def copies_too_large(self, *, step: object, limit: object) -> str:
        """{step}: the copied values exceed {limit} bytes"""
    def move_into_itself(self) -> str:
        """cannot move a value into itself"""
    def directive_type(self, *, where: object, directive: object, key: object) -> str:
        """{where}: {directive}{key} is not a list"""
    def merge_key_missing(self, *, where: object, key: object) -> str:
        """{where}: an item does not contain the declared merge key: {key}"""
    def merge_item_type(self, *, where: object, key: object) -> str:
        """{where}: the items of this list must be objects with the merge key {key}"""
    def not_retained(self, *, where: object, key: object, directive: object) -> str:
        """{where}: {key} is patched but not in {directive}"""
    def directive_unknown(self, *, where: object, key: object) -> str:
        """{where}: unknown directive {key}"""
    def match_in_watch(self) -> str:
        """resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided"""
    def initial_events_match(self) -> str:
        """sendInitialEvents requires setting resourceVersionMatch to NotOlderThan"""
    def initial_events_bookmarks(self) -> str:
        """sendInitialEvents requires allowWatchBookmarks"""
    def bad_timeout(self, *, value: object) -> str:
        """invalid timeoutSeconds \"{value}\": must be a number of seconds"""
    def object_too_large(self, *, plural: object, name: object, cause: object) -> str:
        """{plural} \"{name}\" is too large: {cause}"""
    def manager_too_long(self, *, limit: object) -> str:
        """Too long: may not be more than {limit} bytes"""
    def manager_unprintable(self, *, value: object) -> str:
        """Invalid value: {value}: should only contain printable characters"""
    def manager_required(self) -> str:
        """Required value: is required for apply patch"""
    def bad_force(self, *, value: object) -> str:
        """Invalid value: \"{value}\": must be true or false"""
    def apply_syntax(self, *, cause: object) -> str:
        """error decoding YAML: {cause}"""
    def apply_managed_fields(self) -> str:
        """metadata.managedFields must be nil"""
    def apply_untyped(self, *, where: object, errors: object) -> str:
        """failed to create typed patch object ({where}): {errors}"""
    def apply_conflicts(self, *, conflicts: object) -> str:
        """Apply failed with {conflicts}"""
    def apply_uid(self, *, uid: object) -> str:
        """uid mismatch: the provided object specified uid {uid}, and no existing object was found"""
    def apply_name(self, *, name: object) -> str:
        """the name of the object ({name} based on URL) was undeterminable: name must be provided"""
    def apply_item_type(self) -> str:
        """associative list with keys may not have non-map elements"""
    def apply_item_keys(self, *, names: object) -> str:
        """associative list with keys has an element that omits all key fields [{names}] (and doesn't have default value for any key field)"""
    def apply_unknown_field(self, *, path: object, key: object) -> str:
        """{path}.{key}: field not declared in schema"""

class Roles:
    def unknown(self) -> str:
        """the role must be worker or control-plane"""
    def no_psram(self) -> str:
        """a control plane needs PSRAM, and none was found"""
    def no_component(self) -> str:
        """this image has no control plane: flash one whose board file lists the component control-plane"""
    def on_trial(self) -> str:
        """the role cannot change until the firmware update is confirmed or rolled back"""
    def needs_restart(self) -> str:
        """the role has changed: restart the board to apply it"""
    def is_worker(self) -> str:
        """this board is a worker; kube32-build provision --control-plane makes it a control plane"""
    def starting(self) -> str:
        """starting the control plane"""
    def not_serving(self, *, state: object) -> str:
        """the control plane is not serving: {state}"""
    def unreadable(self, *, cause: object) -> str:
        """the control plane's storage is unreadable, so nothing is written to it: {cause}"""
    def damaged(self) -> str:
        """expected a setting that matches its CRC-32, so nothing was stored; send it again"""
    def bad_time(self) -> str:
        """expected the current Unix time in seconds"""
    def bad_port(self) -> str:
        """expected a port other than the API server's and the kubelet's, such as 6480"""
    def bad_budget(self, *, least: object, most: object) -> str:
        """expected a size from {least}Ki to {most}Ki"""
    def bad_technique(self, *, names: object) -> str:
        """expected one or more of {names}"""
    def budget_of_worker(self) -> str:
        """only a control plane has this setting: a worker gives its pods all the memory that it can"""
    def no_requests(self) -> str:
        """the API server received no authenticated request from the network"""
    def silent_gateway(self) -> str:
        """the default gateway is not responding: restarting the network driver"""

class Signing:
    def missing(self, *, key: object) -> str:
        """the image is unsigned or truncated, and this node accepts only firmware signed with key {key}: use kube32-build with --signing-key"""
    def other_key(self, *, found: object, key: object) -> str:
        """the image is signed with key {found}, and this node accepts only firmware signed with key {key}: use kube32-build update --signing-key"""
    def invalid(self) -> str:
        """the image does not match its signature: it was modified or damaged after signing"""

class Sockets:
    def failed(self, *, target: object, error: object, cause: object) -> str:
        """[kube32] the connection to {target} failed with error {error}: {cause}"""
    def not_granted(self) -> str:
        """it is not in the annotation kube32.io/connect; add it to connect: in devices.yaml"""
    def reserved(self) -> str:
        """sockets cannot reach the ports of Kube32, cluster IPs, broadcasts or multicast"""
    def none_left(self, *, count: object) -> str:
        """[kube32] all {count} sockets of the container are in use; raise sockets: in devices.yaml, or the resource kube32.io/sockets"""
    def no_session(self) -> str:
        """[kube32] the container has no free TLS session; it needs the resource kube32.io/tls-sessions"""
    def undeclared(self, *, port: object) -> str:
        """[kube32] the pod has not declared port {port}; add it to listen: in devices.yaml, or give it a hostPort"""
    def port_in_use(self, *, port: object) -> str:
        """host port {port} is in use on this node"""
    def exhausted(self, *, count: object, resource: object, free: object) -> str:
        """the container requests {count} of {resource}, but the node has {free} left"""
    def not_accepted(self) -> str:
        """the pod did not accept the connection in time"""
    def no_response(self) -> str:
        """the pod's socket sent no response in time"""
    def bad_response(self) -> str:
        """the pod's socket sent no valid HTTP response"""
    def not_own_pod(self) -> str:
        """the pod is not on this node, or lacks the capability SOCKETS"""

class Streams:
    def form(self, *, limit: object, topic_limit: object) -> str:
        """must be PATH=TOPIC,TOPIC;PATH=... in at most {limit} bytes: a path starts with \"/\" and has no query, and a topic has 1 to {topic_limit} bytes and is no MQTT topic"""
    def no_viewers(self) -> str:
        """a board without PSRAM serves no event streams; open this path on another node"""
    def no_memory(self) -> str:
        """the node lacks the memory for another viewer"""
    def denied(self) -> str:
        """a NetworkPolicy restricts this namespace, and the request did not get through to a pod of the Service"""

class Tls:
    def refused(self, *, cause: object) -> str:
        """the certificate is not trusted: {cause}"""
    def unknown_root(self, *, remedy: object) -> str:
        """no known root has signed it; {remedy}"""
    def skipped_roots(self, *, cause: object) -> str:
        """{cause}. Some given roots were skipped: a board needs RSA, P-256 or P-384 keys, and no unknown critical extension"""
    def no_usable_root(self) -> str:
        """no given root is usable; give certificates in PEM. A board needs RSA, P-256 or P-384 keys, and no unknown critical extension"""
    def expired(self) -> str:
        """it or an issuer has expired; renew it, or correct the node's clock"""
    def premature(self) -> str:
        """it or an issuer is not valid yet; correct the node's clock"""
    def other_name(self, *, host: object) -> str:
        """it is not for the name {host}; connect by a name that it lists"""
    def unsupported(self) -> str:
        """its chain needs SHA-256 or better, and keys of RSA-2048 or better, P-256 or P-384; issue it again"""
    def unenforced(self) -> str:
        """its chain has name constraints or a critical extension, which a board cannot enforce; use a chain without them"""
    def constrained(self) -> str:
        """the name constraints of an issuer exclude one of its names; issue it again for names that they permit"""
    def invalid(self) -> str:
        """it or an issuer may not be used for this purpose; issue it again for a TLS server"""
    def program_root(self) -> str:
        """load the server's root in the program"""
    def cluster_root(self) -> str:
        """for a private server, add its root to ca.crt in ConfigMap kube-system/kube32-egress, or to --egress-ca of a simulator"""
    def broker_root(self) -> str:
        """for a private broker, give its root with kube32-cli mqtt connect --ca FILE"""

class Workloads:
    def base64_excess(self) -> str:
        """data follows the padding"""
    def base64_cut(self) -> str:
        """it is truncated"""
    def module_replaced(self) -> str:
        """the module was replaced during the upload; push it again"""
    def module_differs(self) -> str:
        """the stored module differs from the uploaded data; push it again"""
    def modules_full(self, *, limit: object) -> str:
        """modules are limited to {limit} bytes in total (cluster_module_bytes); delete unused Modules, or lower the revisionHistoryLimit of Deployments"""
    def kubelet_status(self, *, status: object) -> str:
        """the kubelet returned status {status}"""
    def firmware_silent(self, *, node: object, cause: object) -> str:
        """cannot read the firmware status of node {node}: {cause}"""
    def service_request(self, *, name: object) -> str:
        """invalid service request \"{name}\""""
    def service_port(self, *, port: object, service: object) -> str:
        """no service port {port} found for service \"{service}\""""
    def proxy_busy(self, *, limit: object) -> str:
        """too many requests to pods on other nodes (cluster_proxy_requests is {limit}); try again in 1 s"""
    def claim_elsewhere(self, *, namespace: object, name: object, node: object) -> str:
        """PVC {namespace}/{name} belongs to node {node}"""
    def computed_full(self, *, kind: object, name: object, limit: object) -> str:
        """{kind} {name} is not listed: Endpoints, EndpointSlices and ReplicaSets are limited to {limit} bytes in total (cluster_computed_bytes). Pods and traffic are not affected"""
    def policy_reduced(self, *, limit: object) -> str:
        """The route table has no space for this NetworkPolicy, because the policies of each direction are limited to {limit} bytes in total. Its ingress rules admit nobody to the host ports of its namespace, and its egress rules make every pod there depend on the control plane for calls. Shorten or delete policies"""
    def routes_refused(self, *, size: object) -> str:
        """The node did not accept the route table of {size} bytes, so its Ingress port, NodePorts and host ports are closed, and its pods reach only the Services of Devices and rules. Delete or shorten Services, Ingresses or NetworkPolicies, or free memory on the node"""
    def routes_full(self, *, kind: object, limit: object) -> str:
        """Requests are not routed to this {kind}: the route table is limited to {limit} bytes (routes_bytes)"""
    def kubelets_busy(self, *, limit: object) -> str:
        """too many connections to other nodes (cluster_kubelet_connections is {limit}); try again in 1 s"""
    def logs_busy(self, *, limit: object) -> str:
        """at most {limit} logs of pods on other nodes can be followed at once (half of cluster_kubelet_connections)"""

class Blockers:
    def grant_resource(self, *, resource: object) -> str:
        """grant {resource}"""
    def grant_capability(self, *, name: object) -> str:
        """grant capability {name}"""
    def grant_i2c(self) -> str:
        """grant kube32.io/i2c-device"""
    def volume_claim(self, *, claim: object) -> str:
        """volume claim {claim} on node storage"""
    def host_port(self, *, port: object) -> str:
        """host port {port}"""
    def migration_never(self) -> str:
        """annotation kube32.io/migration: Never"""
    def entry_point(self, *, export: object) -> str:
        """entry point {export} runs on its own thread"""
    def open_file(self, *, path: object, fd: object) -> str:
        """open file {path} (descriptor {fd})"""
    def call_running(self, *, export: object, ms: object) -> str:
        """call {export} still running after {ms} ms"""
    def dropped_data(self, *, index: object) -> str:
        """dropped data segment {index}"""
    def dropped_elem(self, *, index: object) -> str:
        """dropped element segment {index}"""
    def restarted(self) -> str:
        """container restarted during the snapshot"""
    def many_containers(self, *, count: object) -> str:
        """the pod has {count} containers, but a snapshot holds only one"""
    def not_running(self, *, container: object) -> str:
        """container {container} is not running"""
    def foreign_function(self, *, table: object, index: object) -> str:
        """table {table} entry {index} holds a function of another module"""
    def state_unreadable(self) -> str:
        """the node cannot read the workload's saved state"""
    def spec_stays(self) -> str:
        """the node cannot delete the pod's stored spec, so the pod could start again here after a power cut"""
    def digest_differs(self, *, running: object, named: object) -> str:
        """the pod runs module {running}, but its spec names {named}"""
    def digest_missing(self, *, digest: object) -> str:
        """module {digest} is no longer stored"""
    def empty_dir(self, *, volume: object, found: object, unit: object, limit: object) -> str:
        """emptyDir volume {volume} has {found} {unit}, and a snapshot holds at most {limit} (annotation kube32.io/empty-dir: Discard moves the pod without them)"""
    def empty_dir_file(self, *, volume: object, path: object) -> str:
        """emptyDir volume {volume}: {path} is neither a file nor a directory (annotation kube32.io/empty-dir: Discard migrates the pod without it)"""
    def empty_dir_fault(self, *, volume: object, cause: object) -> str:
        """emptyDir volume {volume} cannot be read: {cause}"""
    def config_bytes(self, *, found: object, limit: object) -> str:
        """what the pod got from ConfigMaps and Secrets has {found} bytes, and a snapshot holds at most {limit}"""

class Refusals:
    def prefix(self, *, cause: object) -> str:
        """cannot restore the snapshot: {cause}"""
    def magic(self) -> str:
        """the snapshot does not begin with K32S"""
    def version(self, *, version: object, supported: object) -> str:
        """the snapshot has version {version}, but only {supported} is supported"""
    def flags(self, *, flags: object) -> str:
        """the snapshot has unsupported flags {flags}"""
    def image(self, *, found: object, expected: object) -> str:
        """the snapshot was taken from module {found}, but the pod runs {expected}"""
    def memory_limit(self, *, limit: object, found: object) -> str:
        """the pod's memory limit allows {limit} bytes, the snapshot holds {found}"""
    def memory_shape(self, *, bytes: object, pages: object) -> str:
        """the snapshot's memory of {bytes} bytes does not match its {pages} pages"""
    def memory_section(self, *, found: object, expected: object) -> str:
        """the MEMORY section has {found} bytes, but the header declares {expected}"""
    def memory_missing(self) -> str:
        """the snapshot has no MEMORY section"""
    def memory_minimum(self, *, found: object, expected: object) -> str:
        """the snapshot's memory of {found} bytes is below the module's minimum of {expected}"""
    def memory_maximum(self, *, found: object, expected: object) -> str:
        """the snapshot's memory of {found} pages exceeds the module's maximum of {expected}"""
    def globals_missing(self, *, expected: object) -> str:
        """the snapshot has no GLOBALS section, but the module has {expected} mutable globals"""
    def global_mismatch(self, *, index: object, found: object) -> str:
        """global {index} of type {found} does not match the module"""
    def globals_count(self, *, found: object, expected: object) -> str:
        """the snapshot's {found} mutable globals do not match the module's {expected}"""
    def table_missing(self, *, index: object) -> str:
        """the snapshot has no TABLE section for table {index} of the module"""
    def table_mismatch(self, *, index: object, found: object) -> str:
        """table {index} with {found} entries does not match the module"""
    def table_entry(self, *, index: object, entry: object, function: object) -> str:
        """table {index} entry {entry} names function {function}, which does not match the module"""
    def global_function(self, *, index: object, function: object) -> str:
        """global {index} names function {function}, which does not match the module"""
    def duplicate_section(self, *, name: object) -> str:
        """section {name} appears twice"""
    def duplicate_table(self, *, index: object) -> str:
        """table {index} appears twice"""
    def section_length(self, *, name: object, length: object) -> str:
        """section {name} of {length} bytes is not well formed"""
    def section_limit(self, *, name: object, found: object, unit: object, limit: object) -> str:
        """section {name} has {found} {unit}, the limit is {limit}"""
    def section_count(self, *, found: object, limit: object) -> str:
        """the snapshot declares {found} sections; the limit is {limit}"""
    def text_utf8(self, *, name: object) -> str:
        """section {name} holds text that is not UTF-8"""
    def channel_handle(self, *, handle: object) -> str:
        """channel handle {handle} appears twice or is 0"""
    def channel_range(self, *, handle: object) -> str:
        """channel handle {handle} is not a positive i32"""
    def global_order(self, *, index: object) -> str:
        """global {index} appears twice or out of order"""
    def global_bits(self, *, index: object, type: object, bits: object) -> str:
        """global {index} of type {type} has the value {bits}, which does not fit"""
    def trailer(self) -> str:
        """the snapshot's trailer does not match its contents (damaged in transfer or storage)"""
    def truncated(self) -> str:
        """the stream ends before the trailer"""
    def trailing(self, *, count: object) -> str:
        """at least {count} bytes follow the snapshot's trailer"""
    def no_data(self, *, name: object) -> str:
        """checkpoint {name} has no data"""
    def restored_trap(self, *, cause: object) -> str:
        """k32_restored failed: {cause}"""
    def entry_kind(self, *, name: object, kind: object) -> str:
        """section {name} has an entry of the unknown kind {kind}"""
    def file_path(self, *, name: object, path: object) -> str:
        """section {name} has the path \"{path}\", which is not in one of the pod's volumes"""
    def file_room(self, *, found: object, unit: object, volume: object, limit: object) -> str:
        """the snapshot has {found} {unit} for volume {volume}, which holds at most {limit}"""
    def file_fault(self, *, path: object, cause: object) -> str:
        """the file \"{path}\" cannot be put in place: {cause}"""

class ModuleRefusals:
    def prefix(self, *, cause: object) -> str:
        """module refused: {cause}"""
    def magic(self) -> str:
        """not a WebAssembly module"""
    def component(self) -> str:
        """a WebAssembly component, not a core module; build for wasm32-wasip1, not wasip2"""
    def truncated(self, *, section: object, offset: object) -> str:
        """section {section} at byte {offset} is truncated"""
    def malformed(self, *, section: object, offset: object, what: object) -> str:
        """section {section} at byte {offset}: {what}"""
    def invalid(self, *, what: object) -> str:
        """not valid: {what}"""
    def too_large(self, *, found: object, limit: object) -> str:
        """it has {found} bytes; the limit is {limit}"""
    def feature(self, *, feature: object) -> str:
        """uses {feature}, which Kube32 does not support; turn it off in the compiler"""
    def import_module(self, *, module: object, name: object) -> str:
        """imports {module}.{name}; only functions of env and WASI preview 1 can be imported: build for wasm32-wasip1, without JavaScript bindings"""
    def import_kind(self, *, kind: object, module: object, name: object) -> str:
        """imports {kind} {module}.{name}; only functions of env and WASI preview 1 can be imported: link statically, without --import-memory or threads"""
    def import_type(self, *, name: object, found: object, expected: object) -> str:
        """imports env.{name} as {found}, but the pod ABI expects {expected}; rebuild the module with the current SDK"""
    def wasi_type(self, *, name: object, found: object, expected: object) -> str:
        """imports WASI's {name} as {found}; declare it as {expected}"""
    def memory_none(self) -> str:
        """defines no memory"""
    def memory_many(self, *, count: object) -> str:
        """defines {count} memories, but must define one"""
    def export_type(self, *, name: object, found: object, expected: object) -> str:
        """export {name} has type {found}, but the pod ABI expects {expected}; rebuild the module with the current SDK"""
    def export_kind(self, *, name: object, found: object) -> str:
        """export {name} is a {found}, but the pod ABI expects a function"""
    def no_export(self, *, names: object) -> str:
        """exports none of {names}; export k32_handle, or build a program with main for wasm32-wasip1"""
    def tables(self, *, count: object, limit: object) -> str:
        """defines {count} tables; the limit is {limit}"""
    def table_elements(self, *, index: object, found: object, limit: object) -> str:
        """table {index} declares {found} entries; the limit is {limit}"""
    def memory_limit(self, *, declared: object, limit: object, pages: object) -> str:
        """declares {declared} pages of memory, but the memory limit of {limit} bytes allows {pages}; raise limits.memory, or link with a smaller stack (-z stack-size=8192)"""
    def data_limit(self, *, index: object, end: object, limit: object) -> str:
        """data segment {index} ends at byte {end}, beyond the memory limit of {limit} bytes; raise limits.memory"""
    def digest(self, *, found: object, expected: object) -> str:
        """its SHA-256 is {found}, but kube32.io/wasm-sha256 is {expected}"""
    def inline_missing(self, *, image: object) -> str:
        """image {image} needs its module in this annotation, in base64; kube32-cli deploy puts it there"""
    def inline(self, *, cause: object) -> str:
        """annotation kube32.io/wasm-base64: {cause}"""
    def inline_base64(self, *, what: object) -> str:
        """not base64: {what}"""
    def inline_gone(self, *, digest: object) -> str:
        """no module with {digest} is stored in this cluster; include the module itself, in base64"""
    def program_gone(self, *, reference: object) -> str:
        """the Python program {reference} is not stored in this cluster; run kube32-cli deploy"""
    def inline_form(self) -> str:
        """must be a module in base64; send the object as JSON, YAML or protobuf"""

class Storage:
    def none(self, *, node: object) -> str:
        """node {node} has no storage; a board needs a microSD card"""
    def path(self, *, path: object, limit: object) -> str:
        """\"{path}\" is not a valid path: use names of letters, digits, \".\", \"_\" and \"-\", with \"/\" between them, {limit} bytes at most"""
    def volume_path(self, *, path: object, limit: object) -> str:
        """\"{path}\" is not a valid path in a volume: use names other than \".\" and \"..\", with \"/\" between them, {limit} bytes at most"""
    def missing(self, *, path: object, node: object) -> str:
        """\"{path}\" is not on the storage of node {node}"""
    def folder(self, *, path: object) -> str:
        """\"{path}\" is a directory, or one of its parents is a file"""
    def not_empty(self, *, path: object) -> str:
        """the directory \"{path}\" is not empty"""
    def too_large(self, *, found: object, limit: object) -> str:
        """the file has {found} bytes; the limit is {limit}"""
    def failed(self, *, node: object, cause: object) -> str:
        """storage error on node {node}: {cause}"""

class Traps:
    def memory_bounds(self) -> str:
        """out of bounds memory access"""
    def table_bounds(self) -> str:
        """out of bounds table access"""
    def stack(self) -> str:
        """call stack exhausted"""
    def null_element(self) -> str:
        """indirect call to an empty table entry"""
    def signature(self) -> str:
        """indirect call with the wrong function type"""
    def integer_overflow(self) -> str:
        """integer overflow"""
    def divide_by_zero(self) -> str:
        """integer divide by zero"""
    def conversion(self) -> str:
        """invalid conversion to integer"""
    def unreachable(self) -> str:
        """unreachable"""
    def deadline(self, *, ms: object) -> str:
        """ran longer than {ms} ms"""
    def interrupted(self) -> str:
        """terminated by the node"""
    def fault(self, *, function: object, cause: object) -> str:
        """host function {function} failed: {cause}"""
    def memory_limit(self, *, limit: object, cause: object) -> str:
        """out of memory (the limit is {limit} bytes): {cause}"""
    def memory_node(self, *, cause: object) -> str:
        """out of memory (node memory is exhausted): {cause}"""
    def not_offered(self, *, function: object) -> str:
        """call to unsupported import {function}; update the node, or rebuild the module without it"""
    def returned(self, *, export: object, result: object) -> str:
        """{export} returned {result}"""
    def other(self, *, cause: object) -> str:
        """{cause}"""
    def place(self, *, function: object, where: object) -> str:
        """{function} ({where})"""
    def function(self, *, index: object) -> str:
        """function {index}"""
    def byte(self, *, offset: object) -> str:
        """module byte {offset}"""

class EventsCombined:
    def message(self, *, message: object) -> str:
        """(combined from similar events): {message}"""

class Reasons:
    def container_creating(self) -> str:
        """ContainerCreating"""
    def crash_loop(self) -> str:
        """CrashLoopBackOff"""
    def run_lost(self) -> str:
        """Restoring"""
    def image_invalid(self) -> str:
        """InvalidImageName"""
    def image_pull(self) -> str:
        """ErrImagePull"""
    def image_backoff(self) -> str:
        """ImagePullBackOff"""
    def config_error(self) -> str:
        """CreateContainerConfigError"""
    def no_memory(self) -> str:
        """OutOfmemory"""
    def no_slot(self) -> str:
        """OutOfpods"""
    def out_of_memory(self) -> str:
        """OOMKilled"""
    def completed(self) -> str:
        """Completed"""
    def error(self) -> str:
        """Error"""
    def restore_error(self) -> str:
        """RestoreError"""
    def start_error(self) -> str:
        """StartError"""
    def trap(self) -> str:
        """Error"""
    def frozen(self) -> str:
        """Frozen"""
    def containers_not_ready(self) -> str:
        """ContainersNotReady"""
    def not_initialized(self) -> str:
        """ContainersNotInitialized"""
    def gates_not_ready(self) -> str:
        """ReadinessGatesNotReady"""
    def pod_completed(self) -> str:
        """PodCompleted"""
    def pod_failed(self) -> str:
        """PodFailed"""
    def pod_initializing(self) -> str:
        """PodInitializing"""
    def deadline(self) -> str:
        """DeadlineExceeded"""
    def unschedulable(self) -> str:
        """Unschedulable"""

class Statuses:
    def firewall(self, *, function: object, grant: object) -> str:
        """[FIREWALL] denied {function}: the pod does not request {grant}"""
    def firewall_unit(self, *, function: object, unit: object) -> str:
        """[FIREWALL] denied {function}({unit}): the pod's grants do not cover this pin, channel, bus or address"""
    def event_too_large(self, *, size: object, limit: object) -> str:
        """[LIMIT] a message of {size} bytes was not published: this node's limit is {limit} bytes"""
    def args_unused(self) -> str:
        """[kube32] command and args have no effect: the module does not import WASI's args_get"""
    def no_response(self, *, method: object, target: object) -> str:
        """[kube32] no response to {method} {target}: k32_handle returned without k32_resp_begin"""
    def no_buffer(self, *, method: object, target: object) -> str:
        """[kube32] no response to {method} {target}: k32_alloc returned no buffer for the request"""
    def crash_loop(self, *, seconds: object, container: object, pod: object, namespace: object, uid: object) -> str:
        """back-off {seconds}s restarting failed container={container} pod={pod}_{namespace}({uid})"""
    def image_invalid(self, *, image: object) -> str:
        """image \"{image}\" is not the name of a module, such as wasm://counter or counter"""
    def image_not_stored(self, *, file: object, name: object) -> str:
        """the node's storage has no images/{file}.wasm, and the cluster has no module \"{name}\"; push it: kube32-cli push FILE --name {name}[:TAG] --node NODE"""
    def image_missing(self, *, name: object) -> str:
        """module \"{name}\" not found; push it: kube32-cli push FILE --name {name} (images are WebAssembly modules here, not containers)"""
    def image_no_data(self, *, name: object) -> str:
        """module \"{name}\" has no data yet; use kube32-cli push"""
    def image_digest(self, *, name: object, digest: object) -> str:
        """module \"{name}\" with digest {digest} is no longer stored"""
    def image_backoff(self, *, image: object, cause: object) -> str:
        """Back-off pulling image \"{image}\": {cause}"""
    def frozen(self) -> str:
        """the pod is frozen"""
    def containers_not_ready(self, *, containers: object) -> str:
        """containers with unready status: [{containers}]"""
    def trap(self, *, cause: object, export: object) -> str:
        """wasm trap: {cause} in {export}"""
    def budget(self, *, export: object, ms: object) -> str:
        """wasm trap: {export} ran longer than {ms} ms (kube32.io/execution-budget)"""
    def trap_at(self, *, trap: object, place: object) -> str:
        """{trap}, at {place}"""
    def trap_frame(self, *, place: object) -> str:
        """[kube32]   at {place}"""
    def ended(self, *, code: object, cause: object) -> str:
        """[kube32] exit code {code}: {cause}"""
    def exit(self, *, code: object) -> str:
        """exit code {code}"""
    def returned(self, *, code: object) -> str:
        """entry point returned {code}"""
    def interrupted(self, *, export: object) -> str:
        """killed while {export} was running"""
    def host_fault(self, *, export: object, cause: object) -> str:
        """internal node error while running {export}: {cause}"""
    def lost(self) -> str:
        """the node restarted and the container's state is gone"""
    def run_lost(self) -> str:
        """the node has restarted: the container resumes from its latest periodic checkpoint"""
    def no_checkpoint(self, *, node: object) -> str:
        """node {node} stopped without saving its state, and the pod has no periodic checkpoint"""
    def disk_full(self, *, pod: object, seconds: object) -> str:
        """the disk is full: pod {pod} cannot be saved. Free disk space within {seconds} s, or its state is lost"""
    def not_saved(self, *, node: object) -> str:
        """node {node} stopped without saving its state"""
    def not_kept(self, *, node: object, cause: object) -> str:
        """its state could not be saved when node {node} stopped: {cause}"""
    def event_queue_full(self, *, limit: object, held: object) -> str:
        """the container's queue is full ({limit} events, or {held} while frozen)"""
    def event_no_channel(self) -> str:
        """the channel is full, or the event is too large for it"""
    def event_no_memory(self) -> str:
        """the node is out of memory"""
    def resumed_offline(self, *, node: object) -> str:
        """the control plane is unreachable: node {node} is starting the pods that are safe to run offline"""
    def program_missing(self, *, cause: object) -> str:
        """cannot download the Python program: {cause}"""
    def call_ended(self, *, pod: object) -> str:
        """ended a call that pod {pod} was waiting for; the pod sees a lost connection"""
    def no_last_checkpoint(self, *, pod: object) -> str:
        """the control plane took no final checkpoint of pod {pod}; on another node it would resume from its last periodic one"""
    def state_discarded(self, *, pod: object, node: object) -> str:
        """discarding the saved state of pod {pod}: the pod was deleted or replaced while node {node} was stopped"""
    def log_dropped(self, *, count: object, limit: object) -> str:
        """{count} log lines dropped: more than {limit} per second"""
    def configmap_missing(self, *, name: object) -> str:
        """configmap \"{name}\" not found"""
    def secret_missing(self, *, name: object) -> str:
        """secret \"{name}\" not found"""
    def configmap_key(self, *, key: object, namespace: object, name: object) -> str:
        """couldn't find key {key} in ConfigMap {namespace}/{name}"""
    def secret_key(self, *, key: object, namespace: object, name: object) -> str:
        """couldn't find key {key} in Secret {namespace}/{name}"""
    def volume_key(self, *, key: object) -> str:
        """references non-existent config key: {key}"""
    def field_unknown(self, *, path: object) -> str:
        """unsupported fieldPath: {path}"""
    def volume_missing(self, *, mount: object, volume: object) -> str:
        """volume mount {mount} names volume \"{volume}\", which the pod does not have"""
    def volume_type(self, *, volume: object) -> str:
        """volume \"{volume}\" has an unsupported type; use configMap, secret, downwardAPI, projected, emptyDir or persistentVolumeClaim"""
    def volume_storage(self, *, volume: object, node: object) -> str:
        """volume \"{volume}\" needs node storage, and node {node} has none; a board needs a microSD card"""
    def volume_path(self, *, volume: object, path: object) -> str:
        """volume \"{volume}\": \"{path}\" is outside the volume"""
    def claim_missing(self, *, name: object) -> str:
        """persistentvolumeclaim \"{name}\" not found"""
    def claim_unbound(self, *, name: object) -> str:
        """persistentvolumeclaim \"{name}\" is not bound"""
    def unhealthy(self) -> str:
        """terminated because its liveness or startup probe failed"""
    def hook_failed(self) -> str:
        """terminated because its postStart hook failed"""
    def init_stays(self, *, container: object) -> str:
        """init container {container}: its module has no entry point (_start, app_main or main), so it would never exit"""
    def sub_path_variable(self, *, path: object) -> str:
        """subPathExpr \"{path}\" names a variable that is not set"""
    def gate_missing(self, *, gate: object) -> str:
        """corresponding condition of pod readiness gate \"{gate}\" does not exist."""
    def gate_false(self, *, gate: object, status: object) -> str:
        """the status of pod readiness gate \"{gate}\" is not \"True\", but {status}"""
    def not_initialized(self, *, containers: object) -> str:
        """containers with incomplete status: [{containers}]"""
    def pod_deadline(self) -> str:
        """Pod was active on the node longer than the specified deadline"""
    def no_memory(self, *, free: object, needed: object) -> str:
        """the node has {free} bytes of memory left for pods and cannot allocate {needed} for this pod"""
    def no_slot(self, *, node: object, limit: object) -> str:
        """node {node} runs at most {limit} pods"""
    def no_memory_now(self) -> str:
        """the node's memory is in use at the moment"""
    def no_memory_piece(self, *, free: object, needed: object) -> str:
        """the node's largest free block has {free} bytes, and this pod needs {needed}"""
    def state_unstored(self, *, limit: object) -> str:
        """cannot store the workload's saved state: the node's storage is full or failing, or {limit} workloads already have state there"""
    def config_unstored(self, *, pod: object) -> str:
        """pod {pod} cannot start offline yet: the node lacks memory to store its ConfigMap and Secret values, and will retry"""
    def too_many_followers(self, *, most: object) -> str:
        """this node already streams {most} logs; end a kubectl logs -f, or read this log without -f"""
    def out_of_memory(self) -> str:
        """the node ran out of memory, and this container used the most"""
    def memory_quantity(self, *, value: object) -> str:
        """limits.memory \"{value}\" is not a quantity such as 64Ki"""

class NodeConditions:
    def memory_reason(self) -> str:
        """KubeletHasSufficientMemory"""
    def memory(self) -> str:
        """kubelet has sufficient memory available"""
    def memory_short_reason(self) -> str:
        """KubeletHasInsufficientMemory"""
    def memory_short(self) -> str:
        """kubelet has insufficient memory available"""
    def disk_reason(self) -> str:
        """KubeletHasNoDiskPressure"""
    def disk(self) -> str:
        """kubelet has no disk pressure"""
    def pid_reason(self) -> str:
        """KubeletHasSufficientPID"""
    def pid(self) -> str:
        """kubelet has sufficient PID available"""
    def ready_reason(self) -> str:
        """KubeletReady"""
    def ready(self) -> str:
        """kubelet is posting ready status"""

class Routes:
    def no_rule(self, *, host: object, path: object) -> str:
        """no Ingress rule matches {host}{path}"""
    def no_port(self, *, namespace: object, service: object, port: object) -> str:
        """service {namespace}/{service} does not exist or has no port {port}"""
    def no_named_port(self, *, namespace: object, service: object) -> str:
        """service {namespace}/{service} does not exist, or lacks the port that the Ingress names; compare kubectl describe ingress and kubectl describe service"""
    def no_endpoints(self, *, service: object) -> str:
        """no endpoints available for service \"{service}\""""
    def timeout(self, *, service: object) -> str:
        """a pod of service {service} did not respond in time"""
    def pod_timeout(self) -> str:
        """the pod did not respond in time"""
    def pod_which(self, *, pods: object) -> str:
        """select a pod with the header X-Kube32-Pod: NAMESPACE/NAME; available pods: {pods}"""
    def pod_missing(self, *, pod: object, pods: object) -> str:
        """no request-handling pod {pod} on this node; available pods: {pods}"""
    def pod_name(self, *, value: object) -> str:
        """X-Kube32-Pod: \"{value}\" is not NAMESPACE/NAME"""
    def pod_host(self, *, host: object) -> str:
        """this port accepts only the hosts 127.0.0.1 and localhost; the request is for \"{host}\""""
    def pod_origin(self, *, origin: object) -> str:
        """this port refuses cross-origin requests; the request comes from \"{origin}\""""
    def busy(self) -> str:
        """too many connections or buffered request bytes"""
    def not_http(self, *, cause: object) -> str:
        """cannot read the request: {cause}"""
    def not_served(self, *, method: object, version: object) -> str:
        """{method} over HTTP/{version} is not supported"""
    def no_host(self) -> str:
        """the request has no Host header"""
    def coding(self, *, coding: object, version: object) -> str:
        """Transfer-Encoding {coding} is not supported with HTTP/{version}"""
    def target(self, *, target: object) -> str:
        """the request target \"{target}\" is not a path"""
    def header_twice(self, *, name: object) -> str:
        """the request has more than one {name} header"""
    def head_long(self) -> str:
        """the URL or the headers are too long"""
    def body_late(self) -> str:
        """the request's body did not arrive in time"""
    def taken(self, *, port: object, address: object) -> str:
        """another program listens on port {port} of {address} and receives its traffic; the Service gets the port when it is free"""
    def opened(self, *, port: object, address: object) -> str:
        """port {port} of {address} now forwards to this Service"""
    def path_utf8(self) -> str:
        """the path is not valid UTF-8"""
    def path_segment(self) -> str:
        """the path contains an invalid segment, such as \"..\""""
    def table(self, *, cause: object) -> str:
        """the route table cannot be read: {cause}"""
    def port_taken(self, *, host: object, port: object, cause: object) -> str:
        """cannot listen on NodePort {host}:{port} ({cause}); trying again"""

class Probes:
    def unhealthy(self, *, kind: object, cause: object) -> str:
        """{kind} probe failed: {cause}"""
    def status(self, *, status: object) -> str:
        """HTTP probe failed with statuscode: {status}"""
    def hook_status(self, *, status: object) -> str:
        """the response has HTTP status {status}"""
    def timeout(self, *, host: object, path: object) -> str:
        """Get \"http://{host}{path}\": context deadline exceeded (Client.Timeout exceeded while awaiting headers)"""
    def busy(self) -> str:
        """the pod has too many requests waiting"""
    def busy_bytes(self) -> str:
        """the pod has too many request bytes in flight"""
    def no_handler(self) -> str:
        """the pod does not export k32_handle"""
    def killing(self, *, container: object, kind: object) -> str:
        """Container {container} failed {kind} probe, will be restarted"""
    def killing_last(self, *, container: object, kind: object) -> str:
        """Container {container} failed {kind} probe"""
    def errored(self, *, kind: object, cause: object) -> str:
        """{kind} probe errored and resulted in unknown state: {cause}"""
    def port(self, *, port: object) -> str:
        """port {port} not found"""
    def host(self, *, host: object, port: object) -> str:
        """no Service of this cluster responded at {host}, port {port}"""
    def not_running(self) -> str:
        """the container is not running"""
    def not_delivered(self) -> str:
        """the container stopped before the request was delivered"""
    def frozen(self) -> str:
        """the pod is frozen"""
    def hook_timeout(self) -> str:
        """the grace period expired"""

class Answers:
    def loop(self, *, pod: object) -> str:
        """pod {pod} is already serving this call chain"""
    def foreign_caller(self, *, pod: object) -> str:
        """pod {pod} runs a Device, rules or a page, and takes calls only from its own namespace; use the API server's proxy, an Ingress or a NodePort"""
    def port_forwards(self, *, limit: object) -> str:
        """{limit} clients are already forwarding ports; try again later"""
    def frozen(self, *, pod: object) -> str:
        """pod {pod} is frozen; try again in 1 s"""
    def not_running(self, *, pod: object) -> str:
        """pod {pod} is not running"""
    def moving(self, *, pod: object) -> str:
        """pod {pod} is migrating; try again in 1 s"""
    def superseded(self) -> str:
        """a later request overtook this one; send it again"""
    def not_delivered(self, *, pod: object) -> str:
        """pod {pod} stopped before the request was delivered"""
    def headers_refused(self, *, pod: object, status: object) -> str:
        """pod {pod} returned status {status}, which is not between 200 and 599"""
    def previous_not_found(self, *, container: object, pod: object) -> str:
        """previous terminated container \"{container}\" in pod \"{pod}\" not found"""
    def waiting_to_start(self, *, container: object, pod: object, reason: object) -> str:
        """container \"{container}\" in pod \"{pod}\" is waiting to start: {reason}"""
    def log_init_gone(self, *, container: object) -> str:
        """the log of init container \"{container}\" is not available: it ran before the pod was migrated or restored"""
    def log_gone(self, *, id: object) -> str:
        """unable to retrieve container logs for {id}"""
    def query_invalid(self, *, name: object, rule: object, value: object) -> str:
        """{name} must be {rule}, not {value}"""
    def path_unknown(self, *, path: object) -> str:
        """the kubelet does not serve {path}"""
    def method_unknown(self, *, path: object, allowed: object) -> str:
        """{path} accepts only {allowed}"""
    def api_server_only(self) -> str:
        """only the API server's client certificate is accepted here"""
    def no_handler(self, *, pod: object) -> str:
        """pod {pod} does not export k32_handle"""
    def busy(self, *, pod: object, limit: object) -> str:
        """pod {pod} is busy: its queue of {limit} requests is full"""
    def busy_bytes(self, *, pod: object, limit: object) -> str:
        """pod {pod} is busy: it has reached its limit of {limit} bytes of requests and responses in flight"""
    def service_busy(self, *, service: object) -> str:
        """too many requests are waiting for pods of service {service}"""
    def services_busy(self) -> str:
        """too many requests are waiting for pods across all services"""
    def body_too_large(self, *, found: object, limit: object) -> str:
        """the request's body has {found} bytes; the limit is {limit}"""
    def headers_too_many(self, *, found: object, limit: object) -> str:
        """the request has {found} headers; the limit is {limit}"""
    def call_failed(self, *, pod: object, cause: object) -> str:
        """pod {pod}: {cause}"""
    def pod_not_found(self, *, namespace: object, pod: object, node: object) -> str:
        """pod {namespace}/{pod} is not on node {node}"""
    def container_not_found(self, *, namespace: object, pod: object, container: object) -> str:
        """pod {namespace}/{pod} has no container {container}"""
    def not_frozen(self, *, namespace: object, pod: object) -> str:
        """pod {namespace}/{pod} is not frozen"""
    def leave_invalid(self, *, value: object) -> str:
        """leave must be running or frozen, not {value}"""
    def timeout_invalid(self, *, value: object) -> str:
        """timeoutMs must be 1 to 60000, not {value}"""
    def held(self, *, namespace: object, pod: object, checkpoint: object) -> str:
        """pod {namespace}/{pod} is held for checkpoint {checkpoint}"""
    def hold_unknown(self, *, checkpoint: object) -> str:
        """cannot read checkpoint {checkpoint} and its pod from the API server; retry"""
    def node_stopping(self, *, node: object) -> str:
        """node {node} has saved its pods and is shutting down"""
    def held_invalid(self) -> str:
        """checkpoint and uid must be given together, and only with leave=frozen"""
    def snapshot_too_large(self, *, found: object, limit: object) -> str:
        """the snapshot has {found} bytes, but the snapshot pool holds at most {limit}"""
    def snapshot_kept(self, *, found: object, free: object) -> str:
        """the snapshot has {found} bytes, but kept Checkpoints may use only {free} more, because half of the pool is left for periodic checkpoints"""
    def snapshot_no_room(self, *, found: object, free: object, limit: object) -> str:
        """the snapshot has {found} bytes, but the pool has {free} of {limit} free; the rest is used by migrations and periodic or retained checkpoints (kube32.io/keep)"""
    def checkpoint_no_data(self, *, name: object) -> str:
        """checkpoint {name} has no data"""
    def checkpoint_no_data_yet(self, *, name: object) -> str:
        """checkpoint {name} has no data yet"""
    def checkpoint_over(self, *, name: object, phase: object) -> str:
        """checkpoint {name}, from which the new pod would be restored, is {phase}"""
    def checkpoint_gone(self, *, name: object) -> str:
        """checkpoint {name}, from which the new pod would be restored, does not exist"""
    def container_differs(self, *, wanted: object, found: object) -> str:
        """Precondition failed: containerID in precondition: {wanted}, containerID of the pod: {found}"""
    def phase_back(self, *, before: object, after: object) -> str:
        """status.phase cannot change from {before} to {after}"""
    def pod_on_its_way(self, *, pod: object) -> str:
        """pod {pod} is still migrating; the migration completes when it has started"""
    def data_restarted(self) -> str:
        """the snapshot was lost when the control plane restarted"""
    def data_displaced(self) -> str:
        """newer snapshots needed the space"""
    def data_damaged(self) -> str:
        """the snapshot file is damaged"""
    def data_unreadable(self, *, cause: object) -> str:
        """the snapshot file cannot be read: {cause}"""
    def data_not_written(self, *, cause: object) -> str:
        """the snapshot could not be written to disk: {cause}"""
    def node_differs(self, *, found: object, wanted: object) -> str:
        """the pod is on node {found}, not on {wanted}"""
    def node_heard(self, *, node: object) -> str:
        """node {node} is not considered lost, so the pod may still be running there"""
    def log_unassigned(self, *, pod: object) -> str:
        """pod {pod} does not have a host assigned"""
    def log_waiting(self, *, container: object, pod: object, reason: object) -> str:
        """container \"{container}\" in pod \"{pod}\" is waiting to start: {reason}"""
    def log_pull_backoff(self) -> str:
        """image can't be pulled"""
    def log_pull_failed(self) -> str:
        """trying and failing to pull image"""
    def log_container(self, *, container: object, pod: object) -> str:
        """container {container} is not valid for pod {pod}"""
    def log_choose(self, *, pod: object, containers: object) -> str:
        """a container name must be specified for pod {pod}, choose one of: [{containers}]"""
    def log_moved(self, *, pod: object, node: object) -> str:
        """pod {pod} has migrated to node {node} and is not running there yet; request its log again"""
    def log_previous(self, *, container: object, pod: object) -> str:
        """previous terminated container \"{container}\" in pod \"{pod}\" not found"""
    def log_parameter(self, *, value: object, name: object, rule: object) -> str:
        """invalid value \"{value}\" for parameter {name}: it must be {rule}"""
    def log_since_both(self) -> str:
        """at most one of sinceTime and sinceSeconds may be given"""
    def proxy_https(self, *, name: object) -> str:
        """invalid service request \"{name}\": pods serve only plain HTTP"""
    def proxy_port(self, *, name: object) -> str:
        """invalid pod request \"{name}\": use POD or POD:PORT, where PORT is a name or a number from 1 to 65535"""
    def topic_invalid(self, *, limit: object) -> str:
        """a topic must have 1 to {limit} bytes and must not be \".\" or \"..\""""
    def topic_unknown(self, *, pod: object) -> str:
        """the node of pod {pod} did not respond, so the event may or may not have been delivered"""
    def payload_too_large(self, *, limit: object) -> str:
        """the payload has more than {limit} bytes"""
    def module_no_data(self, *, name: object) -> str:
        """module {name} has no data; use kube32-cli push"""
    def module_no_digest(self, *, name: object, digest: object) -> str:
        """module {name} has no data with digest {digest}"""
    def module_digest(self, *, value: object) -> str:
        """digest must be 64 hexadecimal digits, not {value}"""
    def module_no_room(self, *, name: object, cause: object) -> str:
        """module storage is too full for module {name}: {cause}"""
    def module_not_stored(self, *, name: object, cause: object) -> str:
        """module {name} cannot be stored: {cause}"""
    def body_incomplete(self, *, cause: object) -> str:
        """the request's body is incomplete: {cause}"""
    def body_length(self, *, found: object, expected: object) -> str:
        """the request's body has {found} bytes, but its Content-Length is {expected}"""
    def length_required(self) -> str:
        """Content-Length is required"""
    def node_unreachable(self, *, node: object, address: object, cause: object) -> str:
        """node {node} cannot be reached at {address}: {cause}"""
    def node_unknown_address(self, *, node: object) -> str:
        """node {node} has not reported an address"""
    def name_alive(self, *, name: object) -> str:
        """a node named {name} is already active; join under another name or with its credential"""
    def join_name(self, *, name: object, limit: object) -> str:
        """node name \"{name}\" is not a DNS subdomain of at most {limit} characters"""
    def join_versions(self, *, name: object, what: object, found: object, expected: object) -> str:
        """node {name} has {what} version {found}, but this cluster has {expected}, so pods could not migrate; install the same release on both"""
    def join_csr(self, *, cause: object) -> str:
        """the certificate request is not valid: {cause}"""
    def join_body(self, *, what: object) -> str:
        """a join request needs {what}"""
    def join_address(self, *, address: object, limit: object) -> str:
        """\"{address}\" is not a valid node address; give 1 to {limit} IP addresses"""
    def plain_off(self, *, node: object) -> str:
        """the plaintext listener is disabled: run `kube32-sim stop` and `kube32-sim up NAME --network --plain` (in the foreground: --plain HOST:PORT), then add node {node}"""
    def plain_open(self, *, address: object) -> str:
        """boards without TLS are served at http://{address}; others on that network can read that traffic"""
    def plain_who(self) -> str:
        """only an administrator can add a plaintext node: kube32-cli node add"""
    def plain_only(self) -> str:
        """the plaintext listener accepts only nodes added with kube32-cli node add"""
    def plain_token(self) -> str:
        """plaintext nodes cannot obtain ServiceAccount tokens, because others could read them"""
    def join_full(self, *, limit: object) -> str:
        """{limit} nodes have joined, which is the limit; remove one: kube32-cli node remove NAME"""
    def join_failed(self, *, cause: object) -> str:
        """the node's credentials cannot be written: {cause}"""
    def user_body(self, *, what: object) -> str:
        """a User object needs {what}"""
    def user_name(self, *, name: object, limit: object) -> str:
        """\"{name}\" is not a valid user name: use letters, digits and . _ - @, a letter or digit first and last, at most {limit} characters"""
    def user_reserved(self, *, name: object) -> str:
        """\"{name}\" is reserved: names that begin with system: belong to the cluster"""
    def user_group(self, *, name: object, limit: object) -> str:
        """\"{name}\" is not a valid group name: use letters, digits and . _ - @ :, a letter or digit first and last, at most {limit} characters"""
    def user_groups(self, *, limit: object) -> str:
        """a user may have at most {limit} groups"""
    def user_full(self, *, limit: object) -> str:
        """{limit} users have credentials, which is the limit; remove one: kube32-cli user remove NAME"""
    def user_failed(self, *, cause: object) -> str:
        """the user's credentials cannot be written: {cause}"""
    def account_missing(self, *, namespace: object, name: object) -> str:
        """error looking up service account {namespace}/{name}: serviceaccount \"{name}\" not found"""
    def user_unknown(self, *, name: object) -> str:
        """user {name} has no credential"""
    def eviction_label(self, *, user: object, pod: object) -> str:
        """user \"{user}\" cannot set kube32.io/trigger=eviction without permission to evict {pod}"""
    def rbac_parts(self, *, limit: object) -> str:
        """the role expands to more than {limit} permissions; split it"""
    def impersonate_alone(self, *, what: object) -> str:
        """requested {what} without impersonating a user"""
    def impersonate_many(self, *, limit: object) -> str:
        """at most {limit} groups and extra values can be impersonated"""
    def watch_cap(self, *, limit: object) -> str:
        """the limit of {limit} watch and log streams is reached; try again in 1 s"""
    def watch_slow(self, *, limit: object) -> str:
        """the watch was read too slowly: more than {limit} events were waiting; watch again from the last resourceVersion"""
    def expired(self, *, asked: object, oldest: object) -> str:
        """too old resource version: {asked} ({oldest})"""
    def future(self, *, asked: object, current: object) -> str:
        """Too large resource version: {asked}, current: {current}"""
    def apply_patch(self) -> str:
        """server-side apply is not supported: field managers are not kept; use kubectl apply without --server-side, or a merge or strategic merge patch"""
    def port_forward_refused(self, *, path: object) -> str:
        """port-forward is not supported in board profiles; send requests with kubectl get --raw {path}"""
    def computed(self, *, plural: object, source: object) -> str:
        """{plural} are read-only here; write {source}"""
    def budget_refuses(self, *, budget: object, desired: object, healthy: object) -> str:
        """Cannot evict pod as it would violate the pod's disruption budget. The disruption budget {budget} needs {desired} healthy pods and has {healthy} currently"""
    def cannot_move(self, *, cause: object) -> str:
        """; the pod cannot be migrated instead: {cause}"""
    def evicted_to_wait(self, *, pod: object, cause: object) -> str:
        """pod {pod} cannot migrate now ({cause}): its state is kept, and it resumes when a node has capacity"""
    def evicted_without_state(self, *, pod: object, cause: object) -> str:
        """pod {pod} cannot migrate ({cause}), so it is deleted and loses its state"""
    def pod_has_left(self, *, pod: object, node: object) -> str:
        """pod {pod} has already left the node being drained and is now on {node}"""
    def daemon_pod(self) -> str:
        """it belongs to a DaemonSet, which has a pod on each node"""
    def no_other_node(self) -> str:
        """there is no other node that is Ready and not cordoned"""
    def stays_at_home(self, *, pod: object) -> str:
        """pod {pod} remains on its home node, and resumes when that node starts again"""
    def stays_with_node(self, *, pod: object, cause: object, node: object) -> str:
        """pod {pod} cannot migrate ({cause}) or restart on another node, so it remains on node {node}, which is shutting down"""
    def exec_refused(self) -> str:
        """pods are WebAssembly modules without processes or a shell: nothing can be executed in them; kubectl logs -f shows what they print"""

class Failures:
    def blocked(self, *, count: object, blockers: object) -> str:
        """{count} blocker(s): {blockers}"""
    def pod_missing(self, *, pod: object) -> str:
        """pod {pod} not found"""
    def pod_not_running(self, *, pod: object, phase: object) -> str:
        """pod {pod} is not running (phase {phase})"""
    def pod_unbound(self, *, pod: object) -> str:
        """pod {pod} is not bound to a node"""
    def pod_deleting(self, *, pod: object) -> str:
        """pod {pod} is being deleted"""
    def pod_replaced(self, *, pod: object) -> str:
        """pod {pod} was replaced during the migration"""
    def pod_other(self, *, pod: object, found: object) -> str:
        """pod {pod} was replaced (new UID {found})"""
    def node_not_ready(self, *, node: object) -> str:
        """node {node} is not Ready"""
    def target_same(self, *, pod: object, node: object) -> str:
        """pod {pod} already runs on node {node}"""
    def target_missing(self, *, node: object) -> str:
        """node {node} not found"""
    def target_cordoned(self, *, node: object) -> str:
        """node {node} is cordoned"""
    def target_refuses(self, *, node: object, reasons: object) -> str:
        """node {node} cannot accept the pod: {reasons}"""
    def target_both(self) -> str:
        """spec.target has both nodeName and nodeSelector"""
    def no_target(self, *, cause: object) -> str:
        """{cause}"""
    def waits_for_node(self) -> str:
        """no other node has capacity; the pod's state is saved until one does"""
    def waits_with_source(self, *, node: object) -> str:
        """no other node has capacity; the pod's state is held on {node} until one does, because the snapshot pool is full"""
    def snapshot(self, *, node: object, cause: object) -> str:
        """node {node} sent no snapshot: {cause}"""
    def exceeds_pool(self, *, size: object, limit: object) -> str:
        """the pod's state ({size} bytes) does not fit the snapshot pool ({limit} bytes), so in a migration it would be streamed from its node"""
    def store(self, *, cause: object) -> str:
        """the snapshot could not be stored: {cause}"""
    def replacement(self, *, cause: object) -> str:
        """the replacement pod could not be created: {cause}"""
    def restore(self, *, node: object, cause: object) -> str:
        """the replacement pod failed to restore on {node}: {cause}"""
    def replaced_failed(self, *, node: object, cause: object) -> str:
        """the replacement pod failed on {node}: {cause}"""
    def timeout(self, *, node: object, seconds: object) -> str:
        """the replacement pod did not run on {node} within {seconds} s"""
    def rolled_back(self, *, cause: object, node: object) -> str:
        """{cause}; the pod went back to {node}"""
    def rolled_back_unbound(self, *, cause: object, node: object) -> str:
        """{cause}; node {node} is not Ready, so the pod waits for the scheduler"""
    def rolled_back_elsewhere(self, *, cause: object) -> str:
        """{cause}; the pod waits for the scheduler"""
    def pod_deleted(self, *, pod: object) -> str:
        """pod {pod} was deleted during the migration"""
    def container_missing(self, *, pod: object, container: object) -> str:
        """pod {pod} has no container {container}"""
    def container_many(self, *, pod: object, count: object) -> str:
        """pod {pod} has {count} containers; name one in spec.containerName"""
    def move_many(self, *, pod: object, count: object) -> str:
        """pod {pod} has {count} containers; only single-container pods can migrate"""
    def cancelled(self) -> str:
        """cancelled"""
    def api(self, *, cause: object) -> str:
        """the API server refused: {cause}"""
    def resumed_rollback(self) -> str:
        """the migration was being rolled back when the control plane stopped"""
    def restore_fresh(self, *, cause: object) -> str:
        """{cause}; the pod restarts without state"""
    def restore_elsewhere(self, *, node: object, cause: object) -> str:
        """node {node} cannot restore the pod: {cause}; the pod keeps its saved state and waits for another node"""
    def restore_older(self, *, cause: object, checkpoint: object) -> str:
        """{cause}; the pod resumes from checkpoint {checkpoint}"""

class Scheduling:
    def none(self, *, total: object, reasons: object) -> str:
        """0/{total} nodes are available: {reasons}."""
    def no_nodes(self) -> str:
        """no nodes available to schedule pods"""
    def not_ready(self, *, count: object) -> str:
        """{count} node(s) were not ready"""
    def unschedulable(self, *, count: object) -> str:
        """{count} node(s) were unschedulable"""
    def selector(self, *, count: object) -> str:
        """{count} node(s) didn't match Pod's node affinity/selector"""
    def i2c_scan(self, *, count: object, label: object) -> str:
        """{count} node(s) didn't match Pod's node affinity/selector (to discover I2C parts, label the node {label} if nothing else is wired to its I2C pins)"""
    def insufficient(self, *, count: object, resource: object) -> str:
        """{count} Insufficient {resource}"""
    def too_many_pods(self, *, count: object) -> str:
        """{count} Too many pods"""
    def taint(self, *, count: object, key: object, value: object) -> str:
        """{count} node(s) had untolerated taint {{{key}: {value}}}"""
    def excluded(self, *, count: object) -> str:
        """{count} node(s) already run the pod"""
    def pod_affinity(self, *, count: object) -> str:
        """{count} node(s) didn't match pod affinity rules"""
    def pod_anti_affinity(self, *, count: object) -> str:
        """{count} node(s) didn't match pod anti-affinity rules"""
    def pod_repelled(self, *, count: object) -> str:
        """{count} node(s) didn't satisfy existing pods anti-affinity rules"""
    def capability(self, *, count: object, name: object) -> str:
        """{count} node(s) didn't have capability {name}"""
    def storage(self, *, count: object) -> str:
        """{count} node(s) had no node storage"""
    def outside_window(self, *, count: object) -> str:
        """{count} node(s) differed from the control plane by more than one minor release"""
    def lacks_imports(self, *, count: object, release: object) -> str:
        """{count} node(s) needed an update to {release} for the module's imports"""
    def host_ports(self, *, count: object) -> str:
        """{count} node(s) didn't have free ports for the requested pod ports"""
    def hardware(self, *, count: object, cause: object) -> str:
        """{count} node(s) could not allocate the hardware ({cause})"""
    def cannot_restore(self, *, count: object, cause: object) -> str:
        """{count} node(s) could not restore the pod ({cause})"""
    def volume_node(self, *, count: object) -> str:
        """{count} node(s) had volume node affinity conflict"""
    def claim_missing(self, *, claim: object) -> str:
        """persistentvolumeclaim \"{claim}\" not found"""
    def claim_deleting(self, *, claim: object) -> str:
        """persistentvolumeclaim \"{claim}\" is being deleted"""
    def claim_ephemeral(self, *, claim: object) -> str:
        """waiting for ephemeral volume controller to create the persistentvolumeclaim \"{claim}\""""
    def claim_not_owned(self, *, claim: object, pod: object) -> str:
        """PVC \"{claim}\" was not created for pod \"{pod}\" (pod is not owner)"""
    def claim_unbound(self) -> str:
        """pod has unbound immediate PersistentVolumeClaims"""
    def state_elsewhere(self, *, node: object) -> str:
        """waiting for the saved state on node {node}; to start without it, annotate the Device or Deployment with kube32.io/newer-state-on={node}"""
    def crowded(self, *, waiting: object, missing: object, room: object) -> str:
        """{waiting} pods are unscheduled; {missing} more will be created as those are scheduled (cluster capacity: {room} pods)"""
    def gated_reason(self) -> str:
        """SchedulingGated"""
    def gated(self) -> str:
        """Scheduling is blocked due to non-empty scheduling gates"""

class NodeRefusals:
    def outside_window(self) -> str:
        """it differs from the control plane by more than one minor release; update the older of the two"""
    def lacks_imports(self, *, release: object) -> str:
        """it needs an update to {release} for the module's imports"""
    def host_ports(self) -> str:
        """another pod there has the same host port"""
    def hardware(self, *, cause: object) -> str:
        """{cause}"""
    def cannot_restore(self, *, cause: object) -> str:
        """{cause}"""
    def not_ready(self) -> str:
        """not Ready"""
    def unschedulable(self) -> str:
        """cordoned"""
    def selector(self) -> str:
        """node affinity/selector does not match"""
    def i2c_scan(self, *, label: object) -> str:
        """node affinity/selector does not match; I2C discovery needs label {label}"""
    def insufficient(self, *, resource: object) -> str:
        """not enough {resource}"""
    def too_many_pods(self) -> str:
        """its pod limit is reached"""
    def taint(self, *, taint: object) -> str:
        """taint {taint}, which the pod does not tolerate"""
    def excluded(self) -> str:
        """the pod already runs there"""
    def pod_affinity(self) -> str:
        """the pod's affinity rules do not match"""
    def pod_anti_affinity(self) -> str:
        """the pod's anti-affinity rules exclude this node"""
    def pod_repelled(self) -> str:
        """another pod's anti-affinity rules exclude this pod"""
    def capability(self, *, name: object) -> str:
        """no capability {name}"""
    def storage(self) -> str:
        """no node storage"""
    def volume_node(self) -> str:
        """the pod's volume is on another node"""

class Descriptions:
    def configmap_ca(self) -> str:
        """Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters."""

class NamespaceRemaining:
    def resources(self, *, resource: object, count: object) -> str:
        """{resource} has {count} resource instances"""
    def finalizers(self, *, finalizer: object, count: object) -> str:
        """{finalizer} in {count} resource instances"""
    def failures(self, *, count: object, causes: object) -> str:
        """{count} remaining: {causes}"""

class Nodes:
    def unknown_reason(self) -> str:
        """NodeStatusUnknown"""
    def unknown_message(self) -> str:
        """Kubelet stopped posting node status."""
    def unreachable_reason(self) -> str:
        """Unreachable"""
    def unreachable_message(self, *, cause: object) -> str:
        """{cause}. The control plane cannot reach the kubelet; check firewalls and NAT"""
    def reachable_reason(self) -> str:
        """Reachable"""
    def reachable_message(self) -> str:
        """The control plane can reach this node"""
    def pod_not_ready_reason(self) -> str:
        """NodeNotReady"""
    def pod_not_ready_message(self) -> str:
        """Node is not ready"""
    def evicted_reason(self) -> str:
        """DeletionByTaintManager"""
    def evicted_message(self) -> str:
        """Taint manager: deleting due to NoExecute taint"""
    def eviction_reason(self) -> str:
        """EvictionByEvictionAPI"""
    def eviction_message(self) -> str:
        """Eviction API: evicting"""

class Budgets:
    def sufficient(self) -> str:
        """SufficientPods"""
    def insufficient(self) -> str:
        """InsufficientPods"""

class Validation:
    def name_required(self) -> str:
        """name or generateName is required"""
    def dns_subdomain(self) -> str:
        """a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"""
    def path_name(self, *, value: object) -> str:
        """may not be '{value}'"""
    def path_part(self, *, part: object) -> str:
        """may not contain '{part}'"""
    def dns_label(self) -> str:
        """a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')"""
    def qualified_name(self) -> str:
        """name part must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')"""
    def qualified_form(self) -> str:
        """a qualified name must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]') with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')"""
    def name_part_empty(self) -> str:
        """name part must be non-empty"""
    def name_part_long(self, *, limit: object) -> str:
        """name part must be no more than {limit} bytes"""
    def prefix_part_empty(self) -> str:
        """prefix part must be non-empty"""
    def prefix_part(self, *, what: object) -> str:
        """prefix part {what}"""
    def label_value(self) -> str:
        """a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')"""
    def config_key(self) -> str:
        """a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')"""
    def config_key_dots(self) -> str:
        """must not start with '..'"""
    def config_key_twice(self) -> str:
        """duplicate of key present in data"""
    def env_name(self) -> str:
        """a valid environment variable name must consist only of printable ASCII characters other than '='"""
    def finalizer(self) -> str:
        """name is neither a standard finalizer name nor is it fully qualified"""
    def owner_controllers(self, *, first: object, second: object) -> str:
        """Only one reference can have Controller set to true. Found \"true\" in references for {first} and {second}"""
    def owner_banned(self) -> str:
        """is disallowed from being an owner"""
    def too_long(self, *, limit: object) -> str:
        """must be no more than {limit} bytes"""
    def range(self, *, low: object, high: object) -> str:
        """must be between {low} and {high}, inclusive"""
    def not_negative(self) -> str:
        """must be greater than or equal to 0"""
    def positive(self) -> str:
        """must be greater than 0"""
    def immutable(self) -> str:
        """field is immutable"""
    def immutable_data(self) -> str:
        """field is immutable when `immutable` is set"""
    def unique(self) -> str:
        """must be unique"""
    def relative_path(self) -> str:
        """must be a relative path"""
    def path_climbs(self) -> str:
        """must not contain '..'"""
    def path_colon(self) -> str:
        """must not contain ':'"""
    def volume_type_none(self) -> str:
        """must specify a volume type"""
    def volume_type_many(self) -> str:
        """may not specify more than 1 volume type"""
    def value_from_both(self) -> str:
        """may not be specified when `value` is not empty"""
    def value_from_none(self) -> str:
        """must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef` or `secretKeyRef`"""
    def env_from_none(self) -> str:
        """must specify one of: `configMapRef` or `secretRef`"""
    def env_from_many(self) -> str:
        """may not have more than one field specified at a time"""
    def resource_name(self) -> str:
        """must be a standard resource type or fully qualified"""
    def resource_integer(self) -> str:
        """must be an integer"""
    def request_over_limit(self, *, resource: object, limit: object) -> str:
        """must be less than or equal to {resource} limit of {limit}"""
    def request_not_limit(self, *, resource: object, limit: object) -> str:
        """must be equal to {resource} limit of {limit}"""
    def request_no_limit(self) -> str:
        """Limit must be set for non overcommitable resources"""
    def toleration_key(self) -> str:
        """operator must be Exists when `key` is empty, which means \"match all values and all keys\""""
    def toleration_value(self) -> str:
        """value must be empty when `operator` is 'Exists'"""
    def toleration_effect(self) -> str:
        """effect must be 'NoExecute' when `tolerationSeconds` is set"""
    def selector_values(self) -> str:
        """must be specified when `operator` is 'In' or 'NotIn'"""
    def selector_no_values(self) -> str:
        """may not be specified when `operator` is 'Exists' or 'DoesNotExist'"""
    def selector_one_number(self) -> str:
        """must be specified single value when `operator` is 'Lt' or 'Gt'"""
    def pod_update(self) -> str:
        """pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds`"""
    def gates_added(self, *, gate: object) -> str:
        """only deletion is allowed, but found new scheduling gate '{gate}'"""
    def tolerations_added(self) -> str:
        """existing toleration can not be modified except its tolerationSeconds"""
    def deadline_longer(self) -> str:
        """must be less than or equal to previous value"""
    def event_namespace(self) -> str:
        """does not match event.namespace"""
    def selector_operator(self) -> str:
        """not a valid selector operator"""
    def must_be_1(self) -> str:
        """must be 1"""
    def readiness_grace(self) -> str:
        """must not be set for readinessProbes"""
    def handler_none(self) -> str:
        """must specify a handler type"""
    def handler_many(self) -> str:
        """may not specify more than 1 handler type"""
    def header_name(self) -> str:
        """a valid HTTP header must consist of alphanumeric characters or '-' (e.g. 'X-Header-Name', regex used for validation is '[-A-Za-z0-9]+')"""
    def port_characters(self) -> str:
        """must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)"""
    def port_letter(self) -> str:
        """must contain at least one letter (a-z)"""
    def port_hyphens(self) -> str:
        """must not contain consecutive hyphens"""
    def port_ends(self) -> str:
        """must not begin or end with a hyphen"""
    def dns_1035(self) -> str:
        """a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123', regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?')"""
    def dns_wildcard(self) -> str:
        """a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character (e.g. '*.example.com', regex used for validation is '\\*\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"""
    def prefixed_path(self) -> str:
        """must be a domain-prefixed path (such as \"acme.io/foo\")"""
    def prefixed_path_form(self) -> str:
        """a valid path must consist of alphanumeric characters and the punctuation /-._~%!$&'()*+,;=: (e.g. 'foo/bar')"""
    def init_only(self) -> str:
        """may not be set for init containers without restartPolicy=Always"""
    def not_init_policy(self) -> str:
        """may not be set for non-init containers"""
    def file_mode(self) -> str:
        """must be a number between 0 and 0777 (octal), both inclusive"""
    def projection_none(self) -> str:
        """must specify one of: `secret`, `configMap`, `downwardAPI`, `serviceAccountToken`"""
    def item_field_none(self) -> str:
        """one of fieldRef and resourceFieldRef is required"""
    def item_field_both(self) -> str:
        """fieldRef and resourceFieldRef can not be specified simultaneously"""
    def token_seconds(self) -> str:
        """may not specify a duration less than 10 minutes"""
    def path_conflict(self) -> str:
        """conflicting duplicate paths"""
    def percent(self) -> str:
        """a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')"""
    def percent_most(self) -> str:
        """must not be greater than 100%"""
    def selector_empty(self, *, kind: object) -> str:
        """empty selector is invalid for {kind}"""
    def selector_template(self) -> str:
        """`selector` does not match template `labels`"""
    def deadline_owner(self, *, kind: object) -> str:
        """activeDeadlineSeconds in {kind} is not Supported"""
    def recreate_rolling(self) -> str:
        """may not be specified when strategy `type` is 'Recreate'"""
    def surge_both_zero(self) -> str:
        """may not be 0 when `maxSurge` is 0"""
    def daemon_surge_both(self) -> str:
        """may not be set when maxUnavailable is non-zero"""
    def daemon_surge_none(self) -> str:
        """cannot be 0 when maxSurge is 0"""
    def budget_both(self) -> str:
        """minAvailable and maxUnavailable cannot be both set"""
    def progress_deadline(self) -> str:
        """must be greater than minReadySeconds"""
    def job_policy(self) -> str:
        """valid values: \"OnFailure\", \"Never\""""
    def job_indexed(self) -> str:
        """when completion mode is Indexed"""
    def job_indexed_only(self) -> str:
        """requires indexed completion mode"""
    def job_label(self, *, value: object) -> str:
        """must be '{value}'"""
    def job_failures_never(self) -> str:
        """only \"Never\" is supported when podFailurePolicy is specified"""
    def job_completions(self) -> str:
        """can only be modified in tandem with spec.parallelism"""
    def job_failed_indexes(self) -> str:
        """when maxFailedIndexes is specified"""
    def role_ref(self) -> str:
        """cannot change roleRef"""
    def rule_namespaced(self) -> str:
        """namespaced rules cannot apply to non-resource URLs"""
    def rule_both(self) -> str:
        """rules cannot apply to both regular resources and non-resource URLs"""
    def rule_groups(self) -> str:
        """resource rules must supply at least one api group"""
    def rule_resources(self) -> str:
        """resource rules must supply at least one resource"""
    def aggregation_none(self) -> str:
        """at least one clusterRoleSelector required if aggregationRule is non-nil"""
    def access_mode_none(self) -> str:
        """at least 1 access mode is required"""
    def access_mode_alone(self) -> str:
        """may not use ReadWriteOncePod with other access modes"""
    def greater_zero(self) -> str:
        """must be greater than zero"""
    def claim_fixed(self) -> str:
        """spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims"""
    def class_fixed(self, *, field: object) -> str:
        """updates to {field} are forbidden."""
    def claim_source(self) -> str:
        """a volume on a node starts empty; remove this field, and copy the files"""
    def claim_smaller(self) -> str:
        """field can not be less than status.capacity"""
    def cluster_ip_fixed(self) -> str:
        """may not change once set"""
    def cluster_ip_first(self) -> str:
        """first value must match `clusterIP`"""
    def cluster_ip_unset(self) -> str:
        """primary clusterIP can not be unset"""
    def cluster_ip_external(self) -> str:
        """may not be set for ExternalName services"""
    def cluster_ip_none(self, *, type: object) -> str:
        """may not be set to 'None' for {type} services"""
    def cluster_ips_dual(self) -> str:
        """may not hold more than one address: this cluster is not configured for dual-stack services"""
    def ip_family(self) -> str:
        """not configured on this cluster"""
    def ip_families_dual(self) -> str:
        """this cluster is not configured for dual-stack services"""
    def ip_address(self) -> str:
        """must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"""
    def ip_taken(self, *, ip: object) -> str:
        """failed to allocate IP {ip}: provided IP is already allocated"""
    def ip_outside(self, *, ip: object, cidr: object) -> str:
        """failed to allocate IP {ip}: the provided IP ({ip}) is not in the valid range. The range of valid IPs is {cidr}"""
    def ip_full(self) -> str:
        """failed to allocate a serviceIP: range is full"""
    def node_port_taken(self) -> str:
        """provided port is already allocated"""
    def node_port_outside(self, *, low: object, high: object) -> str:
        """provided port is not in the valid range. The range of valid ports is {low}-{high}"""
    def node_port_full(self) -> str:
        """failed to allocate a nodePort: range is full"""
    def node_port_type(self) -> str:
        """may not be used when `type` is 'ClusterIP'"""
    def only_balancer(self) -> str:
        """may only be used when `type` is 'LoadBalancer'"""
    def only_external(self) -> str:
        """may only be set for externally-accessible services"""
    def host_ip(self) -> str:
        """must be a DNS name, not an IP address"""
    def ingress_empty(self) -> str:
        """either `defaultBackend` or `rules` must be specified"""
    def ingress_path(self) -> str:
        """must be an absolute path"""
    def ingress_contains(self, *, part: object) -> str:
        """must not contain '{part}'"""
    def ingress_ends(self, *, part: object) -> str:
        """cannot end with '{part}'"""
    def ingress_backend(self) -> str:
        """resource or service backend is required"""
    def ingress_backends(self) -> str:
        """cannot set both resource and service backends"""
    def ingress_ports(self) -> str:
        """cannot set both port name & port number"""
    def ingress_port_none(self) -> str:
        """port name or number is required"""
    def ingress_class_both(self) -> str:
        """can not be set when the class field is also set"""
    def sidecar(self) -> str:
        """Kube32 waits for each init container to exit; put long-running containers in spec.containers"""
    def no_ephemeral(self) -> str:
        """Kube32 pods do not support ephemeral containers"""
    def note_chars(self, *, limit: object) -> str:
        """can have at most {limit} characters"""
    def module_fixed(self) -> str:
        """may change only together with the pod's image"""
    def release_form(self) -> str:
        """must be a release, as MAJOR.MINOR"""
    def annotation_renamed(self, *, name: object) -> str:
        """rename it to {name}"""
    def digest_form(self) -> str:
        """must be a SHA-256 in lower-case hex"""
    def duration_least(self, *, least: object) -> str:
        """must be {least} or more"""
    def size_between(self, *, least: object, most: object) -> str:
        """must be from {least} to {most} bytes"""
    def topics_many(self, *, count: object, limit: object) -> str:
        """names {count} topics; the limit is {limit}"""
    def topic_form(self, *, limit: object) -> str:
        """names a topic of more than {limit} bytes"""
    def target_for_move(self) -> str:
        """allowed only with the action Move"""
    def checkpoint_fixed(self) -> str:
        """the spec of a Checkpoint is fixed at creation; only cancel can be set to true"""
    def cancel_late(self) -> str:
        """the migration has already finished"""
    def server_owned(self) -> str:
        """only the API server sets it, for an eviction that the pod's disruption budgets allow"""
    def cancel_final(self) -> str:
        """a cancellation cannot be undone"""

class Custom:
    def name(self) -> str:
        """must be spec.names.plural+\".\"+spec.group"""
    def group_dot(self) -> str:
        """should be a domain with at least one dot"""
    def group_own(self) -> str:
        """is reserved for built-in resources"""
    def protected(self) -> str:
        """protected groups must have approval annotation \"api-approved.kubernetes.io\", see https://github.com/kubernetes/enhancements/pull/1111"""
    def dns1035(self) -> str:
        """a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123', regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?')"""
    def mixed_case(self, *, rule: object) -> str:
        """may have mixed case, but should otherwise match: {rule}"""
    def kinds_same(self) -> str:
        """kind and listKind may not be the same"""
    def versions_unique(self) -> str:
        """must contain unique version names"""
    def one_storage(self) -> str:
        """must have exactly one version marked as storage version"""
    def preserve_false(self) -> str:
        """must be false"""
    def schemas_required(self) -> str:
        """schemas are required"""
    def webhook(self) -> str:
        """conversion webhooks are not supported: all versions of a custom resource must have the same fields (strategy None)"""
    def strategy_none_webhook(self) -> str:
        """should not be set when strategy is not set to Webhook"""
    def stored_gone(self, *, version: object) -> str:
        """missing from spec.versions; {version} was previously a storage version, and must remain in spec.versions until a storage migration ensures no data remains persisted in {version} and removes {version} from status.storedVersions"""
    def stored_lacks(self, *, version: object) -> str:
        """must have the storage version {version}"""
    def column_type(self) -> str:
        """must be one of boolean,date,integer,number,string"""
    def column_format(self) -> str:
        """must be one of byte,date,date-time,double,float,int32,int64,password"""
    def columns_many(self, *, count: object, limit: object) -> str:
        """has {count} columns; the limit is {limit}"""
    def path_dot(self) -> str:
        """must be a simple json path starting with ."""
    def path_unreadable(self, *, cause: object) -> str:
        """is not a supported JSON path: {cause}"""
    def path_spec(self) -> str:
        """should be a json path under .spec"""
    def path_status(self) -> str:
        """should be a json path under .status"""
    def path_either(self) -> str:
        """should be a json path under either .spec or .status"""
    def selectable_type(self) -> str:
        """must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed."""
    def selectable_many(self, *, limit: object) -> str:
        """must not have more than {limit} items"""
    def metadata_selectable(self) -> str:
        """must not point to fields in metadata"""
    def root_object(self) -> str:
        """must be object at the root"""
    def type_root(self) -> str:
        """must not be empty at the root"""
    def type_field(self) -> str:
        """must not be empty for specified object fields"""
    def type_item(self) -> str:
        """must not be empty for specified array items"""
    def embedded_object(self) -> str:
        """must be object if x-kubernetes-embedded-resource is true"""
    def embedded_properties(self) -> str:
        """must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields"""
    def embedded_additional(self) -> str:
        """must not be used if x-kubernetes-embedded-resource is set"""
    def root_additional(self) -> str:
        """must not be used at the root"""
    def root_metadata(self) -> str:
        """must not specify anything other than name and generateName, but metadata is implicitly specified"""
    def must_be(self, *, type: object) -> str:
        """must be {type}"""
    def not_supported(self, *, word: object) -> str:
        """{word} is not supported"""
    def unique_items(self) -> str:
        """uniqueItems cannot be set to true since the runtime complexity becomes quadratic"""
    def additional_false(self) -> str:
        """additionalProperties cannot be set to false"""
    def additional_both(self) -> str:
        """additionalProperties and properties are mutual exclusive"""
    def additional_form(self) -> str:
        """must be a schema or true"""
    def items_required(self) -> str:
        """must be specified for arrays"""
    def items_form(self) -> str:
        """items must be a schema object and not an array"""
    def type_null(self) -> str:
        """type cannot be set to null, use nullable as an alternative"""
    def pattern(self, *, cause: object) -> str:
        """must be a valid regular expression, but isn't: error parsing regexp: {cause}"""
    def patterns_large(self, *, limit: object) -> str:
        """the schema's patterns are too complex: the limit is {limit} states in total"""
    def list_type_array(self) -> str:
        """must be array if x-kubernetes-list-type is specified"""
    def list_keys_missing(self) -> str:
        """must not be empty if x-kubernetes-list-type is map"""
    def list_keys_alone(self) -> str:
        """must be map if x-kubernetes-list-map-keys is non-empty"""
    def list_items_object(self) -> str:
        """must be object if parent array's x-kubernetes-list-type is map"""
    def list_key_unknown(self) -> str:
        """entries must all be names of item properties"""
    def list_key_scalar(self) -> str:
        """must be a scalar type if parent array's x-kubernetes-list-type is map"""
    def list_key_required(self) -> str:
        """this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property"""
    def map_type_object(self) -> str:
        """must be object if x-kubernetes-map-type is specified"""
    def set_items_nullable(self, *, type: object) -> str:
        """cannot be nullable when x-kubernetes-list-type is {type}"""
    def nested_empty(self) -> str:
        """must be empty to be structural"""
    def nested_undefined(self) -> str:
        """must be undefined to be structural"""
    def nested_false(self) -> str:
        """must be false to be structural"""
    def nested_known(self, *, path: object) -> str:
        """because it is defined in {path}"""
    def default_pruned(self, *, fields: object) -> str:
        """must not have unknown fields: {fields}"""
    def default_metadata(self, *, cause: object) -> str:
        """must result in valid metadata: {cause}"""
    def depth(self, *, limit: object) -> str:
        """the schema has more than {limit} levels"""
    def rules_unevaluated(self, *, path: object, count: object) -> str:
        """{path}.x-kubernetes-validations: CEL rules are stored but not evaluated (fields with rules: {count})"""
    def deprecated(self, *, group: object, version: object, kind: object) -> str:
        """{group}/{version} {kind} is deprecated"""
    def deprecated_newer(self, *, group: object, version: object, kind: object, newer: object) -> str:
        """{group}/{version} {kind} is deprecated; use {group}/{newer} {kind}"""
    def object_size(self, *, plural: object, size: object, limit: object) -> str:
        """{plural}: the object has {size} bytes; the limit is {limit}"""
    def defaults_size(self, *, plural: object, limit: object) -> str:
        """{plural}: the object exceeds {limit} bytes after defaulting"""
    def scale_missing(self, *, path: object) -> str:
        """the spec replicas field \"{path}\" does not exist"""
    def validation_steps(self, *, limit: object) -> str:
        """schema validation takes more than {limit} steps"""
    def strategic_patch(self) -> str:
        """the body of the request was in an unknown format - accepted media types include: application/json-patch+json, application/merge-patch+json, application/apply-patch+yaml"""
    def terminating_create(self) -> str:
        """create not allowed while custom resource definition is terminating"""
    def name_in_use(self, *, name: object) -> str:
        """\"{name}\" is already in use"""
    def no_conflicts(self) -> str:
        """no conflicts found"""
    def names_accepted(self) -> str:
        """the initial names have been accepted"""
    def names_not_accepted(self) -> str:
        """not all names are accepted"""
    def terminating(self) -> str:
        """CustomResource deletion is in progress"""
    def approved(self, *, url: object) -> str:
        """approved in {url}"""
    def unapproved(self, *, url: object) -> str:
        """not approved: {url}"""

class Journal:
    def failed(self, *, cause: object) -> str:
        """the journal failed, and the store accepts no more writes: {cause}"""
    def full(self, *, live: object, capacity: object, growth: object, biggest: object) -> str:
        """the store is full: {live} of {capacity} bytes are in use, and the write needs {growth} more; the largest keys are {biggest}"""

class Store:
    def conflict(self, *, expected: object, found: object) -> str:
        """revision {expected} was expected, but {found} is stored"""
    def not_found(self) -> str:
        """not found"""
    def exists(self, *, revision: object) -> str:
        """already exists, with revision {revision}"""
    def too_large(self, *, size: object, limit: object) -> str:
        """the object has {size} bytes; the limit is {limit}"""
    def not_json(self, *, cause: object) -> str:
        """the object cannot be stored as JSON: {cause}"""
    def memory(self) -> str:
        """not enough memory to store the object; delete unused objects and retry"""
    def partial(self) -> str:
        """the journal's objects do not fit in memory; the store is read-only until it restarts with more memory"""

class Warnings:
    def no_effect(self, *, path: object, why: object) -> str:
        """{path} has no effect: {why}"""
    def limited_effect(self, *, path: object, why: object) -> str:
        """{path} has a limited effect: {why}"""
    def cpu_limit(self) -> str:
        """it is the default request, but the pod is not throttled"""
    def capability(self) -> str:
        """Kube32 has no such capability"""
    def telemetry(self) -> str:
        """nothing publishes the topic kube32.cluster"""
    def label(self, *, name: object) -> str:
        """label {name} has no effect: Kube32 reads only pod-security.kubernetes.io/enforce"""
    def annotation(self, *, name: object) -> str:
        """annotation {name} has no effect: Kube32 does not recognize it"""
    def no_shell(self, *, shell: object) -> str:
        """WebAssembly pods have no shell, so {shell} is not run; a WASI program only gets the command as argv"""
    def load_balancer(self) -> str:
        """spec.type LoadBalancer: there is no load balancer here, so EXTERNAL-IP stays <pending>; use the Service's NodePort"""
    def annotation_idle(self, *, name: object, why: object) -> str:
        """annotation {name} has no effect yet: {why}"""
    def restores(self, *, annotation: object, checkpoint: object) -> str:
        """annotation {annotation} was kept: the pod is migrating with the state in Checkpoint {checkpoint}; to stop that, set its spec.cancel"""
    def image(self, *, path: object) -> str:
        """{path} changed: the container restarts with the new module and without its state"""

class Console:
    def fact(self, *, command: object, name: object, value: object) -> str:
        """K32_{command}:{name}={value}"""
    def ok(self, *, command: object) -> str:
        """K32_OK:{command}"""
    def unknown(self, *, command: object, known: object) -> str:
        """K32_ERR:unknown command \"{command}\"; the commands are {known}"""
    def too_long(self, *, limit: object) -> str:
        """K32_ERR:a line may have at most {limit} bytes"""
    def no_command(self, *, known: object) -> str:
        """K32_ERR:commands begin with K32_CMD: ; the commands are {known}"""
    def busy(self, *, limit: object) -> str:
        """K32_ERR:{limit} terminals are already connected"""
    def at(self, *, path: object, cause: object) -> str:
        """--console {path}: {cause}"""
    def no_socket(self) -> str:
        """the file already exists and is not a socket"""
    def in_use(self) -> str:
        """another process is listening on it"""
    def no_terminal(self) -> str:
        """the device is not a terminal"""
    def no_objects(self) -> str:
        """none, this node stores no objects"""
    def refused(self, *, command: object, cause: object) -> str:
        """K32_ERR:{command}: {cause}"""
    def boot(self, *, node: object, version: object) -> str:
        """K32_BOOT:node={node} version={version}"""
    def setting_name(self, *, limit: object) -> str:
        """a name must have at most {limit} lower case letters, digits, '-' and '.', and begin and end with a letter or digit"""
    def setting_wifi(self) -> str:
        """expected <network>:<password>: a name of at most 32 bytes, and a password of 8 to 63 bytes or 64 hex digits (none for an open network), without zero bytes; K32_CMD:WIFIHEX takes both in hex, for a name with ':'"""
    def setting_token(self) -> str:
        """expected the token that `kube32-sim invite` or `kube32-cli node add` prints, without spaces"""
    def setting_address(self) -> str:
        """expected <ip>:<port>, such as 192.168.1.5:7000"""

class Board:
    def starting(self) -> str:
        """starting"""
    def no_server(self) -> str:
        """no control plane is set: send K32_CMD:API:<url> and K32_CMD:TOKEN:<token>, which `kube32-sim invite` prints"""
    def control_plane(self) -> str:
        """the role is control-plane, which this image or board does not support; flash an image that does, or delete its cluster with kube32-build provision URL --token TOKEN --change-role"""
    def no_network(self) -> str:
        """the network is not connected yet"""
    def no_wifi(self) -> str:
        """Wi-Fi is not configured: send K32_CMD:WIFI:<network>:<password>"""
    def wifi_not_found(self, *, network: object) -> str:
        """the Wi-Fi network \"{network}\" was not found: check its name, and that it is in range on 2.4 GHz"""
    def wifi_password(self, *, network: object) -> str:
        """the Wi-Fi network \"{network}\" rejected the password"""
    def wifi_security(self, *, network: object) -> str:
        """wrong security mode for the Wi-Fi network \"{network}\": give a password for WPA2 or WPA3 Personal, and none for an open network"""
    def wifi_failed(self, *, network: object, reason: object) -> str:
        """cannot connect to the Wi-Fi network \"{network}\" (driver reason {reason})"""
    def no_address(self) -> str:
        """the network is connected, but its DHCP server has assigned no address"""
    def driver_failed(self) -> str:
        """the network driver cannot be started"""
    def silent_driver(self) -> str:
        """the control plane is not responding: restarting the network driver"""
    def silent_board(self) -> str:
        """the network is still down: saving the pods and restarting"""
    def restarting(self) -> str:
        """restarting"""
    def miscomputes(self) -> str:
        """the interpreter failed its self-test: the compiler or one of its flags miscompiled this firmware"""
    def joins(self, *, server: object) -> str:
        """joining {server}"""
    def ready(self) -> str:
        """ready"""
    def again(self, *, cause: object, seconds: object) -> str:
        """{cause}; retrying in {seconds} s"""
    def safe(self, *, count: object) -> str:
        """the board crashed {count} times in a row shortly after booting, so it is in safe mode and runs no pods; K32_CMD:REBOOT boots it normally"""

class Firmware:
    def none(self, *, node: object) -> str:
        """node {node} does not support OTA updates: it has no second firmware slot"""
    def sha256(self) -> str:
        """sha256: expected the image's SHA-256 as 64 hex digits"""
    def length(self) -> str:
        """a firmware image requires a nonzero Content-Length"""
    def too_large(self, *, size: object, node: object, room: object) -> str:
        """the image ({size} bytes) exceeds the OTA slot of node {node} ({room} bytes)"""
    def wrong_chip(self, *, found: object, node: object, expected: object) -> str:
        """the image is for {found}, but the platform of node {node} is {expected}"""
    def no_image(self, *, expected: object) -> str:
        """not a firmware image: it has no {expected} image header"""
    def under_way(self, *, node: object) -> str:
        """node {node} is already receiving an update"""
    def on_trial(self, *, node: object, seconds: object) -> str:
        """node {node} is still verifying its firmware; retry after it has been Ready for {seconds} s"""
    def moving(self, *, pod: object) -> str:
        """pod {pod} is migrating; retry after the migration"""
    def unsigned(self, *, node: object) -> str:
        """plaintext node {node} needs the API server's signature on an update; retry with kube32-build update"""
    def no_key(self, *, node: object) -> str:
        """plaintext node {node} has no OTA key; run `kube32-cli node add {node}` and provision it again"""
    def cut(self, *, found: object, size: object) -> str:
        """the image ended after {found} of {size} bytes; the node keeps its current firmware"""
    def changed(self, *, found: object, expected: object) -> str:
        """the image has the SHA-256 {found} instead of {expected}; the node keeps its current firmware"""
    def not_noted(self, *, node: object, cause: object) -> str:
        """node {node} cannot record the pending update, and keeps its current firmware: {cause}"""
    def never_ready(self, *, seconds: object, minutes: object) -> str:
        """the node did not stay Ready for {seconds} s in its first {minutes} minutes"""
    def ended(self, *, code: object) -> str:
        """it exited with code {code}"""
    def killed(self, *, signal: object) -> str:
        """it was killed by signal {signal}"""
    def hung(self) -> str:
        """it hung"""
    def reset(self) -> str:
        """the node restarted before verification"""
    def crashed(self) -> str:
        """it crashed"""
    def trial_reason(self) -> str:
        """Verifying"""
    def trial(self, *, version: object, seconds: object) -> str:
        """firmware {version} is pending verification until the node has been Ready for {seconds} s"""
    def good_reason(self) -> str:
        """UpToDate"""
    def good(self, *, version: object, slot: object) -> str:
        """firmware {version} runs from slot {slot}"""
    def back_reason(self) -> str:
        """RolledBack"""
    def back(self, *, version: object, cause: object) -> str:
        """firmware {version} was rolled back: {cause}"""

class Texts:
    admission: Admission
    backup: Backup
    capacity: Capacity
    card: Card
    causes: Causes
    code: Code
    devices: Devices
    egress: Egress
    fit: Fit
    hardware: Hardware
    identity: Identity
    image_data: ImageData
    links: Links
    migration: Migration
    mistakes: Mistakes
    mqtt: Mqtt
    oci: Oci
    protections: Protections
    requests: Requests
    roles: Roles
    signing: Signing
    sockets: Sockets
    streams: Streams
    tls: Tls
    workloads: Workloads
    blockers: Blockers
    refusals: Refusals
    module_refusals: ModuleRefusals
    storage: Storage
    traps: Traps
    events_combined: EventsCombined
    reasons: Reasons
    statuses: Statuses
    node_conditions: NodeConditions
    routes: Routes
    probes: Probes
    answers: Answers
    failures: Failures
    scheduling: Scheduling
    node_refusals: NodeRefusals
    descriptions: Descriptions
    namespace_remaining: NamespaceRemaining
    nodes: Nodes
    budgets: Budgets
    validation: Validation
    custom: Custom
    journal: Journal
    store: Store
    warnings: Warnings
    console: Console
    board: Board
    firmware: Firmware
    def __call__(self, section: str, name: str, /, **fields: object) -> str:
        """A text whose name is known only at run time: mypy cannot check it."""

text: Texts
