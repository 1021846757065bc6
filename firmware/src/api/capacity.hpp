// The memory budget and the object limits of the control plane.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

// 503 unless there is memory to process a request body against a stored object. Either may be empty. `trees`
// is the number of copies of them that are completely split at the same time.
Failure check_working_memory(std::string_view body, const Value &stored = Value::none(), size_t trees = 2);
// 403, naming the limit, unless the cluster can take an object of `bytes` in place of `current`. Finished
// pods are deleted before a new pod is refused.
Failure check_capacity(Call &call, const Value &object, const Value &current, size_t bytes);
// Drops the oldest Events until they are within their limits.
void trim_events(Cluster &cluster);

// Whether the heap has the blocks for all watches and for a TLS record. The gaps that old objects leave
// count as free memory, but many are too small for these.
bool has_memory_for_clients();

} // namespace kube32::api
