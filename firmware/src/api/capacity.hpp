// The memory budget and the object limits of the control plane.
#pragma once

#include "kube32/api/call.hpp"

namespace kube32::api {

// 503 unless there is memory to split this JSON completely `copies` times, and to decode its strings.
Failure check_working_memory(std::string_view json, size_t copies);
// 403, naming the limit, unless the cluster can take an object of `bytes` in place of `current`.
Failure check_capacity(const Call &call, std::string_view name, const Value &current, size_t bytes);
// Drops the oldest Events until they are within their limits.
void trim_events(Cluster &cluster);

} // namespace kube32::api
