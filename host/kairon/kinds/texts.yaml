# Everything that Kairon says: status.message, conditions, Events and refusals. With a `reason` it is also an Event.

# Machines
ready_starting: {reason: Starting, message: "the machine is starting on node {node}"}
ready_running: {reason: Running, message: "the machine is running on node {node}"}
ready_restarted: {reason: Restarted, type: Warning, message: "the machine stopped unexpectedly and was restarted from its disk: {error}"}
ready_paused: {reason: Paused, message: the machine is paused}
ready_halted: {reason: Halted, message: the machine is off; its disk is kept}
ready_disk_kept: {reason: DiskKept, type: Warning, message: "the machine is only halted, because Stopped would delete its local disk: to accept that, use kaironctl stop --discard-disk, or annotate the Machine with kairon.zyvor.dev/discard-disk=true"}
ready_powered_off: {reason: PoweredOff, message: "the machine is off; its local disk, if it had one, was deleted"}
ready_stalled: {reason: Stalled, type: Warning, message: "the guest has stalled on node {node}: {error}; it resumes by itself once that is resolved"}
storage_error: {reason: StorageError, type: Warning, message: "{error}"}
ready_forced_off: {reason: ForcedOff, type: Warning, message: "the machine was forced off, and may have lost unsynced writes: {error}"}
halt_waits_for_space: {message: "node {node} cannot halt the machine because the disk of its runtime is full ({error}); the halt stays pending and completes when space is freed"}
waits_for_thaw: {message: "the machine will shut down when its snapshot has been taken"}
ready_no_runtime: {reason: NoRuntime, message: "the machine has no VM to pause or halt: set spec.powerState to Running first"}
ready_start_first: {reason: StartFirst, message: "the machine is off and cannot be paused: set spec.powerState to Running first"}
ready_runtime_failed: {reason: RuntimeFailed, type: Warning, message: "the machine stopped unexpectedly: {error}"}
ended_silently: {message: "the guest shut down, or QEMU or the node stopped"}
ready_incoming_missing: {reason: IncomingRuntimeMissing, type: Warning, message: "the migrated VM was not found on node {node}; it is not recreated, because another copy may be running; after confirming that no node is running it, remove the machine's annotation kairon.zyvor.dev/adopt-only to start it again (its memory state and any local disk are lost)"}
ready_elsewhere: {reason: RunsElsewhere, type: Warning, message: "node {node} cannot start the machine until node {other} has stopped its copy; if node {other} is powered off, set spec.nodeName back to it and use kaironctl fence"}
ready_disk_elsewhere: {reason: DiskElsewhere, type: Warning, message: "the machine's local disk is on node {other}: set spec.nodeName back to {other}, and use kaironctl migrate to migrate the machine with its disk"}
ready_reconcile_failed: {reason: ReconcileFailed, type: Warning, message: "{error}"}
ready_held: {reason: MigrationUnderWay, message: "the machine will be deleted when migration {migration} has finished"}
expired: {reason: Expired, message: "deleting the machine, because spec.ttlSeconds has expired"}
scheduled: {reason: Scheduled, message: "assigned to node {node}"}
unscheduled: {reason: Unschedulable, type: Warning, message: "{why}"}
over_quota: {reason: QuotaExceeded, type: Warning, message: "quota {quota} exceeded: the namespace would use {used} {what}, and the limit is {most}; raise the MachineQuota, or reduce the namespace's usage"}
over_capacity: {reason: InsufficientCapacity, type: Warning, message: "node {node} has {free} {what} available for the machine, which requests {wanted}, so the resize waits; free capacity on that node, migrate the machine, or revert spec.resources"}
node_unreachable: {reason: NodeNotReady, type: Warning, message: "node {node} is not ready; the machine may still be running there, so it is not restarted elsewhere; if the node is powered off, use kaironctl fence"}
agent_silent: {reason: AgentLivenessStale, type: Warning, message: "the agent of node {node} is not responding; the machine may still be running there; check that kairon-node is running on the node and can reach the API server"}
node_gone: {reason: NodeGone, type: Warning, message: "node {node} not found; if it is powered off, use kaironctl fence to start the machine elsewhere"}
fenced: {message: "node {node} was fenced, so the machine can start elsewhere; reason: {reason}"}
node_too_old: {message: "node {node} runs Kairon {version}, more than one minor release before {own}: update it, and restart its kairon-runtime and kairon-node"}
node_unversioned: {message: "node {node} reports no version of Kairon: update it, and restart its kairon-runtime and kairon-node"}
node_too_new: {message: "node {node} runs Kairon {version}, more than one minor release after {own}: update kairon-controller and kaironctl"}
node_reachable: {reason: NodeReady, message: "node {node} and its agent are ready"}
fixed_after_creation: {message: "the change to {fields} takes effect after the machine is stopped and started (with any local disk, stop needs --discard-disk)"}
limits_not_applied: {message: "cannot apply spec.resources.limits: {why}"}
hotplug_failed: {message: "cannot resize the running machine: {why}; revert spec.resources, or make sure that any maxCpu and maxMemory allow the new size, then stop and start the machine (with any local disk, stop needs --discard-disk)"}

