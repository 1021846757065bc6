# Every text that both sides print. {fields} are filled in by name. Texts taken from the specification are its own.
# Python prints one with text.section.name(field=...), C++ with text::section::name and the arguments that
# kube32_build/generate/message_arguments.yaml lists. After a change here, run `make format` to update that list and texts.pyi.

checkpoint_phases: [Pending, Saving, Saved, Moving, Completed, Failed]
checkpoint_actions: [Save, Move]
checkpoint_triggers: [periodic, eviction, memory-pressure, placement, import]

# Found by the control plane from the pod's spec, or by the node.
blockers:
  grant_resource:      "grant {resource}"
  grant_capability:    "grant capability {name}"
  grant_i2c:           "grant kube32.io/i2c-device"
  volume_claim:        "volume claim {claim} on node storage"
  host_port:           "host port {port}"
  migration_never:     "annotation kube32.io/migration: Never"
  entry_point:         "entry point {export} runs on its own thread"
  open_file:           "open file {path} (descriptor {fd})"
  call_running:        "call {export} still running after {ms} ms"
  dropped_data:        "dropped data segment {index}"
  dropped_elem:        "dropped element segment {index}"
  restarted:           "container restarted during the snapshot"
  many_containers:     "the pod has {count} containers, but a snapshot holds only one"
  not_running:         "container {container} is not running"
  foreign_function:    "table {table} entry {index} holds a function of another module"
  state_unreadable:    "the node cannot read the workload's saved state"
  spec_stays:          "the node cannot delete the pod's stored spec, so the pod could start again here after a power cut"
  digest_differs:      "the pod runs module {running}, but its spec names {named}"
  digest_missing:      "module {digest} is no longer stored"
  empty_dir:           "emptyDir volume {volume} has {found} {unit}, and a snapshot holds at most {limit} (annotation kube32.io/empty-dir: Discard moves the pod without them)"
  empty_dir_file:      "emptyDir volume {volume}: {path} is neither a file nor a directory (annotation kube32.io/empty-dir: Discard migrates the pod without it)"
  empty_dir_fault:     "emptyDir volume {volume} cannot be read: {cause}"
  config_bytes:        "what the pod got from ConfigMaps and Secrets has {found} bytes, and a snapshot holds at most {limit}"

# Why a snapshot is refused; each follows "cannot restore the snapshot: " where a restore fails.
refusals:
  prefix:            "cannot restore the snapshot: {cause}"
  magic:             "the snapshot does not begin with K32S"
  version:           "the snapshot has version {version}, but only {supported} is supported"
  flags:             "the snapshot has unsupported flags {flags}"
  image:             "the snapshot was taken from module {found}, but the pod runs {expected}"
  memory_limit:      "the pod's memory limit allows {limit} bytes, the snapshot holds {found}"
  memory_shape:      "the snapshot's memory of {bytes} bytes does not match its {pages} pages"
  memory_section:    "the MEMORY section has {found} bytes, but the header declares {expected}"
  memory_missing:    "the snapshot has no MEMORY section"
  memory_minimum:    "the snapshot's memory of {found} bytes is below the module's minimum of {expected}"
  memory_maximum:    "the snapshot's memory of {found} pages exceeds the module's maximum of {expected}"
  globals_missing:   "the snapshot has no GLOBALS section, but the module has {expected} mutable globals"
  global_mismatch:   "global {index} of type {found} does not match the module"
  globals_count:     "the snapshot's {found} mutable globals do not match the module's {expected}"
  table_missing:     "the snapshot has no TABLE section for table {index} of the module"
  table_mismatch:    "table {index} with {found} entries does not match the module"
  table_entry:       "table {index} entry {entry} names function {function}, which does not match the module"
  global_function:   "global {index} names function {function}, which does not match the module"
  duplicate_section: "section {name} appears twice"
  duplicate_table:   "table {index} appears twice"
  section_length:    "section {name} of {length} bytes is not well formed"
  section_limit:     "section {name} has {found} {unit}, the limit is {limit}"
  section_count:     "the snapshot declares {found} sections; the limit is {limit}"
  text_utf8:         "section {name} holds text that is not UTF-8"
  channel_handle:    "channel handle {handle} appears twice or is 0"
  channel_range:     "channel handle {handle} is not a positive i32"
  global_order:      "global {index} appears twice or out of order"
  global_bits:       "global {index} of type {type} has the value {bits}, which does not fit"
  trailer:           "the snapshot's trailer does not match its contents (damaged in transfer or storage)"
  truncated:         "the stream ends before the trailer"
  trailing:          "at least {count} bytes follow the snapshot's trailer"
  no_data:           "checkpoint {name} has no data"
  restored_trap:     "k32_restored failed: {cause}"
  entry_kind:        "section {name} has an entry of the unknown kind {kind}"
  file_path:         "section {name} has the path \"{path}\", which is not in one of the pod's volumes"
  file_room:         "the snapshot has {found} {unit} for volume {volume}, which holds at most {limit}"
  file_fault:        "the file \"{path}\" cannot be put in place: {cause}"

# Why a module is refused; each follows "module refused: ".
module_refusals:
  prefix:            "module refused: {cause}"
  magic:             "not a WebAssembly module"
  component:         "a WebAssembly component, not a core module; build for wasm32-wasip1, not wasip2"
  truncated:         "section {section} at byte {offset} is truncated"
  malformed:         "section {section} at byte {offset}: {what}"
  invalid:           "not valid: {what}"
  too_large:         "it has {found} bytes; the limit is {limit}"
  feature:           "uses {feature}, which Kube32 does not support; turn it off in the compiler"
  import_module:     "imports {module}.{name}; only functions of env and WASI preview 1 can be imported: build for wasm32-wasip1, without JavaScript bindings"
  import_kind:       "imports {kind} {module}.{name}; only functions of env and WASI preview 1 can be imported: link statically, without --import-memory or threads"
  import_type:       "imports env.{name} as {found}, but the pod ABI expects {expected}; rebuild the module with the current SDK"
  wasi_type:         "imports WASI's {name} as {found}; declare it as {expected}"
  memory_none:       "defines no memory"
  memory_many:       "defines {count} memories, but must define one"
  export_type:       "export {name} has type {found}, but the pod ABI expects {expected}; rebuild the module with the current SDK"
  export_kind:       "export {name} is a {found}, but the pod ABI expects a function"
  no_export:         "exports none of {names}; export k32_handle, or build a program with main for wasm32-wasip1"
  tables:            "defines {count} tables; the limit is {limit}"
  table_elements:    "table {index} declares {found} entries; the limit is {limit}"
  memory_limit:      "declares {declared} pages of memory, but the memory limit of {limit} bytes allows {pages}; raise limits.memory, or link with a smaller stack (-z stack-size=8192)"
  data_limit:        "data segment {index} ends at byte {end}, beyond the memory limit of {limit} bytes; raise limits.memory"
  digest:            "its SHA-256 is {found}, but kube32.io/wasm-sha256 is {expected}"
  inline_missing:    "image {image} needs its module in this annotation, in base64; kube32-cli deploy puts it there"
  inline:            "annotation kube32.io/wasm-base64: {cause}"
  inline_base64:     "not base64: {what}"
  inline_gone:       "no module with {digest} is stored in this cluster; include the module itself, in base64"
  program_gone:      "the Python program {reference} is not stored in this cluster; run kube32-cli deploy"
  inline_form:       "must be a module in base64; send the object as JSON, YAML or protobuf"

# Files of a node's storage: nodes/<node>/proxy/storage/<path>.
storage:
  none:              "node {node} has no storage; a board needs a microSD card"
  path:              "\"{path}\" is not a valid path: use names of letters, digits, \".\", \"_\" and \"-\", with \"/\" between them, {limit} bytes at most"
  volume_path:       "\"{path}\" is not a valid path in a volume: use names other than \".\" and \"..\", with \"/\" between them, {limit} bytes at most"
  missing:           "\"{path}\" is not on the storage of node {node}"
  folder:            "\"{path}\" is a directory, or one of its parents is a file"
  not_empty:         "the directory \"{path}\" is not empty"
  too_large:         "the file has {found} bytes; the limit is {limit}"
  failed:            "storage error on node {node}: {cause}"

# Why a call ended early; statuses.trap and statuses.budget say which call.
traps:
  memory_bounds:     "out of bounds memory access"
  table_bounds:      "out of bounds table access"
  stack:             "call stack exhausted"
  null_element:      "indirect call to an empty table entry"
  signature:         "indirect call with the wrong function type"
  integer_overflow:  "integer overflow"
  divide_by_zero:    "integer divide by zero"
  conversion:        "invalid conversion to integer"
  unreachable:       "unreachable"
  deadline:          "ran longer than {ms} ms"
  interrupted:       "terminated by the node"
  fault:             "host function {function} failed: {cause}"
  memory_limit:      "out of memory (the limit is {limit} bytes): {cause}"
  memory_node:       "out of memory (node memory is exhausted): {cause}"
  not_offered:       "call to unsupported import {function}; update the node, or rebuild the module without it"
  returned:          "{export} returned {result}"
  other:             "{cause}"
  # Where that was. Without names and lines: function 5 (module byte 0x1a2).
  place:             "{function} ({where})"
  function:          "function {index}"
  byte:              "module byte {offset}"

