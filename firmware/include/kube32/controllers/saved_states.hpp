// The saved state of workloads as the control plane sees it: listed by Nodes, and served at /savedStates.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers::saved_states {

// "NAMESPACE/PLURAL/NAME" of the pod's workload, as a record begins.
std::string workload_of(const Value &pod);
// The generation that a Node lists for the workload, or -1.
int64_t generation(const Value &node, std::string_view workload);
// Whether the node is Ready and has an address.
bool is_reachable(const api::Cluster &cluster, std::string_view node);

// These retry while the node is Ready, and return false if it cannot send or store saved state.
// `record` is the workload's record as in kubelet.yaml, or empty if the node has none.
async::Task<bool> read(api::Cluster &cluster, std::string_view node, std::string_view workload,
                       std::string &record);
async::Task<bool> write(api::Cluster &cluster, std::string_view node, std::string &record);

} // namespace kube32::controllers::saved_states
