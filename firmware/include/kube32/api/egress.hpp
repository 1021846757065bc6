// Calls from pods to hosts outside the cluster, and the rules of NetworkPolicies in both directions.
#pragma once

#include "kube32/api/call.hpp"
#include "kube32/api/cluster.hpp"

namespace kube32::api::egress {

// The peer of a rule: a host outside the cluster, or a pod with the labels of its namespace.
struct Destination {
    std::string_view address{};
    int64_t port = 0;
    Value pod{};
    Value namespace_labels{};
    bool is_udp = false;
};

// Whether one CIDR contains the other, or equals it. False if either is malformed.
bool covers(std::string_view outer, std::string_view inner);
// Whether pods are kept from an IPv4 address, whatever NetworkPolicy says. `allowed` is a list of CIDRs.
bool is_protected(std::string_view address, std::string_view allowed, bool is_node);
// Resolves the name of a container port; 0 if the pod has no such port.
int64_t port_number(const Value &pod, const Value &port);
// A pod that no policy selects may call everything.
bool allows(const Cluster &cluster, const Value &caller, const Destination &to);
// The same for requests to `pod`. `from.port` is that of `pod`.
bool admits(const Cluster &cluster, const Value &pod, const Destination &from);
// Whether the ingress rules of any policy apply to the pod.
bool is_isolated(const Cluster &cluster, const Value &pod);

// --- ingress_rules.cpp ---

// 403 unless the pod takes the request that a node forwards in this call.
Failure check_forwarded(const Call &call, std::string_view name, const Value &port);

// Serves POST /apis/kube32.io/v1/egress. The arrays tell where the API is served, which no socket may reach.
void install_gateway(Cluster &cluster, const Value &api_hosts, const Value &api_ports);

} // namespace kube32::api::egress