# Event reasons and texts. type is Normal unless said.
events:
  Checkpointed:     {message: "Saved state to checkpoint {checkpoint} ({bytes} bytes)"}
  CheckpointFailed: {type: Warning, message: "Checkpoint {checkpoint} failed: {cause}"}
  CheckpointDropped: {type: Warning, message: "The snapshot pool is full and dropped the pod's periodic checkpoint; if its node fails before the next one, it restarts without state"}
  CheckpointDeleted: {type: Warning, message: "The pod's only periodic checkpoint was deleted; if its node fails before the next one, it restarts without state"}
  Moving:           {message: "Migrating from {source} to {target} with checkpoint {checkpoint}"}
  WaitsForNode:     {message: "Left {source} with its state saved in checkpoint {checkpoint}; it resumes when a node has capacity"}
  MovesFromSource:  {type: Warning, reason: Moving, message: "Migrating from {source} to {target}: the only copy of its state is on {source}, because the snapshot pool is full. Keep {source} running until the pod resumes"}
  WaitsWithSource:  {type: Warning, reason: WaitsForNode, message: "Waiting for a node with capacity. The only copy of the pod's state is on {source}, because the snapshot pool is full. Keep {source} running until the pod resumes"}
  Moved:            {message: "Migrated from {source} to {target} in {ms} ms from the freeze"}
  MoveFailed:       {type: Warning, message: "Migration with checkpoint {checkpoint} failed: {cause}"}
  Restored:         {message: "Restored on {node} from checkpoint {checkpoint}, {age} old"}
  RestoredFromDisk: {reason: Restored, message: "Resumed container {container} from the state saved when node {node} stopped, {age} ago"}
  ReturnBlocked:    {type: Warning, message: "Cannot return to its home node: {cause}"}
  RestartingAtHome: {type: Warning, message: "Deleting the pod, which does not run on its temporary node, so that it restarts on its home node {node}"}
  StaleState:       {type: Warning, message: "Starting without its newest saved state, which could not be copied from node {node}"}
  WaitsForState:    {type: Warning, message: "No pod is created until node {node} is Ready and has received the saved state"}
  CallEnded:        {type: Warning, message: "Ended a call that the pod was waiting for, because its node is drained or stops"}
  FilesLeftBehind:  {type: Warning, message: "A snapshot omits some files: {cause}"}
  ConfigLeftBehind: {type: Warning, message: "The snapshot omits {found} bytes of ConfigMap and Secret data (limit {limit}); a restore reads them from the cluster again"}
  EvictionBlocked:  {type: Warning, message: "Not evicted, because its state would be lost: {cause}. Fix that and drain again, or delete the pod"}
  StateLost:        {type: Warning, message: "Container {container} restarted without state: {cause}"}
  StateLostForGood: {type: Warning, reason: StateLost, message: "Container {container} lost its state, and its restartPolicy is Never: {cause}"}
  DeletedWithNode:  {type: Warning, reason: StateLost, message: "Deleted with its state, because node {node} was deleted and did not register again within {seconds} s"}
  PinDrivenAtBoot:  {type: Warning, message: "Granted GPIO {pin}, which the chip drives high at every boot; use another pin for a relay or other load"}
  EventDropped:     {type: Warning, message: "Dropped an event of topic \"{topic}\" on node {node}: {cause}"}
  EvictedAfresh:    {type: Warning, reason: StateLost, message: "Evicted without its state, because it cannot migrate: {cause}"}
  Scheduled:        {message: "Successfully assigned {namespace}/{pod} to {node}"}
  FailedScheduling: {type: Warning, message: "{cause}"}
  Pulling:          {message: "Pulling image \"{image}\""}
  Pulled:           {message: "Module {digest} of image \"{image}\" is present ({bytes} bytes)"}
  Failed:           {type: Warning, message: "{cause}"}
  InspectFailed:    {type: Warning, message: "Failed to apply default image tag \"{image}\": {cause}"}
  Created:          {message: "Created container {container}"}
  Started:          {message: "Started container {container}"}
  BackOff:          {type: Warning, message: "Back-off restarting failed container {container} in pod {pod}"}
  BackOffPull:      {type: Warning, reason: BackOff, message: "Back-off pulling image \"{image}\""}
  Killing:          {message: "Stopping container {container}"}
  KillingChanged:   {reason: Killing, message: "Container {container} definition changed, will be restarted"}
  RestoreError:     {type: Warning, message: "{cause}"}
  Unhealthy:        {type: Warning, message: "{cause}"}
  FailedMount:      {type: Warning, message: "MountVolume.SetUp failed for volume \"{volume}\" : {cause}"}
  DeadlineExceededPod: {reason: DeadlineExceeded, message: "{cause}"}
  HandlerFailed:    {type: Warning, message: "{cause}"}
  VolumeNearlyFull: {type: Warning, message: "The volume at {path} is nine tenths full; delete old files, or writes will fail"}
  FailedPostStartHook: {type: Warning, message: "PostStartHook failed: {cause}"}
  FailedPreStopHook:   {type: Warning, message: "PreStopHook failed: {cause}"}
  KillingUnhealthy: {reason: Killing, message: "{cause}"}
  NodeReady:        {message: "Node {node} status is now: NodeReady"}
  NodeNotReady:     {message: "Node {node} status is now: NodeNotReady"}
  RegisteredNode:   {message: "Node {node} event: Registered Node {node} in Controller"}
  Starting:         {message: "Starting kubelet."}
  PlaintextEgress:  {type: Warning, message: "This node has no TLS: its pods' https:// calls are readable on their way to the control plane"}
  FirmwareUpdating: {message: "Rebooting into firmware {version} (slot {slot}), pending verification"}
  FirmwareUpdated:  {message: "Firmware {version} is verified: the node has been Ready for {seconds} s"}
  FirmwareCrashed:  {type: Warning, message: "The firmware crashed: {description}"}
  FirmwareRolledBack: {type: Warning, message: "Firmware {version} was rolled back: {cause}"}
  ScalingReplicaSet: {message: "Scaled {direction} replica set {name} from {before} to {now}"}
  FailedCreate:     {type: Warning, message: "Error creating: {cause}"}
  SuccessfulCreate: {message: "Created pod: {pod}"}
  DeviceUnhealthy:  {reason: Unhealthy, type: Warning, message: "{cause}"}
  OutputMayBeOn:    {type: Warning, message: "{problems}"}
  RulesRestarted:   {type: Warning, message: "Pod {pod} was deleted, and is replaced. To stop its rules, use kube32-cli rules delete"}
  DeviceHealthy:    {reason: Healthy, message: "The driver has a reading again"}
  SuccessfulDelete: {message: "Deleted pod: {pod}"}
  FailedDelete:     {type: Warning, message: "Error deleting: {cause}"}
  SucceededDaemonPod: {message: "Found succeeded daemon pod {namespace}/{pod} on node {node}, will try to delete it"}
  FailedDaemonPod:  {type: Warning, message: "Found failed daemon pod {namespace}/{pod} on node {node}, will try to kill it"}
  JobCompleted:     {reason: Completed, message: "Job completed"}
  JobSuspended:     {reason: Suspended, message: "Job suspended"}
  JobResumed:       {reason: Resumed, message: "Job resumed"}
  BackoffLimitExceeded: {type: Warning, message: "Job has reached the specified backoff limit"}
  DeadlineExceeded: {type: Warning, message: "Job was active longer than specified deadline"}
  PodFailurePolicy: {type: Warning, message: "{cause}"}
  FailedIndexes:    {type: Warning, message: "Job has failed indexes"}
  MaxFailedIndexesExceeded: {type: Warning, message: "Job has exceeded the specified maximal number of failed indexes"}
  OwnerRefInvalidNamespace: {type: Warning, message: "ownerRef {owner} does not exist in namespace \"{namespace}\""}
  PodNodeNotReady:  {type: Warning, reason: NodeNotReady, message: "Node is not ready"}
  DeletingPod:      {reason: TaintManagerEviction, message: "Marking for deletion Pod {namespace}/{pod}"}
  CancelDeletion:   {reason: TaintManagerEviction, message: "Cancelling deletion of Pod {namespace}/{pod}"}
  WaitForFirstConsumer: {message: "waiting for first consumer to be created before binding"}
  NoVolume:         {reason: FailedBinding, message: "no persistent volumes available for this claim and no storage class is set"}
  ProvisioningFailed: {type: Warning, message: "storageclass.storage.k8s.io \"{storage_class}\" not found; kubectl get storageclass lists the classes, and a PVC without a class gets the default"}
  NodePortTaken:    {type: Warning, message: "{cause}"}
  NodePortOpen:     {message: "{cause}"}
  NoListener:       {type: Warning, message: "No node listens for Ingress requests. Start one with --ingress HOST:PORT, or use the Service's NodePort"}
  UnknownClass:     {type: Warning, message: "No controller serves the class \"{ingress_class}\": there is no such IngressClass. Omit ingressClassName, or set it to {known}"}
  NotServed:        {type: Warning, message: "Closed to outside requests, because a protection cannot be enforced: {cause}"}
  ClaimInUse:       {message: "The PVC will be deleted when these pods have terminated: {pods}"}
  ClaimDataHeld:    {type: Warning, reason: FailedDelete, message: "The volume will be deleted when node {node} and its storage are available again. To abandon it: kubectl delete node {node}"}
  ExternalProvisioning: {message: "Waiting for a volume to be created by the external provisioner \"{provisioner}\""}
  ProvisioningSucceeded: {message: "Successfully provisioned volume {volume}"}

