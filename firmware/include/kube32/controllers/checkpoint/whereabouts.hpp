// Where the pod of a migration is: the left column of "The controller's rule" in docs/internals/moves.md.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers {

enum class Whereabouts : uint8_t { not_replaced, in_transit, started, gone };

// For an open migration. `pod` is null if there is none.
Whereabouts whereabouts(const Value &pod, const Value &checkpoint);
// Whether an open migration is responsible for starting the pod. Nobody else may delete it then.
bool is_in_transit(const api::Cluster &cluster, const Value &pod);
// Whether the pod is still there after the migration of its eviction has failed.
bool is_still_to_evict(const Value &pod, const Value &checkpoint);

// The message of a container that waits for this reason; null if none does.
const Value &waiting_message(const Value &pod, const Text<0> &reason);
const Value &memory_missing(const Value &pod);
// The message of a failed restore.
const Value &restore_error(const Value &pod);
// Whether the pod's kubelet has restarted and waits for the periodic checkpoint.
bool has_lost_run(const Value &pod);

} // namespace kube32::controllers
