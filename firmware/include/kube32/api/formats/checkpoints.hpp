// What a Checkpoint is for, whether a migration is over, and whose state a pod waits for.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::api {

// Pending if it is missing.
std::string_view phase_of(const Value &checkpoint);
std::string_view pod_name_of(const Value &checkpoint);
// The key_of() of its pod.
std::string pod_key_of(const Value &checkpoint);
std::string_view trigger_of(const Value &checkpoint);
bool is_move(const Value &checkpoint);
// A migration that is not over. Until then every copy of the pod's state is kept.
bool is_open(const Value &checkpoint);
// Completed or Failed.
bool is_over(const Value &checkpoint);
// Saved, Completed or Failed.
bool is_final(const Value &checkpoint);
// An open migration whose snapshot lasts as long as the Checkpoint, so that the source needs no copy.
bool is_stored(const Value &checkpoint);
// Deleting a Checkpoint also cancels it.
bool is_cancelled(const Value &checkpoint);
bool is_import(const Value &checkpoint);
bool is_eviction(const Value &checkpoint);
bool is_periodic(const Value &checkpoint);
// A saved state that a user asked for.
bool is_backup(const Value &checkpoint);
bool is_kept(const Value &checkpoint);
// Whether its pod may wait for a node, because the disruption budgets were checked.
bool may_wait(const Value &checkpoint);
// Whether a drain has passed over its pod, which then must not return to the cordoned source.
bool was_drained(const Value &checkpoint);
bool has_failed_eviction(const Value &checkpoint);
bool has_data(const Value &checkpoint);

// Whether the annotation is "true".
bool is_marked(const Value &object, std::string_view name);
// The annotation kube32.io/restore-from.
const Value &restore_from(const Value &pod);
// Whether the pod has yet to start with the state of this Checkpoint.
bool awaits(const Value &pod, const Value &checkpoint);
// Whether the scheduler has found no node for the pod.
bool is_unschedulable(const Value &pod);
// Whether the pod is frozen or being restored, and will soon serve again.
bool is_held_up(const Value &pod);

// An array of the Checkpoints that name the pod with this key_of().
Value checkpoints_of(const Cluster &cluster, std::string_view pod_key);
// The Checkpoint that the pod has yet to be restored from.
Value awaited_checkpoint(const Cluster &cluster, const Value &pod);
// The newest periodic checkpoint that the pod can be restored from.
Value latest_periodic(const Cluster &cluster, const Value &pod);
// An array of the Checkpoints that work on the pod, or are about to.
Value unfinished_checkpoints(const Cluster &cluster, const Value &pod);
bool has_open_move(const Cluster &cluster, const Value &pod);
// Whether any pod's restore-from names the Checkpoint.
bool is_referenced(const Cluster &cluster, const Value &checkpoint);
// A new Checkpoint of the pod, labelled with its trigger. spec.podName is added to `spec`.
Value new_checkpoint(const Value &pod, std::string_view trigger, const Value &spec);

} // namespace kube32::api