events_combined:
  message: "(combined from similar events): {message}"

# Container waiting and terminated reasons, pod reasons and messages.
reasons:
  container_creating: ContainerCreating
  crash_loop: CrashLoopBackOff
  run_lost: Restoring
  image_invalid: InvalidImageName
  image_pull: ErrImagePull
  image_backoff: ImagePullBackOff
  config_error: CreateContainerConfigError
  no_memory: OutOfmemory
  no_slot: OutOfpods
  out_of_memory: OOMKilled
  completed: Completed
  error: Error
  restore_error: RestoreError
  start_error: StartError
  trap: Error
  frozen: Frozen
  containers_not_ready: ContainersNotReady
  not_initialized: ContainersNotInitialized
  gates_not_ready: ReadinessGatesNotReady
  pod_completed: PodCompleted
  pod_failed: PodFailed
  pod_initializing: PodInitializing
  deadline: DeadlineExceeded
  unschedulable: Unschedulable

statuses:
  firewall:          "[FIREWALL] denied {function}: the pod does not request {grant}"
  firewall_unit:     "[FIREWALL] denied {function}({unit}): the pod's grants do not cover this pin, channel, bus or address"
  event_too_large:   "[LIMIT] a message of {size} bytes was not published: this node's limit is {limit} bytes"
  args_unused:       "[kube32] command and args have no effect: the module does not import WASI's args_get"
  no_response:       "[kube32] no response to {method} {target}: k32_handle returned without k32_resp_begin"
  no_buffer:         "[kube32] no response to {method} {target}: k32_alloc returned no buffer for the request"
  crash_loop:        "back-off {seconds}s restarting failed container={container} pod={pod}_{namespace}({uid})"
  image_invalid:     "image \"{image}\" is not the name of a module, such as wasm://counter or counter"
  image_not_stored:  "the node's storage has no images/{file}.wasm, and the cluster has no module \"{name}\"; push it: kube32-cli push FILE --name {name}[:TAG] --node NODE"
  image_missing:     "module \"{name}\" not found; push it: kube32-cli push FILE --name {name} (images are WebAssembly modules here, not containers)"
  image_no_data:     "module \"{name}\" has no data yet; use kube32-cli push"
  image_digest:      "module \"{name}\" with digest {digest} is no longer stored"
  image_backoff:     "Back-off pulling image \"{image}\": {cause}"
  frozen:            "the pod is frozen"
  containers_not_ready: "containers with unready status: [{containers}]"
  trap:              "wasm trap: {cause} in {export}"
  budget:            "wasm trap: {export} ran longer than {ms} ms (kube32.io/execution-budget)"
  trap_at:           "{trap}, at {place}"
  trap_frame:        "[kube32]   at {place}"
  ended:             "[kube32] exit code {code}: {cause}"
  exit:              "exit code {code}"
  returned:          "entry point returned {code}"
  interrupted:       "killed while {export} was running"
  host_fault:        "internal node error while running {export}: {cause}"
  lost:              "the node restarted and the container's state is gone"
  run_lost:          "the node has restarted: the container resumes from its latest periodic checkpoint"
  no_checkpoint:     "node {node} stopped without saving its state, and the pod has no periodic checkpoint"
  disk_full:         "the disk is full: pod {pod} cannot be saved. Free disk space within {seconds} s, or its state is lost"
  not_saved:         "node {node} stopped without saving its state"
  not_kept:          "its state could not be saved when node {node} stopped: {cause}"
  event_queue_full:  "the container's queue is full ({limit} events, or {held} while frozen)"
  event_no_channel:  "the channel is full, or the event is too large for it"
  event_no_memory:   "the node is out of memory"
  resumed_offline:   "the control plane is unreachable: node {node} is starting the pods that are safe to run offline"
  program_missing:   "cannot download the Python program: {cause}"
  call_ended: "ended a call that pod {pod} was waiting for; the pod sees a lost connection"
  no_last_checkpoint: "the control plane took no final checkpoint of pod {pod}; on another node it would resume from its last periodic one"
  state_discarded:   "discarding the saved state of pod {pod}: the pod was deleted or replaced while node {node} was stopped"
  log_dropped:       "{count} log lines dropped: more than {limit} per second"
  configmap_missing: "configmap \"{name}\" not found"
  secret_missing:    "secret \"{name}\" not found"
  configmap_key:     "couldn't find key {key} in ConfigMap {namespace}/{name}"
  secret_key:        "couldn't find key {key} in Secret {namespace}/{name}"
  volume_key:        "references non-existent config key: {key}"
  field_unknown:     "unsupported fieldPath: {path}"
  volume_missing:    "volume mount {mount} names volume \"{volume}\", which the pod does not have"
  volume_type:       "volume \"{volume}\" has an unsupported type; use configMap, secret, downwardAPI, projected, emptyDir or persistentVolumeClaim"
  volume_storage:    "volume \"{volume}\" needs node storage, and node {node} has none; a board needs a microSD card"
  volume_path:       "volume \"{volume}\": \"{path}\" is outside the volume"
  claim_missing:     "persistentvolumeclaim \"{name}\" not found"
  claim_unbound:     "persistentvolumeclaim \"{name}\" is not bound"
  unhealthy:         "terminated because its liveness or startup probe failed"
  hook_failed:       "terminated because its postStart hook failed"
  init_stays:        "init container {container}: its module has no entry point (_start, app_main or main), so it would never exit"
  sub_path_variable: "subPathExpr \"{path}\" names a variable that is not set"
  gate_missing:      "corresponding condition of pod readiness gate \"{gate}\" does not exist."
  gate_false:        "the status of pod readiness gate \"{gate}\" is not \"True\", but {status}"
  not_initialized:   "containers with incomplete status: [{containers}]"
  pod_deadline:      "Pod was active on the node longer than the specified deadline"
  no_memory:         "the node has {free} bytes of memory left for pods and cannot allocate {needed} for this pod"
  no_slot:           "node {node} runs at most {limit} pods"
  no_memory_now:     "the node's memory is in use at the moment"
  no_memory_piece:   "the node's largest free block has {free} bytes, and this pod needs {needed}"
  state_unstored:    "cannot store the workload's saved state: the node's storage is full or failing, or {limit} workloads already have state there"
  config_unstored:   "pod {pod} cannot start offline yet: the node lacks memory to store its ConfigMap and Secret values, and will retry"
  too_many_followers: "this node already streams {most} logs; end a kubectl logs -f, or read this log without -f"
  out_of_memory:     "the node ran out of memory, and this container used the most"
  memory_quantity:   "limits.memory \"{value}\" is not a quantity such as 64Ki"

# Conditions of a Node, in the words of Kubernetes.
node_conditions:
  memory_reason:       KubeletHasSufficientMemory
  memory:              "kubelet has sufficient memory available"
  memory_short_reason: KubeletHasInsufficientMemory
  memory_short:        "kubelet has insufficient memory available"
  disk_reason:         KubeletHasNoDiskPressure
  disk:                "kubelet has no disk pressure"
  pid_reason:          KubeletHasSufficientPID
  pid:                 "kubelet has sufficient PID available"
  ready_reason:        KubeletReady
  ready:               "kubelet is posting ready status"