# Why a Machine cannot be
no_resources: {message: "set cpu and memory in spec.resources, or set spec.instanceTypeName"}
bad_quantity: {message: "{field} {value!r} is not a positive quantity such as {example}"}
no_disk: {message: "the machine has nothing to boot from: set spec.image.path, spec.image.source.httpURL, spec.image.catalogName, spec.runtime.kernel or spec.volumes"}
no_instance_type: {message: "MachineInstanceType {name} not found: create it, or correct spec.instanceTypeName"}
image_missing: {message: "image {path} not found on node {node}: add it to the node's image directory (kairon-node --images)"}
image_outside: {message: "image {path!r} is outside the node's image directory: copy the file into the directory (kairon-node --images) and use its relative path"}
image_linked: {message: "image {path!r} is a symbolic link to {place}, outside the node's image directory: copy the file into the directory"}
image_digest: {message: "image {path} has the digest {found}, not {wanted}: replace the image, or correct spec.image.digest"}
image_no_digest: {message: "image {url} is downloaded, so it requires a checksum: set spec.image.digest to sha256:DIGEST"}
image_download: {message: "cannot download image {url}: {error}"}
image_warning: {reason: ImageProblem, type: Warning, message: "{warning}"}
variables_not_stored: {message: "the machine's UEFI variables cannot be stored for its cold migration, so it stays on this node: see the log of kairon-runtime, and run kaironctl install"}
boot_volume_not_raw: {message: "the boot volume has the header of a {found} file, but volumes are raw disks, so the guest cannot boot: fill it with qemu-img convert -O raw"}
image_fetching: {message: "the image is being downloaded from {url}"}
variables_key_missing: {message: "the Secret {secret} in kairon-system, which encrypts UEFI variables in a cold migration, does not exist: run kaironctl install, or upgrade the chart"}
variables_key_changed: {message: "the machine's UEFI variables were encrypted with another key than that of the Secret {secret} in kairon-system: restore that Secret, or discard the variables with kaironctl stop --discard-disk"}
leftover_vm: {message: "node {node} has kept the VM and the disks of an earlier machine named {name}: to use them, run kubectl annotate machine {name} kairon.zyvor.dev/adopt-only=true; to delete the VM and its local disk, run kaironctl stop {name} --discard-disk, and then kaironctl start {name}"}
claim_unbound: {message: "PersistentVolumeClaim {name} is waiting for a PersistentVolume: bind it, or for a file in kairon-node --claims, create it with storageClassName: \"\" and without a selector"}
claim_missing: {message: "PersistentVolumeClaim {name} not found: create it in the machine's namespace, or correct spec.volumes"}
claim_elsewhere: {message: "node {node} has no storage for unbound PVCs: start kairon-node with --claims"}
claim_not_here: {message: "the disk of PersistentVolumeClaim {name} was created by node {other} and is not visible on node {node}: either the disk file was deleted, or the nodes do not share its storage (the kairon-node --claims directory, or the PersistentVolume if the disk is on one)"}
claim_source: {message: "the PVC's data source, {kind} {name}, does not exist or is not a VolumeSnapshot: recreate the PVC from an existing VolumeSnapshot"}
claim_source_gone: {message: "VolumeSnapshot {name}, from which PersistentVolumeClaim {claim} was restored, was deleted before its data was copied, and a later one of that name holds other data: delete the PVC, and restore another snapshot"}
claim_bound: {message: "PersistentVolumeClaim {name} is bound to volume {volume} (driver: {driver}), which Kairon cannot attach: {why}"}
claim_provisioned: {message: "PersistentVolumeClaim {name} is being provisioned by driver {driver}, and is not bound yet"}
claim_deleting: {message: "PersistentVolumeClaim {name} is being deleted: use another PVC in spec.volumes"}
claim_not_expanded: {message: "cannot resize the disks to match their PersistentVolumeClaims: {why}"}
claim_size: {message: "PersistentVolumeClaim {name} has no storage request: recreate it with spec.resources.requests.storage"}
fields_ignored: {reason: FieldsIgnored, type: Warning, message: "these fields have no effect when spec.network.mode is user: {fields}"}
fields_refused: {message: "these fields have no effect when spec.network.mode is user: {fields}; remove them"}
forwards_need_user_mode: {message: "spec.network.forwards requires spec.network.mode to be user"}
tap_no_address: {message: "the machine has no tap address: stop it, then start it (with any local disk, stop needs --discard-disk)"}
tap_exhausted: {message: "the tap network {subnet} has no free address: delete unused machines, or use a larger kairon-runtime --tap-network"}
policy_needs_tap: {message: "the policy cannot filter these machines, which were not created with spec.network.mode tap, so their network links are down: {machines}"}
policy_cannot_audit: {message: "the policy cannot audit these machines, which were not created with spec.network.mode tap: {machines}"}
policy_refuses_start: {message: "the machine is selected by MachineNetworkPolicy {policies}, which cannot filter spec.network.mode user: use mode tap (for a sandbox, unset spec.sandbox.egress), or narrow the policy's selector"}
link_down: {reason: LinkDown, type: Warning, message: "the network link is down, because a MachineNetworkPolicy selects the machine and cannot filter spec.network.mode user: narrow the policy's selector, or recreate the machine in mode tap"}
policy_pending: {message: "waiting for the nodes to apply the policy to these machines: {machines}"}
policy_unused: {message: "the policy selects no running machine"}
policy_invalid: {message: "{why}; the policy denies every destination to any machine that it selects until it is fixed, unless it is in audit mode"}
cilium_disabled: {message: "Cilium sync is disabled: start kairon-controller with --cilium-policy-sync"}
cilium_missing: {message: "the CiliumNetworkPolicy CRD is not installed: install Cilium, or set spec.cilium.sync to false"}
cilium_foreign: {message: "CiliumNetworkPolicy {name} exists and does not belong to this policy: delete it, or recreate this policy under another name"}
cilium_partial: {message: "a CiliumNetworkPolicy cannot express {fields}: rate limits and policies in audit mode are not synced to Cilium"}
not_offered: {message: "{field} is not supported by this node's runtime: remove the field"}
devices_missing: {message: "ResourceClaim {name} is not allocated or does not exist: Kubernetes allocates a claim only when a Pod that references it is scheduled; check the claim's name, and create such a Pod"}
device_elsewhere: {message: "the devices of ResourceClaim {name} are not on node {node}: run the machine on the node where the claim is allocated"}
device_no_address: {message: "device {device} of ResourceClaim {name} has no attribute {attribute} in a ResourceSlice: annotate the claim with kairon.zyvor.dev/vfio-bdf=PCI_ADDRESS, such as 0000:3b:00.0"}
device_refused: {message: "PCI device {address} of ResourceClaim {name} is not allowed on this node: add it to kairon-node --vfio-allow"}
relay_disabled: {message: "the relay of node {node} is disabled, and with it consoles, logs, exec, saved states and diagnostics: start kairon-node without --no-relay, or set relay.enabled=true in the Helm chart"}
exec_disabled: {message: "exec and file copies are disabled on node {node}: change kairon-node --exec, or relay.exec in the Helm chart"}
exec_for_admins: {message: "node {node} restricts exec, file copies and consoles to admins, who need the permission to patch that Node and to get Leases in kairon-system; kairon-node --exec users allows them to everyone who may patch the Machine"}
console_named_users: {message: "machine {machine} is restricted by the annotation kairon.zyvor.dev/console-allowed-users, and this node cannot identify the caller: remove the annotation, and restrict access with RBAC"}

