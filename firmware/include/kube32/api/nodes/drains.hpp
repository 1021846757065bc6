// Keeps migrations from rolling back to a drained node. A drain does not see the pods that are in transit, so
// the server marks their Checkpoints with kube32.io/drained.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

// Call it before a list. It recognizes the one that `kubectl drain` sends after the cordon.
void note_listing(Call &call);
// Marks the open migrations from a node, if that is cordoned.
void mark_drained(Cluster &cluster, std::string_view node);

} // namespace kube32::api
