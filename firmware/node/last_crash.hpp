// The description of the last crash. It is stored with the settings, so that it survives a power cut.
#pragma once

#include "machine.hpp"

namespace kube32::node {

void store_crash(Machine &machine, std::string_view description);
// Empty if the node has never crashed.
std::string last_crash(const Machine &machine);
// Has the kubelet write an Event about the last crash, unless an earlier boot did.
void report_crash(Machine &machine, kubelet::Kubelet &kubelet);

} // namespace kube32::node