# Placement: each reason is counted over the nodes
placement_none: {message: "0/{total} nodes are available: {reasons}."}
placement_no_nodes: {message: no nodes available to schedule machines}
placement_not_ready: {message: "{count} node(s) were not ready"}
placement_unschedulable: {message: "{count} node(s) were unschedulable"}
placement_not_capable: {message: "{count} node(s) did not have the label kairon.zyvor.dev/capable=true"}
placement_no_agent: {message: "{count} node(s) had no running agent (kairon-node)"}
placement_architecture: {message: "{count} node(s) did not match spec.placement.architecture"}
placement_selector: {message: "{count} node(s) did not match the machine's node selector"}
placement_taint: {message: "{count} node(s) had an untolerated taint {{{key}: {value}}}"}
placement_affinity: {message: "{count} node(s) did not match the machine's affinity rules"}
placement_anti_affinity: {message: "{count} node(s) did not match the machine's anti-affinity rules"}
placement_spread: {message: "{count} node(s) did not match the machine's topology spread constraints"}
placement_cpu: {message: "{count} Insufficient cpu"}
placement_memory: {message: "{count} Insufficient memory"}
placement_cores: {message: "{count} node(s) did not have enough free cores to pin (node label kairon.zyvor.dev/pinnable-cpus)"}
placement_other: {message: "{count} node(s) were not the requested node"}
placement_source: {message: "{count} node(s) were the migration's source node"}
placement_storage_domain: {message: "{count} node(s) had a different kairon.zyvor.dev/storage-domain label than the source node"}
placement_network_domain: {message: "{count} node(s) had a different kairon.zyvor.dev/network-domain label than the source node"}
placement_volumes: {message: "{count} node(s) did not match a volume's node affinity"}
placement_devices: {message: "{count} node(s) did not have the machine's devices (a migration also requires the same kairon.zyvor.dev/vfio-devices label on both nodes)"}
placement_hardware: {message: "{count} node(s) did not support {missing}"}
placement_template: {message: "{count} node(s) did not have template {template}"}
placement_template_size: {message: "{count} node(s) had template {template} with different resources ({size})"}
no_template: {message: "no node has template {template}: run kaironctl template build, or if it is already built, check that kairon-node is running on its node"}
placement_version: {message: "{why}"}
placement_tap: {message: "{count} node(s) did not have the machine's tap network (kairon-runtime --tap-network)"}
placement_live: {message: "{count} node(s) did not support live migration from the source node (check that both have certificates from kaironctl certificate)"}