# What a pod's HTTP client and the kubelet's clients read.
# What a node's listeners (NodePorts, Ingress) answer themselves.
routes:
  no_rule:      "no Ingress rule matches {host}{path}"
  no_port:      "service {namespace}/{service} does not exist or has no port {port}"
  no_named_port: "service {namespace}/{service} does not exist, or lacks the port that the Ingress names; compare kubectl describe ingress and kubectl describe service"
  no_endpoints: "no endpoints available for service \"{service}\""
  timeout:      "a pod of service {service} did not respond in time"
  pod_timeout:  "the pod did not respond in time"
  pod_which:    "select a pod with the header X-Kube32-Pod: NAMESPACE/NAME; available pods: {pods}"
  pod_missing:  "no request-handling pod {pod} on this node; available pods: {pods}"
  pod_name:     "X-Kube32-Pod: \"{value}\" is not NAMESPACE/NAME"
  pod_host:     "this port accepts only the hosts 127.0.0.1 and localhost; the request is for \"{host}\""
  pod_origin:   "this port refuses cross-origin requests; the request comes from \"{origin}\""
  busy:         "too many connections or buffered request bytes"
  not_http:     "cannot read the request: {cause}"
  not_served:   "{method} over HTTP/{version} is not supported"
  no_host:      "the request has no Host header"
  coding:       "Transfer-Encoding {coding} is not supported with HTTP/{version}"
  target:       "the request target \"{target}\" is not a path"
  header_twice: "the request has more than one {name} header"
  head_long:    "the URL or the headers are too long"
  body_late:    "the request's body did not arrive in time"
  taken:        "another program listens on port {port} of {address} and receives its traffic; the Service gets the port when it is free"
  opened:       "port {port} of {address} now forwards to this Service"
  path_utf8:    "the path is not valid UTF-8"
  path_segment: "the path contains an invalid segment, such as \"..\""
  table:        "the route table cannot be read: {cause}"
  port_taken:   "cannot listen on NodePort {host}:{port} ({cause}); trying again"

# Why a probe failed; it follows "<kind> probe failed: ".
probes:
  unhealthy:  "{kind} probe failed: {cause}"
  status:     "HTTP probe failed with statuscode: {status}"
  hook_status: "the response has HTTP status {status}"
  timeout:    "Get \"http://{host}{path}\": context deadline exceeded (Client.Timeout exceeded while awaiting headers)"
  busy:       "the pod has too many requests waiting"
  busy_bytes: "the pod has too many request bytes in flight"
  no_handler: "the pod does not export k32_handle"
  killing:    "Container {container} failed {kind} probe, will be restarted"
  killing_last: "Container {container} failed {kind} probe"
  errored:    "{kind} probe errored and resulted in unknown state: {cause}"
  port:       "port {port} not found"
  host:       "no Service of this cluster responded at {host}, port {port}"
  not_running: "the container is not running"
  not_delivered: "the container stopped before the request was delivered"
  frozen:     "the pod is frozen"
  hook_timeout: "the grace period expired"

answers:
  loop:              "pod {pod} is already serving this call chain"
  foreign_caller:    "pod {pod} runs a Device, rules or a page, and takes calls only from its own namespace; use the API server's proxy, an Ingress or a NodePort"
  port_forwards:     "{limit} clients are already forwarding ports; try again later"
  frozen:            "pod {pod} is frozen; try again in 1 s"
  not_running:       "pod {pod} is not running"
  moving:            "pod {pod} is migrating; try again in 1 s"
  superseded:        "a later request overtook this one; send it again"
  not_delivered:     "pod {pod} stopped before the request was delivered"
  headers_refused:   "pod {pod} returned status {status}, which is not between 200 and 599"
  previous_not_found: "previous terminated container \"{container}\" in pod \"{pod}\" not found"
  waiting_to_start:  "container \"{container}\" in pod \"{pod}\" is waiting to start: {reason}"
  log_init_gone:     "the log of init container \"{container}\" is not available: it ran before the pod was migrated or restored"
  log_gone:          "unable to retrieve container logs for {id}"
  query_invalid:     "{name} must be {rule}, not {value}"
  path_unknown:      "the kubelet does not serve {path}"
  method_unknown:    "{path} accepts only {allowed}"
  api_server_only:   "only the API server's client certificate is accepted here"
  no_handler:        "pod {pod} does not export k32_handle"
  busy:              "pod {pod} is busy: its queue of {limit} requests is full"
  busy_bytes:        "pod {pod} is busy: it has reached its limit of {limit} bytes of requests and responses in flight"
  service_busy:      "too many requests are waiting for pods of service {service}"
  services_busy:     "too many requests are waiting for pods across all services"
  body_too_large:    "the request's body has {found} bytes; the limit is {limit}"
  headers_too_many:  "the request has {found} headers; the limit is {limit}"
  call_failed:       "pod {pod}: {cause}"
  pod_not_found:     "pod {namespace}/{pod} is not on node {node}"
  container_not_found: "pod {namespace}/{pod} has no container {container}"
  not_frozen:        "pod {namespace}/{pod} is not frozen"
  leave_invalid:     "leave must be running or frozen, not {value}"
  timeout_invalid:   "timeoutMs must be 1 to 60000, not {value}"
  held:              "pod {namespace}/{pod} is held for checkpoint {checkpoint}"
  hold_unknown:      "cannot read checkpoint {checkpoint} and its pod from the API server; retry"
  node_stopping:     "node {node} has saved its pods and is shutting down"
  held_invalid:      "checkpoint and uid must be given together, and only with leave=frozen"
  snapshot_too_large: "the snapshot has {found} bytes, but the snapshot pool holds at most {limit}"
  snapshot_kept:     "the snapshot has {found} bytes, but kept Checkpoints may use only {free} more, because half of the pool is left for periodic checkpoints"
  snapshot_no_room:  "the snapshot has {found} bytes, but the pool has {free} of {limit} free; the rest is used by migrations and periodic or retained checkpoints (kube32.io/keep)"
  checkpoint_no_data: "checkpoint {name} has no data"
  checkpoint_no_data_yet: "checkpoint {name} has no data yet"
  checkpoint_over:   "checkpoint {name}, from which the new pod would be restored, is {phase}"
  checkpoint_gone:   "checkpoint {name}, from which the new pod would be restored, does not exist"
  container_differs: "Precondition failed: containerID in precondition: {wanted}, containerID of the pod: {found}"
  phase_back:        "status.phase cannot change from {before} to {after}"
  pod_on_its_way:    "pod {pod} is still migrating; the migration completes when it has started"
  data_restarted:    "the snapshot was lost when the control plane restarted"
  data_displaced:    "newer snapshots needed the space"
  data_damaged:      "the snapshot file is damaged"
  data_unreadable:   "the snapshot file cannot be read: {cause}"
  data_not_written:  "the snapshot could not be written to disk: {cause}"
  node_differs:      "the pod is on node {found}, not on {wanted}"
  node_heard:        "node {node} is not considered lost, so the pod may still be running there"
  log_unassigned:    "pod {pod} does not have a host assigned"
  log_waiting:       "container \"{container}\" in pod \"{pod}\" is waiting to start: {reason}"
  log_pull_backoff:  "image can't be pulled"
  log_pull_failed:   "trying and failing to pull image"
  log_container:     "container {container} is not valid for pod {pod}"
  log_choose:        "a container name must be specified for pod {pod}, choose one of: [{containers}]"
  log_moved:         "pod {pod} has migrated to node {node} and is not running there yet; request its log again"
  log_previous:      "previous terminated container \"{container}\" in pod \"{pod}\" not found"
  log_parameter:     "invalid value \"{value}\" for parameter {name}: it must be {rule}"
  log_since_both:    "at most one of sinceTime and sinceSeconds may be given"
  proxy_https:       "invalid service request \"{name}\": pods serve only plain HTTP"
  proxy_port:        "invalid pod request \"{name}\": use POD or POD:PORT, where PORT is a name or a number from 1 to 65535"
  topic_invalid:     "a topic must have 1 to {limit} bytes and must not be \".\" or \"..\""
  topic_unknown:     "the node of pod {pod} did not respond, so the event may or may not have been delivered"
  payload_too_large: "the payload has more than {limit} bytes"
  module_no_data:    "module {name} has no data; use kube32-cli push"
  module_no_digest:  "module {name} has no data with digest {digest}"
  module_digest:     "digest must be 64 hexadecimal digits, not {value}"
  module_no_room:    "module storage is too full for module {name}: {cause}"
  module_not_stored: "module {name} cannot be stored: {cause}"
  body_incomplete:   "the request's body is incomplete: {cause}"
  body_length:       "the request's body has {found} bytes, but its Content-Length is {expected}"
  length_required:   "Content-Length is required"
  node_unreachable:  "node {node} cannot be reached at {address}: {cause}"
  node_unknown_address: "node {node} has not reported an address"
  name_alive:        "a node named {name} is already active; join under another name or with its credential"
  join_name:         "node name \"{name}\" is not a DNS subdomain of at most {limit} characters"
  join_versions:     "node {name} has {what} version {found}, but this cluster has {expected}, so pods could not migrate; install the same release on both"
  join_csr:          "the certificate request is not valid: {cause}"
  join_body:         "a join request needs {what}"
  join_address:      "\"{address}\" is not a valid node address; give 1 to {limit} IP addresses"
  plain_off:         "the plaintext listener is disabled: run `kube32-sim stop` and `kube32-sim up NAME --network --plain` (in the foreground: --plain HOST:PORT), then add node {node}"
  plain_open:        "boards without TLS are served at http://{address}; others on that network can read that traffic"
  plain_who:         "only an administrator can add a plaintext node: kube32-cli node add"
  plain_only:        "the plaintext listener accepts only nodes added with kube32-cli node add"
  plain_token:       "plaintext nodes cannot obtain ServiceAccount tokens, because others could read them"
  join_full:         "{limit} nodes have joined, which is the limit; remove one: kube32-cli node remove NAME"
  join_failed:       "the node's credentials cannot be written: {cause}"
  user_body:         "a User object needs {what}"
  user_name:         "\"{name}\" is not a valid user name: use letters, digits and . _ - @, a letter or digit first and last, at most {limit} characters"
  user_reserved:     "\"{name}\" is reserved: names that begin with system: belong to the cluster"
  user_group:        "\"{name}\" is not a valid group name: use letters, digits and . _ - @ :, a letter or digit first and last, at most {limit} characters"
  user_groups:       "a user may have at most {limit} groups"
  user_full:         "{limit} users have credentials, which is the limit; remove one: kube32-cli user remove NAME"
  user_failed:       "the user's credentials cannot be written: {cause}"
  account_missing:   "error looking up service account {namespace}/{name}: serviceaccount \"{name}\" not found"
  user_unknown:      "user {name} has no credential"
  eviction_label:    'user "{user}" cannot set kube32.io/trigger=eviction without permission to evict {pod}'
  rbac_parts:        "the role expands to more than {limit} permissions; split it"
  impersonate_alone: "requested {what} without impersonating a user"
  impersonate_many:  "at most {limit} groups and extra values can be impersonated"
  watch_cap:         "the limit of {limit} watch and log streams is reached; try again in 1 s"
  watch_slow:        "the watch was read too slowly: more than {limit} events were waiting; watch again from the last resourceVersion"
  expired:           "too old resource version: {asked} ({oldest})"
  future:            "Too large resource version: {asked}, current: {current}"
  apply_patch:       "server-side apply is not supported: field managers are not kept; use kubectl apply without --server-side, or a merge or strategic merge patch"
  port_forward_refused: "port-forward is not supported in board profiles; send requests with kubectl get --raw {path}"
  computed:          "{plural} are read-only here; write {source}"
  budget_refuses:    "Cannot evict pod as it would violate the pod's disruption budget. The disruption budget {budget} needs {desired} healthy pods and has {healthy} currently"
  cannot_move:       "; the pod cannot be migrated instead: {cause}"
  evicted_to_wait:   "pod {pod} cannot migrate now ({cause}): its state is kept, and it resumes when a node has capacity"
  evicted_without_state: "pod {pod} cannot migrate ({cause}), so it is deleted and loses its state"
  pod_has_left:      "pod {pod} has already left the node being drained and is now on {node}"
  daemon_pod:        "it belongs to a DaemonSet, which has a pod on each node"
  no_other_node:     "there is no other node that is Ready and not cordoned"
  stays_at_home:     "pod {pod} remains on its home node, and resumes when that node starts again"
  stays_with_node:   "pod {pod} cannot migrate ({cause}) or restart on another node, so it remains on node {node}, which is shutting down"
  exec_refused:      "pods are WebAssembly modules without processes or a shell: nothing can be executed in them; kubectl logs -f shows what they print"

