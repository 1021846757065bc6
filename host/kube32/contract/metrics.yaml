# What /metrics of the API server says, in the format of Prometheus. A counter ends in _total, a number has its unit in its name.
# docs/alerts.yaml and docs/guide/operations.md use these names.
# Labels whose values come from objects (namespace, pod, node) end with the object.

move_buckets_s:    [0.1, 0.25, 0.5, 1, 2, 4, 8, 15, 30, 60]
request_buckets_s: [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 15, 60]
# Values of the label trigger: what made the Checkpoint. Checkpoints of users carry no such label.
triggers: [eviction, memory-pressure, placement]

families:
  kube32_moves_total:
    {type: counter, labels: [outcome, trigger], help: "Finished migrations. Outcome is completed, failed, cancelled, or refused before anything was done, for a user or because no node had capacity; trigger is user, eviction, memory-pressure, placement or other."}
  kube32_move_freeze_seconds:
    {type: histogram, help: "How long pods did not answer in a move: from the request to freeze until they ran on the target."}
  kube32_moves_open:
    {type: gauge, help: "Moves that are under way or wait for their turn."}
  kube32_requests_waiting:
    {type: gauge, labels: [node], help: "Requests that wait now for a pod that is frozen or moves. Those of the API server's proxies have no node."}
  kube32_requests_held_total:
    {type: counter, labels: [node], help: "Requests that have waited for a pod that was frozen or moved."}
  kube32_pod_checkpoint_timestamp_seconds:
    {type: gauge, labels: [namespace, pod], help: "When the newest saved state of a pod was taken, in Unix time."}
  kube32_pod_checkpoint_interval_seconds:
    {type: gauge, labels: [namespace, pod], help: "How often a pod's state is to be saved (kube32.io/checkpoint-interval)."}

  kube32_node_ready:
    {type: gauge, labels: [node], help: "1 for a node that is Ready, else 0."}
  kube32_node_cpu_seconds_total:
    {type: counter, labels: [node], help: "CPU time of a node and its pods since the node's start."}
  kube32_node_memory_bytes:
    {type: gauge, labels: [node], help: "Linear memory of all pods of a node."}
  kube32_pods:
    {type: gauge, labels: [node, phase], help: "Pods by node and phase. Those that are not bound yet have no node."}
  kube32_container_restarts_total:
    {type: counter, labels: [namespace, pod, container], help: "Restarts of a container."}
  kube32_container_cpu_seconds_total:
    {type: counter, labels: [namespace, pod, container], help: "CPU time of a container since its start on its node."}
  kube32_container_memory_bytes:
    {type: gauge, labels: [namespace, pod, container], help: "Linear memory of a container."}

  kube32_api_requests_total:
    {type: counter, labels: [verb, resource, code], help: "Requests to the API server. Those to pods have the resource pods/proxy or services/proxy."}
  kube32_api_request_seconds:
    {type: histogram, labels: [verb], help: "Time until the answer to a request began."}
  kube32_api_watches:
    {type: gauge, help: "Open watches and followed logs."}

  kube32_objects:
    {type: gauge, labels: [resource], help: "Objects by kind."}
  kube32_store_bytes:
    {type: gauge, help: "Size of all objects. With a journal: of those that it keeps."}
  kube32_store_capacity_bytes:
    {type: gauge, help: "How much the journal can keep. Without a journal it is left out."}
  kube32_journal_written_bytes_total:
    {type: counter, help: "What was written to the journal since the start, its own upkeep included."}
  kube32_journal_failed:
    {type: gauge, help: "1 after a write to the journal has failed, until the next start. Nothing can be changed then."}
  kube32_journal_faults:
    {type: gauge, help: "Damaged places that the last start has found in the journal."}
  kube32_snapshots_bytes:
    {type: gauge, help: "Size of all saved states."}
  kube32_snapshots_capacity_bytes:
    {type: gauge, help: "How much room there is for saved states. Beyond it the oldest go first."}
  kube32_info:
    {type: gauge, labels: [version, profile], help: "Always 1."}