# Migrations
migration_blocked: {reason: MigrationBlocked, type: Warning, message: "{why}"}
migration_unsupported: {reason: MigrationBlocked, type: Warning, message: "node {target} cannot accept the machine: {why}"}
migration_failed: {reason: MigrationFailed, type: Warning, message: "{why}"}
migration_stopping: {reason: MigrationStopping, message: "stopping the machine on node {source} to restart it on node {target}; its local disk, if any, will be deleted"}
migration_restarting: {reason: MigrationRestarting, message: "starting the machine on node {target}"}
migration_starting: {reason: MigrationStarting, message: "preparing node {target} to receive the machine"}
migration_running: {reason: MigrationRunning, message: "transferring the machine to node {target}"}
migration_cutover: {reason: MigrationCutover, message: "the machine has switched over to node {target}"}
migration_adopting: {reason: MigrationAdopting, message: "node {target} is adopting the machine"}
migration_succeeded: {reason: MigrationSucceeded, message: "the machine was migrated to node {target}"}
migration_cancelled: {reason: MigrationCancelled, message: "cancelled; the machine remains on node {source}"}
migration_needs_recovery: {reason: MigrationNeedsRecovery, type: Warning, message: "it is unknown whether the machine is running on node {target}: {why}; see kaironctl recover"}
migration_no_start: {reason: MigrationFailed, type: Warning, message: "the machine was assigned to node {target}, but cannot start there: {why}"}
migration_fenced: {reason: MigrationFailed, type: Warning, message: "the machine's node was fenced, or its spec.nodeName was changed; kaironctl get machines shows its current node"}
migration_machine_gone: {reason: MigrationCancelled, message: "machine {machine} was deleted"}

