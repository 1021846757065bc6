// The checks before a pod is touched: does it exist, may it move, and where to.
#pragma once

#include "kube32/api/nodes/queries.hpp"

namespace kube32::controllers {

struct Plan {
    Value pod; // as it was checked
    Value footprint;
    std::string target; // of a migration; "" if the pod waits for a node
};

// Fills in the rest for `plan.pod`. Fails with a step's code, or pending.
api::Failure prepare(api::Cluster &cluster, api::NodeQueries &queries, const Value &checkpoint, Plan &plan);
// spec.target.nodeName, or the scheduler's choice. Never the pod's own node, a cordoned or an unready one.
api::Failure pick_target(api::Cluster &cluster, api::NodeQueries &queries, const Value &checkpoint,
                         Plan &plan);
// Carries out the action Check: writes what a migration would do, and leaves the pod alone.
api::Failure check_move(api::Cluster &cluster, api::NodeQueries &queries, const Value &checkpoint);

} // namespace kube32::controllers
