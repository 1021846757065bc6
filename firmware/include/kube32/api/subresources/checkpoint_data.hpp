// GET and PUT of checkpoints/NAME/data: receives, validates and sends snapshots as streams.
#pragma once

#include "kube32/api/call.hpp"
#include "kube32/net/message.hpp"

namespace kube32::api {

async::Task<Answer> checkpoint_data(Call &call);
// Stores `size` bytes as the Checkpoint's data and updates its status, also in `checkpoint`. 400 if the
// stream ends early; 404, 409, 413, 422 or 503.
async::Task<Failure> receive_snapshot(Cluster &cluster, Value &checkpoint, net::BodySource &source,
                                      uint64_t size);
// The request target that asks a kubelet for the snapshot of this Checkpoint.
std::string snapshot_target(const Value &checkpoint, const Value &pod);

} // namespace kube32::api
