// What a PodDisruptionBudget allows. A pod counts as missing once it is deleted, and while it is not Ready.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::api::budgets {

struct Count {
    int64_t expected = 0;
    int64_t desired = 0;
    int64_t healthy = 0;
    int64_t allowed = 0; // how many may be evicted now
};

// For a pod in the budget's namespace.
bool covers(const Value &budget, const Value &pod);
bool is_healthy(const Value &pod);
// `leaving` is an array of the uids of pods that will be missing in a moment.
Count count(const Cluster &cluster, const Value &budget, const Value &leaving = Value::none());

} // namespace kube32::api::budgets
