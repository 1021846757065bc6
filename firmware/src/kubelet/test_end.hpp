// What a node does when the lease of a test ends (kube32/hardware/test_lease.hpp).
#pragma once

#include "registry.hpp"

namespace kube32::kubelet {

// Waits for the end of the node's test lease. Then it turns all outputs off, and stops the pods.
async::Task<void> stop_pods_after_test(Node &node, Registry &registry);

} // namespace kube32::kubelet
