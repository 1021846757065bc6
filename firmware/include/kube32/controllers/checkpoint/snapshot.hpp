// Transfers snapshots from nodes into the pool, and tells nodes when a migration is over.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers {

// Freezes the pod on status.nodeName and stores its snapshot as the Checkpoint's data. `target` is
// api::snapshot_target(). If the pool is full for now, it retries for `wait_ms`. Fails with a step's code.
async::Task<api::Failure> store_snapshot(api::Cluster &cluster, Value checkpoint, std::string target,
                                         uint32_t wait_ms);
// In the background, makes the source look at the Checkpoint: it thaws the pod or drops its copy.
void notify_source(api::Cluster &cluster, const Value &pod, std::string_view source);

} // namespace kube32::controllers
