// Whether a node can grant the pins and buses that a pod requests, beside those of its other pods.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers {

// Why it cannot; "" if it can.
std::string hardware_refusal(const api::Cluster &cluster, const Value &node, const Value &pod);
// Whether the node grants this resource by pin, so that its count does not matter.
bool grants_by_pin(const Value &node, std::string_view resource);

} // namespace kube32::controllers