why_no_machine: {message: "machine {machine} not found"}
why_not_placed: {message: "machine {machine} is not scheduled yet, so there is nothing to migrate; it is scheduled when its spec.powerState is Running and a node can run it"}
why_other_migration: {message: "migration {migration} of the same machine is in progress; this one waits until it has finished"}
why_cluster_limit: {message: "{active} migration(s) are in progress, and the cluster's limit is {most} (kairon-controller --max-migrations)"}
why_node_limit: {message: "{active} migration(s) are in progress on node {node}, and its limit is {most} (kairon-controller --max-migrations-per-node)"}
why_policy_limit: {message: "{active} migration(s) are in progress under MigrationPolicy {policy}, and its limit is {most}"}
why_sandbox: {message: a sandbox cannot be live-migrated}
why_backend: {message: "backend {backend} supports only cold migration"}
why_volume: {message: "the machine's {driver} volume supports only cold migration (live migration requires an iscsi volume, or a hostPath or local volume with volumeMode Filesystem)"}
why_devices: {message: "a machine with passthrough devices supports only cold migration"}
why_not_sendable: {message: "the machine's phase is {phase}; live migration requires Running, Paused or Halted"}
why_pending_edits: {message: "only cold migration is possible, and it would apply the pending edit of {fields}: revert the edit, or accept it with strategy cold"}
why_snapshot: {message: "MachineSnapshot {snapshot} is being taken; the migration waits until it has finished"}
why_stalled: {message: "{why}; the migration waits for that, unless its strategy is cold, which may lose unsynced writes"}
why_own_disk: {message: "the machine's local disk cannot be transferred, because live migration is not possible: {why}; to migrate without that disk, which deletes it, use kaironctl migrate --strategy cold --discard-disk (the annotation kairon.zyvor.dev/discard-disk=true on a cold MachineMigration)"}
why_reboot: {message: "live migration is not possible: {why}; to reboot the machine on another node, use kaironctl migrate --strategy cold"}
why_cold: {message: "the strategy is cold"}
why_paused: {message: "machine {machine} is paused, and a cold migration would lose its memory state: to accept that, resume it first"}
why_target_missing: {message: "node {node} not found: see kubectl get nodes"}
why_target_source: {message: "machine {machine} is already on node {node}"}
why_post_copy: {message: "mode post-copy is not supported, because it cannot be rolled back: set spec.mode to pre-copy"}
why_network: {message: "migrationNetwork {network} is not supported: migrations use the nodes' addresses; remove spec.migrationNetwork"}

