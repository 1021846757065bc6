// Decides whether a node can restore a pod. Every migration and restore asks this, through the Placer.
//
// What is not known is no obstacle: the node checks again, and its refusal sends the pod to the next one.
#pragma once

#include "kube32/api/objects.hpp"

namespace kube32::controllers {

// An array of every reason why the node cannot restore the pod. `capacity` is its answer to GET /capacity,
// `incoming` an array of {pod, footprint} of other pods on their way there.
Value obstacles(const Value &pod, const Value &footprint, const Value &capacity, const Value &incoming);
// The memory that the pod, or its frozen copy, has on the node.
int64_t held_by(const Value &pod, const Value &capacity);
// A size that a node has reported, bounded so that sums cannot overflow.
int64_t reported_size(const Value &number);

} // namespace kube32::controllers