# Why a move or a save fails (status.message).
failures:
  blocked:           "{count} blocker(s): {blockers}"
  pod_missing:       "pod {pod} not found"
  pod_not_running:   "pod {pod} is not running (phase {phase})"
  pod_unbound:       "pod {pod} is not bound to a node"
  pod_deleting:      "pod {pod} is being deleted"
  pod_replaced:      "pod {pod} was replaced during the migration"
  pod_other:         "pod {pod} was replaced (new UID {found})"
  node_not_ready:    "node {node} is not Ready"
  target_same:       "pod {pod} already runs on node {node}"
  target_missing:    "node {node} not found"
  target_cordoned:   "node {node} is cordoned"
  target_refuses:    "node {node} cannot accept the pod: {reasons}"
  target_both:       "spec.target has both nodeName and nodeSelector"
  no_target:         "{cause}"
  waits_for_node:    "no other node has capacity; the pod's state is saved until one does"
  waits_with_source: "no other node has capacity; the pod's state is held on {node} until one does, because the snapshot pool is full"
  snapshot:          "node {node} sent no snapshot: {cause}"
  exceeds_pool:      "the pod's state ({size} bytes) does not fit the snapshot pool ({limit} bytes), so in a migration it would be streamed from its node"
  store:             "the snapshot could not be stored: {cause}"
  replacement:       "the replacement pod could not be created: {cause}"
  restore:           "the replacement pod failed to restore on {node}: {cause}"
  replaced_failed:   "the replacement pod failed on {node}: {cause}"
  timeout:           "the replacement pod did not run on {node} within {seconds} s"
  rolled_back:       "{cause}; the pod went back to {node}"
  rolled_back_unbound: "{cause}; node {node} is not Ready, so the pod waits for the scheduler"
  rolled_back_elsewhere: "{cause}; the pod waits for the scheduler"
  pod_deleted:       "pod {pod} was deleted during the migration"
  container_missing: "pod {pod} has no container {container}"
  container_many:    "pod {pod} has {count} containers; name one in spec.containerName"
  move_many:         "pod {pod} has {count} containers; only single-container pods can migrate"
  cancelled:         "cancelled"
  api:               "the API server refused: {cause}"
  resumed_rollback:  "the migration was being rolled back when the control plane stopped"
  restore_fresh:     "{cause}; the pod restarts without state"
  restore_elsewhere: "node {node} cannot restore the pod: {cause}; the pod keeps its saved state and waits for another node"
  restore_older:     "{cause}; the pod resumes from checkpoint {checkpoint}"

# Scheduler; after "0/{total} nodes are available: ".
scheduling:
  none:              "0/{total} nodes are available: {reasons}."
  no_nodes:          "no nodes available to schedule pods"
  not_ready:         "{count} node(s) were not ready"
  unschedulable:     "{count} node(s) were unschedulable"
  selector:          "{count} node(s) didn't match Pod's node affinity/selector"
  i2c_scan:          "{count} node(s) didn't match Pod's node affinity/selector (to discover I2C parts, label the node {label} if nothing else is wired to its I2C pins)"
  insufficient:      "{count} Insufficient {resource}"
  too_many_pods:     "{count} Too many pods"
  taint:             "{count} node(s) had untolerated taint {{{key}: {value}}}"
  excluded:          "{count} node(s) already run the pod"
  pod_affinity:      "{count} node(s) didn't match pod affinity rules"
  pod_anti_affinity: "{count} node(s) didn't match pod anti-affinity rules"
  pod_repelled:      "{count} node(s) didn't satisfy existing pods anti-affinity rules"
  capability:        "{count} node(s) didn't have capability {name}"
  storage:           "{count} node(s) had no node storage"
  outside_window:    "{count} node(s) differed from the control plane by more than one minor release"
  lacks_imports:     "{count} node(s) needed an update to {release} for the module's imports"
  host_ports:        "{count} node(s) didn't have free ports for the requested pod ports"
  hardware:          "{count} node(s) could not allocate the hardware ({cause})"
  cannot_restore:    "{count} node(s) could not restore the pod ({cause})"
  volume_node:       "{count} node(s) had volume node affinity conflict"
  claim_missing:     "persistentvolumeclaim \"{claim}\" not found"
  claim_deleting:    "persistentvolumeclaim \"{claim}\" is being deleted"
  claim_ephemeral:   "waiting for ephemeral volume controller to create the persistentvolumeclaim \"{claim}\""
  claim_not_owned:   "PVC \"{claim}\" was not created for pod \"{pod}\" (pod is not owner)"
  claim_unbound:     "pod has unbound immediate PersistentVolumeClaims"
  state_elsewhere:   "waiting for the saved state on node {node}; to start without it, annotate the Device or Deployment with kube32.io/newer-state-on={node}"
  crowded:           "{waiting} pods are unscheduled; {missing} more will be created as those are scheduled (cluster capacity: {room} pods)"
  gated_reason:      SchedulingGated
  gated:             "Scheduling is blocked due to non-empty scheduling gates"

