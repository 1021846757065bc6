// Which Service a request is for: by Ingress rules, as Kubernetes matches them.
#pragma once

#include "kube32/proxy/table.hpp"

namespace kube32::proxy {

struct Backend {
    std::string space;
    std::string service;
    uint16_t port = 0;       // 0: the Service has no such port
    std::string streams;     // the annotation of the Ingress, if that has the path
    bool names_host = false; // the rule is not for any host
};

// Nothing if no rule fits the Host header and the path. Exact hosts come before wildcards, and those before
// rules for any host; exact paths before prefixes, and longer ones before shorter ones. A stream is served at
// each host of its Ingress, and comes before the paths of that host.
std::optional<Backend> match(const RouteTable &table, std::string_view host, std::string_view path);

} // namespace kube32::proxy
