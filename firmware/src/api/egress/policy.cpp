// Decides what the guard and the rules of NetworkPolicies allow.
#include "kube32/api/egress.hpp"
#include "kube32/api/identity/x509.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api::egress {

namespace {

struct Cidr {
    explicit Cidr(std::string_view text)
        : bytes(x509::address_bytes(consume_until(text, '/'))),
          bits(is_digits(text) ? parse_integer(text).value_or(-1) : -1) {}
    bool is_valid() const { return !bytes.empty() && bits >= 0 && bits <= int64_t(8 * bytes.size()); }

    std::string bytes;
    int64_t bits;
};

bool is_listed(std::string_view address, std::string_view cidrs) {
    while (!cidrs.empty()) {
        const size_t end = std::min(cidrs.find_first_of(" ,\r\n"), cidrs.size());
        if (covers(cidrs.substr(0, end), cat(address, contains(address, ":") ? "/128" : "/32"))) {
            return true;
        }
        cidrs.remove_prefix(std::min(end + 1, cidrs.size()));
    }
    return false;
}

bool is_peer(const Value &peer, std::string_view ns, const Destination &to) {
    if (const Value &block = peer["ipBlock"]) {
        return is_listed(to.address, block["cidr"].str()) &&
               !is_listed(to.address, join(block["except"], " "));
    }
    if (!to.pod || (peer["podSelector"] && !selects(peer["podSelector"], labels_of(to.pod)))) {
        return false;
    }
    const Value &namespaces = peer["namespaceSelector"];
    return namespaces.is_null() ? namespace_of(to.pod) == ns : selects(namespaces, to.namespace_labels);
}

bool is_port(const Value &rule, const Value &server, const Destination &to) {
    const int64_t first = port_number(server, rule["port"]);
    return rule["protocol"] == (to.is_udp ? "UDP" : "TCP") &&
           (rule["port"].is_null() ||
            (first > 0 && first <= to.port && to.port <= rule["endPort"].integer(first)));
}

bool applies(const Value &policy, const Value &pod, bool is_ingress) {
    return policy.at("spec.policyTypes").contains(is_ingress ? "Ingress" : "Egress") &&
           selects(policy.at("spec.podSelector"), labels_of(pod));
}

bool matches(const Value &rule, const Value &pod, const Destination &other, bool is_ingress) {
    const Value &peers = rule[is_ingress ? "from" : "to"];
    bool has_peer = !peers;
    for (const Value &peer : peers) {
        has_peer = has_peer || is_peer(peer, namespace_of(pod), other);
    }
    bool has_port = !rule["ports"];
    for (const Value &port : rule["ports"]) {
        has_port = has_port || is_port(port, is_ingress ? pod : other.pod, other);
    }
    return has_peer && has_port;
}

bool permits(const Cluster &cluster, const Value &pod, const Destination &other, bool is_ingress) {
    bool is_selected = false;
    for (const Value &policy : cluster.list(Kind::NetworkPolicy, namespace_of(pod))) {
        if (applies(policy, pod, is_ingress)) {
            is_selected = true;
            for (const Value &rule : policy.at(is_ingress ? "spec.ingress" : "spec.egress")) {
                if (matches(rule, pod, other, is_ingress)) {
                    return true;
                }
            }
        }
    }
    return !is_selected;
}

} // namespace

bool covers(std::string_view outer, std::string_view inner) {
    const Cidr a(outer), b(inner);
    bool is_inside = a.is_valid() && b.is_valid() && a.bytes.size() == b.bytes.size() && a.bits <= b.bits;
    for (size_t bit = 0; is_inside && bit < size_t(a.bits); bit++) {
        is_inside = ((a.bytes[bit / 8] ^ b.bytes[bit / 8]) & (0x80 >> bit % 8)) == 0;
    }
    return is_inside;
}

bool is_protected(std::string_view address, std::string_view allowed, bool is_node) {
    return !is_listed(address, allowed) && (is_node || is_listed(address, names::egress_protected));
}

int64_t port_number(const Value &pod, const Value &port) {
    if (port.is_string()) {
        for (const Value &container : pod.at("spec.containers")) {
            if (const Value &row = container["ports"].find("name", port)) {
                return row["containerPort"].integer();
            }
        }
    }
    return port.integer();
}

bool allows(const Cluster &cluster, const Value &caller, const Destination &to) {
    return permits(cluster, caller, to, false);
}

bool admits(const Cluster &cluster, const Value &pod, const Destination &from) {
    return permits(cluster, pod, from, true);
}

bool is_isolated(const Cluster &cluster, const Value &pod) {
    for (const Value &policy : cluster.list(Kind::NetworkPolicy, namespace_of(pod))) {
        if (applies(policy, pod, true)) {
            return true;
        }
    }
    return false;
}

} // namespace kube32::api::egress
