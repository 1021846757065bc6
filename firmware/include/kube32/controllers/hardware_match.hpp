// Whether a node can grant the pins and buses that a pod requests, or discover the I2C parts that it selects.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers {

bool requests_hardware(const Value &pod);
// Why it cannot; "" if it can.
std::string hardware_refusal(const api::Cluster &cluster, const Value &node, const Value &pod);
// Whether the node grants this resource by pin, so that its count does not matter.
bool grants_by_pin(const Value &node, std::string_view resource);
// The label, as NAME=VALUE, with which the node's I2C discovery could satisfy a nodeSelector; "" if none
// would help.
std::string scan_label(const Value &node, const Value &selector);

} // namespace kube32::controllers
