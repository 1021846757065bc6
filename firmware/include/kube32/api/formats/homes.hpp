// A project's program has a home: the node that it is pinned to (docs/guide/moves.md#a-programs-home).
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::api {

// The values of kube32.io/away: the cluster has taken the pod from its node, or a user has.
inline constexpr std::string_view away_displaced = "displaced", away_moved = "moved";

// The Deployment that controls the pod; null if none does.
Value deployment_of(const Cluster &cluster, const Value &pod);
// The pod's home, or "" unless the pod or its Deployment belongs to a project.
std::string_view home_of(const Cluster &cluster, const Value &pod);
// Whether the pod is pinned to a node and not bound to it.
bool is_away(const Value &pod);
// Whether a program's pod is away, and the cluster will bring it back.
bool returns_home(const Value &pod);
// Whether the pod's template, its PVCs or its nodeSelector allow a replacement only on the pod's own node.
bool can_only_return(const Cluster &cluster, const Value &pod);

} // namespace kube32::api