# Snapshots and restores
snapshot_freezing: {reason: SnapshotFreezing, message: "freezing the guest's file systems and taking the volume snapshots"}
snapshot_thawing: {reason: SnapshotThawing, message: "the volume snapshots were requested; thawing any frozen guest file systems"}
snapshot_waiting: {message: "{ready} of {all} volumes are ready{note}"}
snapshot_ready: {reason: SnapshotReady, message: "all volumes are saved{note}"}
snapshot_failed: {reason: SnapshotFailed, type: Warning, message: "{why}"}
note_without_local_disk: {message: "; the snapshot does not include the machine's local disk"}
note_migrating: {message: "; waiting for migration {migration} to finish"}
note_shutting_down: {message: "; waiting for the machine to shut down or pause"}
why_writing: {message: "machine {machine} can write while its disks are copied, which would corrupt the snapshot: pause or halt it until the snapshot has succeeded, or run it with a guest agent (spec.guestAgent.enabled)"}
why_not_frozen: {message: "the guest's file systems were not frozen until its disks were copied, so the copy may be corrupt: check that qemu-guest-agent runs in the guest, or pause or halt the machine for a new snapshot, also if the copy takes more than a minute"}
why_no_volumes: {message: "machine {machine} has no volumes, and a snapshot does not include the local disk: to save that disk, use kaironctl state save, which stores the state on the same disk"}
why_local_disk: {message: "machine {machine} has a local disk (its boot disk or UEFI variables), which a snapshot cannot include: to save only its PVCs, use kaironctl snapshot --without-local-disk (spec.withoutLocalDisk)"}
why_saved_before: {message: "VolumeSnapshot {name} already exists from an earlier snapshot: take a new snapshot with another name, or delete that VolumeSnapshot (its data is lost) and this MachineSnapshot to reuse the name"}
why_wrong_volume: {message: "VolumeSnapshot {name} was taken by a CSI driver and lacks the guest's data, which is in a file in the kairon-node --claims directory: take a new snapshot with kairon-storage instead of the CSI driver"}
note_retrying: {message: "; waiting for the storage driver to retry {error}"}
why_no_size: {message: "the size of VolumeSnapshot {name} is unknown: create a new MachineSnapshotRestore with spec.storageSize set"}
why_no_storage: {message: "the VolumeSnapshot CRD is not installed: run kaironctl install --storage, start kairon-storage, and take a new snapshot"}
restore_waiting: {message: "{why}"}
restore_made: {reason: RestoreMade, message: "PersistentVolumeClaim {claim} was created from the snapshot{note}"}
restore_failed: {reason: RestoreFailed, type: Warning, message: "{why}"}
why_no_snapshot: {message: "MachineSnapshot {snapshot} not found"}
why_snapshot_not_ready: {message: "MachineSnapshot {snapshot} is not ready"}
why_saved_gone: {message: "VolumeSnapshot {name}, which held the snapshot's data, was deleted, so this snapshot cannot be restored; use or take another one"}
why_source_lost: {message: "VolumeSnapshot {name} was deleted while PersistentVolumeClaim {claim} was being created from it, so that PVC may have no data: delete it, and restore another snapshot"}
why_which_volume: {message: "MachineSnapshot {snapshot} has the volumes {volumes}: delete this MachineSnapshotRestore and create it again with one of them in spec.volumeName (kaironctl restore --volume)"}
why_claim_exists: {message: "PersistentVolumeClaim {claim} already exists: create a new MachineSnapshotRestore with another spec.targetClaimName (kaironctl restore --target-claim)"}

# Emptying nodes
evacuation: {reason: Evacuating, message: "node {node} is cordoned; migrating the machine to another node"}
evacuation_blocked: {reason: EvacuationBlocked, type: Warning, message: "machine {machine} keeps node {node} from draining: {why} (a cordon migrates only live; kaironctl migrate --strategy cold reboots a machine on another node)"}
evacuation_held: {reason: EvacuationHeld, type: Warning, message: "node {node} is cordoned, but MachineDisruptionBudget {budget} currently allows no disruption; the machine will be migrated when the budget allows it"}

# Live migration, at the source
migration_waits: {message: "node {node} is retrying a step of the migration: {why}"}
why_no_address: {message: "cannot reach the agent of node {target}, because the Node has no InternalIP in status.addresses: check its kubelet, or its kairon-node --address"}
why_saved_states: {message: "a live migration would lose the machine's saved VM states ({tags}): to accept that, start a new migration with kaironctl migrate --discard-saved-states (spec.discardSavedStates)"}
why_vm_not_sendable: {message: "the VM on the source node is not running, paused or halted (runtime status: {status}): start a new migration when kaironctl get machines shows the machine as Running"}
why_not_quiesced: {message: "cannot quiesce the machine's network for the transfer: {why}"}
why_refused: {message: "node {target} rejected the machine: {why}"}
why_silent: {message: "node {target} is not responding: {why}"}
why_stuck: {message: "node {target} has accepted no data for {limit} s: check that node and the network to it, then start a new migration"}
why_broken: {message: "the transfer failed: {why}"}
why_not_loaded: {message: "the transfer finished, but node {target} did not load the machine (last status: {why})"}
why_recovered: {message: "manual recovery returned the machine to its source node"}
recovery_no_reason: {message: "spec.recovery.reason is required: state why the action is safe (kaironctl recover --reason)"}
recovery_other_diagnosis: {message: "{action} requires both spec.recovery.acknowledgedDiagnosis (--diagnosis) and the current diagnosis to be {needed} (the current one is {found}): review status.recovery"}
recovery_refused: {message: "node {target} rejected the recovery action: {why}; review status.recovery, and change the action if it no longer applies"}
recovery_unable: {message: "node {target} cannot perform the recovery action ({why}); check that kairon-runtime is running there"}
recovery_silent: {message: "node {target} is not responding and may be running the machine; after confirming that it is powered off, run kaironctl fence {machine} --reason TEXT"}
