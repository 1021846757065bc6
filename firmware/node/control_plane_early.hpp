// Selects the pods that a control plane starts before its network (docs/internals/firmware.md).
#pragma once

#include "kube32/kubelet/early_pod.hpp"
#include "kube32/storage/store.hpp"

namespace kube32::node {

// The drivers on `node` that cannot use the network, followed by its rules.
std::vector<kubelet::EarlyPod> early_pods(const Store &store, std::string_view node);

} // namespace kube32::node
