// Restores pods from their latest periodic checkpoint when their node is lost or their kubelet has restarted
// ("Node loss" in docs/internals/moves.md).
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers {

// Whether the pod has a periodic checkpoint and may run on another node.
bool can_rescue(const api::Cluster &cluster, const Value &pod);
// Leaves such a pod to the scheduler, which restores it. 409 if its node is not lost after all.
api::Failure rescue(api::Cluster &cluster, const Value &pod);

} // namespace kube32::controllers