# The same reasons about one node, for a Checkpoint with the action Check.
node_refusals:
  outside_window:    "it differs from the control plane by more than one minor release; update the older of the two"
  lacks_imports:     "it needs an update to {release} for the module's imports"
  host_ports:        "another pod there has the same host port"
  hardware:          "{cause}"
  cannot_restore:    "{cause}"
  not_ready:         "not Ready"
  unschedulable:     "cordoned"
  selector:          "node affinity/selector does not match"
  i2c_scan:          "node affinity/selector does not match; I2C discovery needs label {label}"
  insufficient:      "not enough {resource}"
  too_many_pods:     "its pod limit is reached"
  taint:             "taint {taint}, which the pod does not tolerate"
  excluded:          "the pod already runs there"
  pod_affinity:      "the pod's affinity rules do not match"
  pod_anti_affinity: "the pod's anti-affinity rules exclude this node"
  pod_repelled:      "another pod's anti-affinity rules exclude this pod"
  capability:        "no capability {name}"
  storage:           "no node storage"
  volume_node:       "the pod's volume is on another node"

# Annotation kubernetes.io/description of objects that the control plane makes.
descriptions:
  configmap_ca: "Contains a CA bundle that can be used to verify the kube-apiserver when using internal endpoints such as the internal service IP or kubernetes.default.svc. No other usage is guaranteed across distributions of Kubernetes clusters."

# Conditions of Deployments and Jobs: reason and message.
workload_conditions:
  available:            [MinimumReplicasAvailable, "Deployment has minimum availability."]
  not_available:        [MinimumReplicasUnavailable, "Deployment does not have minimum availability."]
  paused:               [DeploymentPaused, "Deployment is paused"]
  resumed:              [DeploymentResumed, "Deployment is resumed"]
  created:              [NewReplicaSetCreated, "Created new replica set \"{name}\""]
  found:                [FoundNewReplicaSet, "Found new replica set \"{name}\""]
  progressing:          [ReplicaSetUpdated, "ReplicaSet \"{name}\" is progressing."]
  complete:             [NewReplicaSetAvailable, "ReplicaSet \"{name}\" has successfully progressed."]
  late:                 [ProgressDeadlineExceeded, "ReplicaSet \"{name}\" has timed out progressing."]
  failed_create:        [FailedCreate, "{cause}"]
  failed_delete:        [FailedDelete, "{cause}"]
  no_room:              [NoRoom, "{cause}"]
  job_suspended:        [JobSuspended, "Job suspended"]
  job_resumed:          [JobResumed, "Job resumed"]
  job_completions:      [CompletionsReached, "Reached expected number of succeeded pods"]
  job_success_policy:   [SuccessPolicy, "Matched rules at index {index}"]
  job_backoff_limit:    [BackoffLimitExceeded, "Job has reached the specified backoff limit"]
  job_deadline:         [DeadlineExceeded, "Job was active longer than specified deadline"]
  job_failure_policy_exit: [PodFailurePolicy, "Container {container} for pod {namespace}/{pod} failed with exit code {code} matching {action} rule at index {index}"]
  job_failure_policy_condition: [PodFailurePolicy, "Pod {namespace}/{pod} has condition {condition} matching {action} rule at index {index}"]
  job_failed_indexes:   [FailedIndexes, "Job has failed indexes"]
  job_max_failed_indexes: [MaxFailedIndexesExceeded, "Job has exceeded the specified maximal number of failed indexes"]

# Conditions of a namespace that is being deleted; [reason, message] when True and when False, as Kubernetes words them.
namespace_conditions:
  NamespaceDeletionDiscoveryFailure:
    "True":  [DiscoveryFailed, "Discovery failed for some groups, {cause}"]
    "False": [ResourcesDiscovered, "All resources successfully discovered"]
  NamespaceDeletionGroupVersionParsingFailure:
    "True":  [GroupVersionParsingFailed, "{cause}"]
    "False": [ParsedGroupVersions, "All legacy kube types successfully parsed"]
  NamespaceDeletionContentFailure:
    "True":  [ContentDeletionFailed, "Failed to delete all resource types, {cause}"]
    "False": [ContentDeleted, "All content successfully deleted, may be waiting on finalization"]
  NamespaceContentRemaining:
    "True":  [SomeResourcesRemain, "Some resources are remaining: {cause}"]
    "False": [ContentRemoved, "All content successfully removed"]
  NamespaceFinalizersRemaining:
    "True":  [SomeFinalizersRemain, "Some content in the namespace has finalizers remaining: {cause}"]
    "False": [ContentHasNoFinalizers, "All content-preserving finalizers finished"]
namespace_remaining:
  resources:  "{resource} has {count} resource instances"
  finalizers: "{finalizer} in {count} resource instances"
  failures:   "{count} remaining: {causes}"

# What the control plane writes about a node.
nodes:
  unknown_reason:    NodeStatusUnknown
  unknown_message:   "Kubelet stopped posting node status."
  unreachable_reason:  Unreachable
  unreachable_message: "{cause}. The control plane cannot reach the kubelet; check firewalls and NAT"
  reachable_reason:    Reachable
  reachable_message:   "The control plane can reach this node"
  pod_not_ready_reason:  NodeNotReady
  pod_not_ready_message: "Node is not ready"
  evicted_reason:    DeletionByTaintManager
  evicted_message:   "Taint manager: deleting due to NoExecute taint"
  eviction_reason:   EvictionByEvictionAPI
  eviction_message:  "Eviction API: evicting"

# The condition DisruptionAllowed of a PodDisruptionBudget.
budgets:
  sufficient:        SufficientPods
  insufficient:      InsufficientPods

