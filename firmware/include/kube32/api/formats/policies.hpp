// A pod's migration policy, and the speed that a node reports.
#pragma once

#include "kube32/api/objects.hpp"

namespace kube32::api {

// Whether the ConfigMap of a rules file owns the pod.
bool is_rules_pod(const Value &pod);
// Whether it is a deleted rules pod that has stopped, and that no other finalizer keeps.
bool awaits_restart(const Value &pod);
bool never_moves(const Value &pod);
bool moves_by_itself(const Value &pod);
bool wants_fastest(const Value &pod);
// The interval of the pod's periodic checkpoints; 0 if it has none.
int64_t checkpoint_interval_ms(const Value &pod);
// kube32.io/interp-mops in thousandths; 0 if the node does not report it.
int64_t speed_of(const Value &node);

} // namespace kube32::api
