// What the console tells of a node.
#pragma once

#include "services.hpp"

#include "kube32/kubelet/kubelet.hpp"

namespace kube32::kubelet {

Facts console_facts(std::string_view command, const Options &options, Registry &registry,
                    const Services &services, uint64_t uptime_ms);

// For the status screen.
void describe_node(const Node &node, const Registry &registry, hardware::NodeStatus &status);

} // namespace kube32::kubelet
