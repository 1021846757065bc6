// What keeps a pod from migrating, by its spec and its module.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::api {

// An array of every reason; empty if the pod may move. Without a cluster, the module is not considered.
Value blockers_of(const Value &pod, const Cluster *cluster);
// The digest that the API server pinned when the pod was created.
std::string pinned_digest(const Value &pod);

} // namespace kube32::api
