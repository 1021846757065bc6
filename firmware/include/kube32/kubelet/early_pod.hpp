// A pod that a control plane starts from its own store, before its network and its API server.
#pragma once

#include "kube32/client/api.hpp"

#include <string>
#include <vector>

namespace kube32::kubelet {

struct EarlyPod {
    client::ObjectPtr object;
    // The names of the pods that must serve before this one starts. They precede it in the list.
    std::vector<std::string> drivers;
    bool needs_clock = false;
    // The kubelet sets these.
    bool has_large_module = false;
    bool is_awaited = false; // by rules
};

} // namespace kube32::kubelet
