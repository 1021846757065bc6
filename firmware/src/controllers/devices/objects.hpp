// The driver pod and the Service of a Device, and the status that follows from the pod.
#pragma once

#include "kube32/json/value.hpp"

namespace kube32::controllers::device {

Value service_of(const Value &device);
// It returns to `last_node` while that matches the selector.
Value pod_of(const Value &device, const Value &last_node);
// Returns the phase of a Device with this pod.
const char *state_of(const Value &pod, std::string_view &message);

} // namespace kube32::controllers::device
