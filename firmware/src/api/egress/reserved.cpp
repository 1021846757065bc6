// Finds out whether the destination of a socket belongs to Kube32, or is not a single host.
#include "gateway.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"

#if defined(__linux__) || defined(__APPLE__)
#include <arpa/inet.h>
#include <sys/socket.h>
#endif

namespace kube32::api::egress {

namespace {

// A computer can have more addresses than its Node lists.
bool is_other_own_address([[maybe_unused]] std::string_view address) {
#if defined(__linux__) || defined(__APPLE__)
    sockaddr_in place{};
    place.sin_family = AF_INET;
    inet_pton(AF_INET, std::string(address).c_str(), &place.sin_addr);
    const net::Socket probe(socket(AF_INET, SOCK_STREAM, 0));
    return bind(probe.number(), reinterpret_cast<const sockaddr *>(&place), sizeof place) == 0;
#else
    return false;
#endif
}

bool listens(const Value &node, int64_t port) {
    const Value &kubelet = node.at("status.daemonEndpoints.kubeletEndpoint");
    return kubelet["Port"] == port || kubelet["port"] == port ||
           annotation(node, names::ann_ingress).str().ends_with(cat(":", port));
}

} // namespace

Reserved::Reserved(const Cluster &cluster, const Destination &to) {
    const std::string host = cat(to.address, "/32");
    is_no_host = covers("224.0.0.0/3", host) || covers(names::service_cidr, host);
    is_local = to.address.starts_with("0.") || to.address.starts_with("127.");
    is_node = cluster.gateway->api_hosts.contains(to.address) || is_other_own_address(to.address);
    const bool is_node_port = to.port >= limits::node_port_min && to.port <= limits::node_port_max;
    bool is_listener = is_node_port || cluster.gateway->api_ports.contains(to.port);
    for (const Value &node : cluster.list(Kind::Node)) {
        is_listener |= listens(node, to.port);
        for (const Value &row : node.at("status.addresses")) {
            is_node |= row["address"] == to.address;
            const bool is_broadcast =
                to.address.ends_with(".255") && covers(cat(row["address"], "/24"), host);
            is_no_host |= is_broadcast;
        }
    }
    is_own_port = to.is_udp ? to.port == limits::mdns_port : is_listener;
    // Real networks overlap the large range of pod IPs, so only those in use count.
    if (covers(names::pod_cidr, host)) {
        for (const Value &pod : cluster.list(Kind::Pod)) {
            is_no_host |= pod.is("status.podIP", to.address);
        }
    }
}

} // namespace kube32::api::egress
