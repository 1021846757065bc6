# Why something failed, for programs on another machine.

# The reason of one of a Status's details.causes.
plaintext_refused: PlaintextRefused   # the plaintext listener does not know the client
capacity_exceeded: CapacityExceeded   # the control plane holds no more objects of this kind
node_cordoned:     NodeCordoned       # a pod's replacement would be bound to a cordoned node

# The reason of a pod's condition PodReadyToStartContainers.
memory_limit:      MemoryLimitExceeded  # the snapshot holds more memory than the pod may have on this node
node_limit:        NodeLimitExceeded    # the restore needs more than this node allows
restore_trapped:   RestoreTrapped       # k32_restored failed
invalid_snapshot:  InvalidSnapshot      # the snapshot is missing or damaged
input_missing:     InputMissing         # a ConfigMap, a Secret or a key is missing; also a Checkpoint's status.reason

# The field `cause` of a kubelet's refusal. It applies to all of the refusal's blockers.
not_running:       NotRunning         # the container may run in a moment
outbound_call:     OutboundCall       # the pod waits for a server, and keeps serving
no_listener:       NoListener         # no pod holds the keyboard
state_too_large:   StateTooLarge      # the pod's files do not fit into a snapshot; also a Checkpoint's status.reason
out_of_memory:     NodeOutOfMemory    # the node has no memory for the request now; also a Checkpoint's status.reason

# A Checkpoint's status.reason.
not_stored:        NotStored          # the node sent the snapshot, but the control plane could not store it
