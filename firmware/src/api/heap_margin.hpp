// Keeps heap free for watches, kubectl and snapshots on a control plane whose pod pool shrinks
// (docs/internals/memory.md). On any other control plane, these functions do nothing.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

// Refuses a user's write that would take from that margin. `bytes` is the object's new size.
Failure check_heap_margin(const Call &call, const Value &object, const Value &current, size_t bytes);

} // namespace kube32::api
