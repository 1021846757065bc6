// What the pods of a control plane's own node need of its shrinking pool (docs/internals/memory.md).
#pragma once

#include "registry.hpp"
#include "roster.hpp"

namespace kube32::kubelet {

// Tells the pool what it must keep for the pods that run and for those that are going to start.
void report_pool_demand(const Registry &registry, const Roster &roster, uint64_t now_ms);

} // namespace kube32::kubelet
