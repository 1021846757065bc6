// Tells a driver which rules can block its outputs, and which interlocks they belong to.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers::device {

// Gives the pod the annotation that follows from the rules of its namespace. Returns whether that is a
// change.
bool set_guards(const api::Cluster &cluster, const Value &device, Value &pod);

} // namespace kube32::controllers::device
