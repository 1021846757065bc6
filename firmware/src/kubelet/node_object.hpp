// The Node as its kubelet reports it.
#pragma once

#include "kube32/client/api.hpp"
#include "kube32/kubelet/kubelet.hpp"

#include <string>

namespace kube32::kubelet {

struct NodeNow {
    uint16_t port = 0;             // of the kubelet
    bool is_leaving = false;       // then the Node stays marked as such
    std::string images;            // JSON
    double mops = 0;               // of the interpreter
    bool is_short = false;         // MemoryPressure
    std::string saved_states = {}; // JSON; empty if there are none
};

// As the annotation kube32.io/interp-mops has it.
std::string mops_text(double mops);

bool has_card(const Options &options);

// The whole object, also as a merge patch. `before` is the server's, nothing if it has none.
std::string node_object(const client::ObjectPtr &before, const Options &options, const NodeNow &now);

// A hash of all that the kubelet reports, without timestamps.
size_t node_hash(const Options &options, const NodeNow &now);

} // namespace kube32::kubelet
