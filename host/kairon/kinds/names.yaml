# Names and numbers that several parts share, or that people write into objects.
group: kairon.zyvor.dev
version: v1alpha1
# Where the Leases of the controller and of the node agents are.
system_namespace: kairon-system
# The placeholder pods that kubectl drain waits for: their namespace, and their label and finalizer.
drain_namespace: kairon-drain
drain_guard: kairon.zyvor.dev/drain-guard

# Labels
label_capable: kairon.zyvor.dev/capable
label_pinnable_cpus: kairon.zyvor.dev/pinnable-cpus
label_storage_domain: kairon.zyvor.dev/storage-domain
label_network_domain: kairon.zyvor.dev/network-domain
label_vfio_devices: kairon.zyvor.dev/vfio-devices
label_assigned_node: kairon.zyvor.dev/assigned-node
label_source_node: kairon.zyvor.dev/migration-source-node
label_machine: kairon.zyvor.dev/machine
label_snapshot: kairon.zyvor.dev/snapshot
label_snapshot_uid: kairon.zyvor.dev/snapshot-uid

# Annotations
ann_adopt_only: kairon.zyvor.dev/adopt-only
ann_migration: kairon.zyvor.dev/migration
# With the value "true" on a stopped Machine or a cold MachineMigration: the local disk may be deleted.
ann_discard_disk: kairon.zyvor.dev/discard-disk
# On a Machine that a cold migration stops: its node stores the UEFI variables before it deletes the VM.
ann_keep_variables: kairon.zyvor.dev/keep-uefi-variables
ann_quiesce_request: kairon.zyvor.dev/quiesce-request
ann_quiesce_status: kairon.zyvor.dev/quiesce-status
# Begins that, with the request behind it, if the guest's freeze has ended before anybody let it go.
quiesce_expired: "expired "
ann_vfio_bdf: kairon.zyvor.dev/vfio-bdf
# On a MachineMigration that needs a person: the target, which is off.
ann_fenced_node: kairon.zyvor.dev/fenced-node
# On a PVC with a PersistentVolume: the machine that has it, and the node that first saw its disk image.
ann_used_by: kairon.zyvor.dev/used-by
ann_volume_first_node: kairon.zyvor.dev/volume-first-node
ann_console_users: kairon.zyvor.dev/console-allowed-users
# On a Machine, followed by -ANYTHING: the SHA-256 of a word with which kaironctl may open one console or run one command.
ann_ticket: kairon.zyvor.dev/ticket
# On a PersistentVolumeClaim: the node that made its disk.
ann_disk_made_by: kairon.zyvor.dev/disk-made-by
# There too: the uid of the MachineSnapshotRestore that made the claim.
ann_restore: kairon.zyvor.dev/restore
# There too: the UID of the VolumeSnapshot that its dataSource names.
ann_source_uid: kairon.zyvor.dev/source-uid
# On a VolumeSnapshot: size, class and access modes of its PVC, as JSON. The PVC may be gone by the time of a restore.
ann_source_claim: kairon.zyvor.dev/source-claim
# Starts the errors that kairon-storage reports. Unlike those of a CSI driver, they are not retried.
storage_error_prefix: "kairon-storage: "
# On a MachineMigration that empties a cordoned node: that node.
ann_evacuate: kairon.zyvor.dev/evacuate
# On a node agent's Lease: what the node can do, and where kaironctl reaches it.
ann_capabilities: kairon.zyvor.dev/capabilities
ann_relay: kairon.zyvor.dev/relay
# There too: who may run commands, copy files and open consoles (kairon-node --exec).
ann_exec: kairon.zyvor.dev/exec
# There too: which of several computers that call themselves alike has the node.
ann_instance: kairon.zyvor.dev/instance

# In the system's namespace: its `key` encrypts UEFI variables in a Machine's status.
secret_uefi_key: kairon-uefi-key

# Why kaironctl gets no console.
header_reason: X-Kairon-Reason

finalizer_runtime: kairon.zyvor.dev/runtime-cleanup
finalizer_quiesce: kairon.zyvor.dev/snapshot-quiesce
finalizer_transfer: kairon.zyvor.dev/transfer-cleanup
# On a MachineMigration that has turned its machine off, and has to turn it on again.
finalizer_restart: kairon.zyvor.dev/restart
# On a PersistentVolumeClaim: a machine has its disk.
finalizer_disk: kairon.zyvor.dev/disk-in-use
# On a PersistentVolumeClaim or VolumeSnapshot: kairon-storage has to see its deletion, to remove its file.
finalizer_file: kairon.zyvor.dev/disk-file
taint_vm_only: kairon.zyvor.dev/vm-only
# Says that pods cannot be reached there, which machines do not need.
taint_pod_network: node.kubernetes.io/network-unavailable

lease_controller: kairon-controller
lease_storage: kairon-storage
lease_node_prefix: kairon-node-
# An agent has its node's name by this one until its runtime answers, and the other Lease says that it is there.
lease_name_prefix: kairon-name-

runtime_port: 7788
peer_port: 9443
node_health_port: 8081
controller_health_port: 8083

# An agent whose Lease is older than this is not there.
agent_lease_s: 40
agent_renew_s: 10
# A cordoned node is emptied with one try a machine in this time.
evacuation_retry_s: 120
# How long a node keeps a guest frozen for a snapshot, and how long a snapshot waits for that.
thaw_after_s: 60
freeze_within_s: 30