# Why an object is refused (422); each follows "<field>: Invalid value: <value>: ", "<field>: Forbidden: " or the like. The
# wording of rules that Kubernetes has too is Kubernetes' own, since clients show it and people search for it.
validation:
  name_required:      "name or generateName is required"
  dns_subdomain:      "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
  path_name:          "may not be '{value}'"
  path_part:          "may not contain '{part}'"
  dns_label:          "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?')"
  qualified_name:     "name part must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')"
  qualified_form:     "a qualified name must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]') with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')"
  name_part_empty:    "name part must be non-empty"
  name_part_long:     "name part must be no more than {limit} bytes"
  prefix_part_empty:  "prefix part must be non-empty"
  prefix_part:        "prefix part {what}"
  label_value:        "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for validation is '(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')"
  config_key:         "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')"
  config_key_dots:    "must not start with '..'"
  config_key_twice:   "duplicate of key present in data"
  env_name:           "a valid environment variable name must consist only of printable ASCII characters other than '='"
  finalizer:          "name is neither a standard finalizer name nor is it fully qualified"
  owner_controllers:  "Only one reference can have Controller set to true. Found \"true\" in references for {first} and {second}"
  owner_banned:       "is disallowed from being an owner"
  too_long:           "must be no more than {limit} bytes"
  range:              "must be between {low} and {high}, inclusive"
  not_negative:       "must be greater than or equal to 0"
  positive:           "must be greater than 0"
  immutable:          "field is immutable"
  immutable_data:     "field is immutable when `immutable` is set"
  unique:             "must be unique"
  relative_path:      "must be a relative path"
  path_climbs:        "must not contain '..'"
  path_colon:         "must not contain ':'"
  volume_type_none:   "must specify a volume type"
  volume_type_many:   "may not specify more than 1 volume type"
  value_from_both:    "may not be specified when `value` is not empty"
  value_from_none:    "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef` or `secretKeyRef`"
  env_from_none:      "must specify one of: `configMapRef` or `secretRef`"
  env_from_many:      "may not have more than one field specified at a time"
  resource_name:      "must be a standard resource type or fully qualified"
  resource_integer:   "must be an integer"
  request_over_limit: "must be less than or equal to {resource} limit of {limit}"
  request_not_limit:  "must be equal to {resource} limit of {limit}"
  request_no_limit:   "Limit must be set for non overcommitable resources"
  toleration_key:     "operator must be Exists when `key` is empty, which means \"match all values and all keys\""
  toleration_value:   "value must be empty when `operator` is 'Exists'"
  toleration_effect:  "effect must be 'NoExecute' when `tolerationSeconds` is set"
  selector_values:    "must be specified when `operator` is 'In' or 'NotIn'"
  selector_no_values: "may not be specified when `operator` is 'Exists' or 'DoesNotExist'"
  selector_one_number: "must be specified single value when `operator` is 'Lt' or 'Gt'"
  pod_update:         "pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),`spec.terminationGracePeriodSeconds`"
  gates_added:        "only deletion is allowed, but found new scheduling gate '{gate}'"
  tolerations_added:  "existing toleration can not be modified except its tolerationSeconds"
  deadline_longer:    "must be less than or equal to previous value"
  event_namespace:    "does not match event.namespace"
  selector_operator:  "not a valid selector operator"
  must_be_1:          "must be 1"
  readiness_grace:    "must not be set for readinessProbes"
  handler_none:       "must specify a handler type"
  handler_many:       "may not specify more than 1 handler type"
  header_name:        "a valid HTTP header must consist of alphanumeric characters or '-' (e.g. 'X-Header-Name', regex used for validation is '[-A-Za-z0-9]+')"
  port_characters:    "must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)"
  port_letter:        "must contain at least one letter (a-z)"
  port_hyphens:       "must not contain consecutive hyphens"
  port_ends:          "must not begin or end with a hyphen"
  dns_1035:           "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123', regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?')"
  dns_wildcard:       "a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character (e.g. '*.example.com', regex used for validation is '\\*\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
  prefixed_path:      "must be a domain-prefixed path (such as \"acme.io/foo\")"
  prefixed_path_form: "a valid path must consist of alphanumeric characters and the punctuation /-._~%!$&'()*+,;=: (e.g. 'foo/bar')"
  init_only:          "may not be set for init containers without restartPolicy=Always"
  not_init_policy:    "may not be set for non-init containers"
  file_mode:          "must be a number between 0 and 0777 (octal), both inclusive"
  projection_none:    "must specify one of: `secret`, `configMap`, `downwardAPI`, `serviceAccountToken`"
  item_field_none:    "one of fieldRef and resourceFieldRef is required"
  item_field_both:    "fieldRef and resourceFieldRef can not be specified simultaneously"
  token_seconds:      "may not specify a duration less than 10 minutes"
  path_conflict:      "conflicting duplicate paths"
  percent:            "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')"
  percent_most:       "must not be greater than 100%"
  selector_empty:     "empty selector is invalid for {kind}"
  selector_template:  "`selector` does not match template `labels`"
  deadline_owner:     "activeDeadlineSeconds in {kind} is not Supported"
  recreate_rolling:   "may not be specified when strategy `type` is 'Recreate'"
  surge_both_zero:    "may not be 0 when `maxSurge` is 0"
  daemon_surge_both:  "may not be set when maxUnavailable is non-zero"
  daemon_surge_none:  "cannot be 0 when maxSurge is 0"
  budget_both:        "minAvailable and maxUnavailable cannot be both set"
  progress_deadline:  "must be greater than minReadySeconds"
  job_policy:         "valid values: \"OnFailure\", \"Never\""
  job_indexed:        "when completion mode is Indexed"
  job_indexed_only:   "requires indexed completion mode"
  job_label:          "must be '{value}'"
  job_failures_never: "only \"Never\" is supported when podFailurePolicy is specified"
  job_completions:    "can only be modified in tandem with spec.parallelism"
  job_failed_indexes: "when maxFailedIndexes is specified"
  role_ref:           "cannot change roleRef"
  rule_namespaced:    "namespaced rules cannot apply to non-resource URLs"
  rule_both:          "rules cannot apply to both regular resources and non-resource URLs"
  rule_groups:        "resource rules must supply at least one api group"
  rule_resources:     "resource rules must supply at least one resource"
  aggregation_none:   "at least one clusterRoleSelector required if aggregationRule is non-nil"
  access_mode_none:   "at least 1 access mode is required"
  access_mode_alone:  "may not use ReadWriteOncePod with other access modes"
  greater_zero:       "must be greater than zero"
  claim_fixed:        "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims"
  class_fixed:        "updates to {field} are forbidden."
  claim_source:       "a volume on a node starts empty; remove this field, and copy the files"
  claim_smaller:      "field can not be less than status.capacity"
  cluster_ip_fixed:   "may not change once set"
  cluster_ip_first:   "first value must match `clusterIP`"
  cluster_ip_unset:   "primary clusterIP can not be unset"
  cluster_ip_external: "may not be set for ExternalName services"
  cluster_ip_none:    "may not be set to 'None' for {type} services"
  cluster_ips_dual:   "may not hold more than one address: this cluster is not configured for dual-stack services"
  ip_family:          "not configured on this cluster"
  ip_families_dual:   "this cluster is not configured for dual-stack services"
  ip_address:         "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)"
  ip_taken:           "failed to allocate IP {ip}: provided IP is already allocated"
  ip_outside:         "failed to allocate IP {ip}: the provided IP ({ip}) is not in the valid range. The range of valid IPs is {cidr}"
  ip_full:            "failed to allocate a serviceIP: range is full"
  node_port_taken:    "provided port is already allocated"
  node_port_outside:  "provided port is not in the valid range. The range of valid ports is {low}-{high}"
  node_port_full:     "failed to allocate a nodePort: range is full"
  node_port_type:     "may not be used when `type` is 'ClusterIP'"
  only_balancer:      "may only be used when `type` is 'LoadBalancer'"
  only_external:      "may only be set for externally-accessible services"
  host_ip:            "must be a DNS name, not an IP address"
  ingress_empty:      "either `defaultBackend` or `rules` must be specified"
  ingress_path:       "must be an absolute path"
  ingress_contains:   "must not contain '{part}'"
  ingress_ends:       "cannot end with '{part}'"
  ingress_backend:    "resource or service backend is required"
  ingress_backends:   "cannot set both resource and service backends"
  ingress_ports:      "cannot set both port name & port number"
  ingress_port_none:  "port name or number is required"
  ingress_class_both: "can not be set when the class field is also set"
  # Kube32's own rules.
  sidecar:            "Kube32 waits for each init container to exit; put long-running containers in spec.containers"
  no_ephemeral:       "Kube32 pods do not support ephemeral containers"
  note_chars:         "can have at most {limit} characters"
  module_fixed:       "may change only together with the pod's image"
  release_form:       "must be a release, as MAJOR.MINOR"
  annotation_renamed: "rename it to {name}"
  digest_form:        "must be a SHA-256 in lower-case hex"
  duration_least:     "must be {least} or more"
  size_between:       "must be from {least} to {most} bytes"
  topics_many:        "names {count} topics; the limit is {limit}"
  topic_form:         "names a topic of more than {limit} bytes"
  target_for_move:    "allowed only with the action Move"
  checkpoint_fixed:   "the spec of a Checkpoint is fixed at creation; only cancel can be set to true"
  cancel_late:        "the migration has already finished"
  server_owned:      "only the API server sets it, for an eviction that the pod's disruption budgets allow"
  cancel_final:       "a cancellation cannot be undone"

# CustomResourceDefinitions and the objects of custom kinds. Where Kubernetes has the rule, the wording is its own.
custom:
  name:               "must be spec.names.plural+\".\"+spec.group"
  group_dot:          "should be a domain with at least one dot"
  group_own:          "is reserved for built-in resources"
  protected:          "protected groups must have approval annotation \"api-approved.kubernetes.io\", see https://github.com/kubernetes/enhancements/pull/1111"
  dns1035:            "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123', regex used for validation is '[a-z]([-a-z0-9]*[a-z0-9])?')"
  mixed_case:         "may have mixed case, but should otherwise match: {rule}"
  kinds_same:         "kind and listKind may not be the same"
  versions_unique:    "must contain unique version names"
  one_storage:        "must have exactly one version marked as storage version"
  preserve_false:     "must be false"
  schemas_required:   "schemas are required"
  webhook:            "conversion webhooks are not supported: all versions of a custom resource must have the same fields (strategy None)"
  strategy_none_webhook: "should not be set when strategy is not set to Webhook"
  stored_gone:        "missing from spec.versions; {version} was previously a storage version, and must remain in spec.versions until a storage migration ensures no data remains persisted in {version} and removes {version} from status.storedVersions"
  stored_lacks:       "must have the storage version {version}"
  column_type:        "must be one of boolean,date,integer,number,string"
  column_format:      "must be one of byte,date,date-time,double,float,int32,int64,password"
  columns_many:       "has {count} columns; the limit is {limit}"
  path_dot:           "must be a simple json path starting with ."
  path_unreadable:    "is not a supported JSON path: {cause}"
  path_spec:          "should be a json path under .spec"
  path_status:        "should be a json path under .status"
  path_either:        "should be a json path under either .spec or .status"
  selectable_type:    "must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed."
  selectable_many:    "must not have more than {limit} items"
  metadata_selectable: "must not point to fields in metadata"
  root_object:        "must be object at the root"
  type_root:          "must not be empty at the root"
  type_field:         "must not be empty for specified object fields"
  type_item:          "must not be empty for specified array items"
  embedded_object:    "must be object if x-kubernetes-embedded-resource is true"
  embedded_properties: "must not be empty if x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields"
  embedded_additional: "must not be used if x-kubernetes-embedded-resource is set"
  root_additional:    "must not be used at the root"
  root_metadata:      "must not specify anything other than name and generateName, but metadata is implicitly specified"
  must_be:            "must be {type}"
  not_supported:      "{word} is not supported"
  unique_items:       "uniqueItems cannot be set to true since the runtime complexity becomes quadratic"
  additional_false:   "additionalProperties cannot be set to false"
  additional_both:    "additionalProperties and properties are mutual exclusive"
  additional_form:    "must be a schema or true"
  items_required:     "must be specified for arrays"
  items_form:         "items must be a schema object and not an array"
  type_null:          "type cannot be set to null, use nullable as an alternative"
  pattern:            "must be a valid regular expression, but isn't: error parsing regexp: {cause}"
  patterns_large:     "the schema's patterns are too complex: the limit is {limit} states in total"
  list_type_array:    "must be array if x-kubernetes-list-type is specified"
  list_keys_missing:  "must not be empty if x-kubernetes-list-type is map"
  list_keys_alone:    "must be map if x-kubernetes-list-map-keys is non-empty"
  list_items_object:  "must be object if parent array's x-kubernetes-list-type is map"
  list_key_unknown:   "entries must all be names of item properties"
  list_key_scalar:    "must be a scalar type if parent array's x-kubernetes-list-type is map"
  list_key_required:  "this property is in x-kubernetes-list-map-keys, so it must have a default or be a required property"
  map_type_object:    "must be object if x-kubernetes-map-type is specified"
  set_items_nullable: "cannot be nullable when x-kubernetes-list-type is {type}"
  nested_empty:       "must be empty to be structural"
  nested_undefined:   "must be undefined to be structural"
  nested_false:       "must be false to be structural"
  nested_known:       "because it is defined in {path}"
  default_pruned:     "must not have unknown fields: {fields}"
  default_metadata:   "must result in valid metadata: {cause}"
  depth:              "the schema has more than {limit} levels"
  rules_unevaluated:  "{path}.x-kubernetes-validations: CEL rules are stored but not evaluated (fields with rules: {count})"
  deprecated:         "{group}/{version} {kind} is deprecated"
  deprecated_newer:   "{group}/{version} {kind} is deprecated; use {group}/{newer} {kind}"
  object_size:        "{plural}: the object has {size} bytes; the limit is {limit}"
  defaults_size:      "{plural}: the object exceeds {limit} bytes after defaulting"
  scale_missing:      "the spec replicas field \"{path}\" does not exist"
  validation_steps:   "schema validation takes more than {limit} steps"
  strategic_patch:    "the body of the request was in an unknown format - accepted media types include: application/json-patch+json, application/merge-patch+json, application/apply-patch+yaml"
  terminating_create: "create not allowed while custom resource definition is terminating"
  name_in_use:        "\"{name}\" is already in use"
  no_conflicts:       "no conflicts found"
  names_accepted:     "the initial names have been accepted"
  names_not_accepted: "not all names are accepted"
  terminating:        "CustomResource deletion is in progress"
  approved:           "approved in {url}"
  unapproved:         "not approved: {url}"

