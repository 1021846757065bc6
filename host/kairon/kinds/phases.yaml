# The phases of each kind, and the moves between them: which event leads where, who makes the move, and the words
# (texts.yaml) that status.message and the Event say. A phase that is not `terminal` has a way out.
#   active         counts against the limits of migrations
#   holds_machine  the machine's runtime must not be deleted meanwhile
#   cancellable    spec.cancel counts
Machine:
  phases:
    Pending: {}
    Starting: {}
    Running: {}
    Paused: {}
    Stopped: {}
    Halted: {}
    Blocked: {}
    Error: {}
    Unknown: {}

MachineMigration:
  phases:
    Pending: {}
    Blocked: {}
    Stopping: {active: true}
    Restarting: {active: true}
    Starting: {active: true, holds_machine: true, cancellable: true}
    Running: {active: true, holds_machine: true, cancellable: true}
    Cutover: {active: true, holds_machine: true}
    Adopting: {active: true, holds_machine: true}
    NeedsRecovery: {active: true, holds_machine: true}
    Succeeded: {terminal: true}
    Failed: {terminal: true}
    Cancelled: {terminal: true}
  moves:
    - {from: Pending, event: blocked, to: Blocked, by: controller, text: migration_blocked}
    - {from: Pending, event: impossible, to: Failed, by: controller, text: migration_failed}
    - {from: Pending, event: gone, to: Cancelled, by: controller, text: migration_machine_gone}
    - {from: Pending, event: cold, to: Stopping, by: controller, text: migration_stopping}
    - {from: Pending, event: live, to: Starting, by: controller, text: migration_starting}
    - {from: Blocked, event: blocked, to: Blocked, by: controller, text: migration_blocked}
    - {from: Blocked, event: impossible, to: Failed, by: controller, text: migration_failed}
    - {from: Blocked, event: gone, to: Cancelled, by: controller, text: migration_machine_gone}
    - {from: Blocked, event: cold, to: Stopping, by: controller, text: migration_stopping}
    - {from: Blocked, event: live, to: Starting, by: controller, text: migration_starting}
    - {from: Stopping, event: stopped, to: Restarting, by: controller, text: migration_restarting}
    - {from: Stopping, event: failed, to: Failed, by: controller, text: migration_failed}
    - {from: Stopping, event: gone, to: Cancelled, by: controller, text: migration_machine_gone}
    - {from: Restarting, event: arrived, to: Succeeded, by: controller, text: migration_succeeded}
    - {from: Restarting, event: no_start, to: Failed, by: controller, text: migration_no_start}
    - {from: Restarting, event: gone, to: Cancelled, by: controller, text: migration_machine_gone}
    - {from: Restarting, event: fenced, to: Failed, by: controller, text: migration_fenced}
    - {from: Starting, event: fenced, to: Failed, by: controller, text: migration_fenced}
    - {from: Running, event: fenced, to: Failed, by: controller, text: migration_fenced}
    - {from: NeedsRecovery, event: fenced, to: Failed, by: controller, text: migration_fenced}
    - {from: Adopting, event: fenced, to: Failed, by: controller, text: migration_fenced}
    - {from: Starting, event: unsupported, to: Blocked, by: source node, text: migration_unsupported}
    - {from: Starting, event: failed, to: Failed, by: source node, text: migration_failed}
    - {from: Starting, event: cancelled, to: Cancelled, by: source node, text: migration_cancelled}
    - {from: Starting, event: transferring, to: Running, by: source node, text: migration_running}
    - {from: Running, event: failed, to: Failed, by: source node, text: migration_failed}
    - {from: Running, event: cancelled, to: Cancelled, by: source node, text: migration_cancelled}
    - {from: Running, event: committed, to: Cutover, by: source node, text: migration_cutover}
    - {from: Running, event: doubtful, to: NeedsRecovery, by: source node, text: migration_needs_recovery}
    - {from: NeedsRecovery, event: committed, to: Cutover, by: source node, text: migration_cutover}
    - {from: NeedsRecovery, event: failed, to: Failed, by: source node, text: migration_failed}
    - {from: Cutover, event: assigned, to: Adopting, by: controller, text: migration_adopting}
    - {from: Cutover, event: gone, to: Cancelled, by: controller, text: migration_machine_gone}
    - {from: Adopting, event: arrived, to: Succeeded, by: controller, text: migration_succeeded}
    - {from: Adopting, event: gone, to: Cancelled, by: controller, text: migration_machine_gone}

MachineSnapshot:
  phases:
    Pending: {}
    Freezing: {}
    Thawing: {}
    Succeeded: {terminal: true}
    Failed: {terminal: true}
  moves:
    - {from: Pending, event: freeze, to: Freezing, by: controller, text: snapshot_freezing}
    - {from: Pending, event: waiting, to: Pending, by: controller, text: snapshot_waiting}
    - {from: Pending, event: ready, to: Succeeded, by: controller, text: snapshot_ready}
    - {from: Pending, event: failed, to: Failed, by: controller, text: snapshot_failed}
    - {from: Freezing, event: taken, to: Thawing, by: controller, text: snapshot_thawing}
    - {from: Freezing, event: failed, to: Failed, by: controller, text: snapshot_failed}
    - {from: Thawing, event: thawed, to: Pending, by: controller, text: snapshot_waiting}
    - {from: Thawing, event: failed, to: Failed, by: controller, text: snapshot_failed}

MachineSnapshotRestore:
  phases:
    Pending: {}
    Succeeded: {terminal: true}
    Failed: {terminal: true}
  moves:
    - {from: Pending, event: waiting, to: Pending, by: controller, text: restore_waiting}
    - {from: Pending, event: made, to: Succeeded, by: controller, text: restore_made}
    - {from: Pending, event: failed, to: Failed, by: controller, text: restore_failed}