journal:
  failed: "the journal failed, and the store accepts no more writes: {cause}"
  full:   "the store is full: {live} of {capacity} bytes are in use, and the write needs {growth} more; the largest keys are {biggest}"

# Why the store refuses a write; each follows the object's key and ": ".
store:
  conflict:      "revision {expected} was expected, but {found} is stored"
  not_found:     "not found"
  exists:        "already exists, with revision {revision}"
  too_large:     "the object has {size} bytes; the limit is {limit}"
  not_json:      "the object cannot be stored as JSON: {cause}"
  memory:        "not enough memory to store the object; delete unused objects and retry"
  partial:       "the journal's objects do not fit in memory; the store is read-only until it restarts with more memory"

# Sent with an answer when an object was accepted that asks for more than it gets; kubectl prints them.
warnings:
  no_effect:  "{path} has no effect: {why}"
  limited_effect: "{path} has a limited effect: {why}"
  cpu_limit:  "it is the default request, but the pod is not throttled"
  capability: "Kube32 has no such capability"
  telemetry:  "nothing publishes the topic kube32.cluster"
  label:      "label {name} has no effect: Kube32 reads only pod-security.kubernetes.io/enforce"
  annotation: "annotation {name} has no effect: Kube32 does not recognize it"
  no_shell:   "WebAssembly pods have no shell, so {shell} is not run; a WASI program only gets the command as argv"
  load_balancer: "spec.type LoadBalancer: there is no load balancer here, so EXTERNAL-IP stays <pending>; use the Service's NodePort"
  annotation_idle: "annotation {name} has no effect yet: {why}"
  restores:   "annotation {annotation} was kept: the pod is migrating with the state in Checkpoint {checkpoint}; to stop that, set its spec.cancel"
  image:      "{path} changed: the container restarts with the new module and without its state"

# What the serial console answers: a line for each fact, then console_ok; or one console_error.
console:
  fact:      "K32_{command}:{name}={value}"
  ok:        "K32_OK:{command}"
  unknown:   "K32_ERR:unknown command \"{command}\"; the commands are {known}"
  too_long:  "K32_ERR:a line may have at most {limit} bytes"
  no_command: "K32_ERR:commands begin with K32_CMD: ; the commands are {known}"
  busy:      "K32_ERR:{limit} terminals are already connected"
  at:        "--console {path}: {cause}"
  no_socket: "the file already exists and is not a socket"
  in_use:    "another process is listening on it"
  no_terminal: "the device is not a terminal"
  no_objects: "none, this node stores no objects"
  refused:   "K32_ERR:{command}: {cause}"
  boot:      "K32_BOOT:node={node} version={version}"
  # What is wrong with a setting.
  setting_name: "a name must have at most {limit} lower case letters, digits, '-' and '.', and begin and end with a letter or digit"
  setting_wifi: "expected <network>:<password>: a name of at most 32 bytes, and a password of 8 to 63 bytes or 64 hex digits (none for an open network), without zero bytes; K32_CMD:WIFIHEX takes both in hex, for a name with ':'"
  setting_token: "expected the token that `kube32-sim invite` or `kube32-cli node add` prints, without spaces"
  setting_address: "expected <ip>:<port>, such as 192.168.1.5:7000"

# What a board waits for, told on its console.
board:
  starting:  "starting"
  no_server: "no control plane is set: send K32_CMD:API:<url> and K32_CMD:TOKEN:<token>, which `kube32-sim invite` prints"
  control_plane: "the role is control-plane, which this image or board does not support; flash an image that does, or delete its cluster with kube32-build provision URL --token TOKEN --change-role"
  no_network: "the network is not connected yet"
  no_wifi:   "Wi-Fi is not configured: send K32_CMD:WIFI:<network>:<password>"
  wifi_not_found: "the Wi-Fi network \"{network}\" was not found: check its name, and that it is in range on 2.4 GHz"
  wifi_password: "the Wi-Fi network \"{network}\" rejected the password"
  wifi_security: "wrong security mode for the Wi-Fi network \"{network}\": give a password for WPA2 or WPA3 Personal, and none for an open network"
  wifi_failed: "cannot connect to the Wi-Fi network \"{network}\" (driver reason {reason})"
  no_address: "the network is connected, but its DHCP server has assigned no address"
  driver_failed: "the network driver cannot be started"
  silent_driver: "the control plane is not responding: restarting the network driver"
  silent_board: "the network is still down: saving the pods and restarting"
  restarting: "restarting"
  miscomputes: "the interpreter failed its self-test: the compiler or one of its flags miscompiled this firmware"
  joins:     "joining {server}"
  ready:     "ready"
  again:     "{cause}; retrying in {seconds} s"
  safe:      "the board crashed {count} times in a row shortly after booting, so it is in safe mode and runs no pods; K32_CMD:REBOOT boots it normally"

# Updates over the network.
firmware:
  # Refusals.
  none:       "node {node} does not support OTA updates: it has no second firmware slot"
  sha256:     "sha256: expected the image's SHA-256 as 64 hex digits"
  length:     "a firmware image requires a nonzero Content-Length"
  too_large:  "the image ({size} bytes) exceeds the OTA slot of node {node} ({room} bytes)"
  wrong_chip: "the image is for {found}, but the platform of node {node} is {expected}"
  no_image:   "not a firmware image: it has no {expected} image header"
  under_way:  "node {node} is already receiving an update"
  on_trial:   "node {node} is still verifying its firmware; retry after it has been Ready for {seconds} s"
  moving:     "pod {pod} is migrating; retry after the migration"
  unsigned:   "plaintext node {node} needs the API server's signature on an update; retry with kube32-build update"
  no_key:     "plaintext node {node} has no OTA key; run `kube32-cli node add {node}` and provision it again"
  cut:        "the image ended after {found} of {size} bytes; the node keeps its current firmware"
  changed:    "the image has the SHA-256 {found} instead of {expected}; the node keeps its current firmware"
  not_noted:  "node {node} cannot record the pending update, and keeps its current firmware: {cause}"
  # Why an image was given up.
  never_ready: "the node did not stay Ready for {seconds} s in its first {minutes} minutes"
  ended:      "it exited with code {code}"
  killed:     "it was killed by signal {signal}"
  hung:       "it hung"
  reset:      "the node restarted before verification"
  crashed:    "it crashed"
  # Condition FirmwareUpdate.
  trial_reason: Verifying
  trial:      "firmware {version} is pending verification until the node has been Ready for {seconds} s"
  good_reason: UpToDate
  good:       "firmware {version} runs from slot {slot}"
  back_reason: RolledBack
  back:       "firmware {version} was rolled back: {cause}"
