#include "kube32/api/formats/sockets.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/wasm/grants.hpp"

#include <algorithm>

namespace kube32::api::sockets {

bool is_granted(const Value &container) {
    for (const Value &capability : container.at("securityContext.capabilities.add")) {
        if (wasm::grant_for(abi::GrantSource::capabilities, capability.str()) == abi::Grant::sockets) {
            return true;
        }
    }
    return false;
}

bool is_granted_to_any(const Value &pod) {
    for (const Value &container : all_containers(pod)) {
        if (is_granted(container)) {
            return true;
        }
    }
    return false;
}

Value host_ports(const Value &container) {
    Value found;
    if (!is_granted(container)) {
        return found;
    }
    for (const Value &row : container["ports"]) {
        if (row["hostPort"] && row["protocol"] != "SCTP") {
            found.push(cat(row["hostPort"], row["protocol"] == "UDP" ? "/udp" : ""));
        }
    }
    return found;
}

Value all_host_ports(const Value &pod) {
    Value found;
    for (const Value &container : all_containers(pod)) {
        for (const Value &port : host_ports(container)) {
            push_unique(found, port);
        }
    }
    return found;
}

int64_t charge(const Value &requested, int64_t socket_bytes, int64_t session_bytes) {
    constexpr int64_t most = 4096; // more than any node has, and too few to overflow
    return std::clamp<int64_t>(requested[names::resource_sockets].integer(), 0, most) * socket_bytes +
           std::clamp<int64_t>(requested[names::resource_tls_sessions].integer(), 0, most) * session_bytes;
}

bool next_entry(std::string_view &rest, std::string &entry) {
    for (entry.clear(); entry.empty() && !rest.empty();) {
        for (const char c : consume_until(rest, ',')) {
            const bool is_space = c == ' ' || c == '\t' || c == '\r' || c == '\n';
            if (!is_space) {
                entry += c;
            }
        }
    }
    return !entry.empty();
}

bool is_destination(std::string_view entry) {
    const std::string lower = ascii_lower(entry);
    std::string_view rest = lower;
    const std::string_view host = consume_until(rest, ':');
    const bool is_name = !host.empty() && host.size() <= abi::net_host_bytes &&
                         host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") == host.npos;
    bool has_port = consume(rest, "*");
    if (!has_port && !rest.starts_with('0')) {
        has_port = parse_integer(consume_digits(rest)).value_or(INT64_MAX) <= UINT16_MAX;
    }
    consume(rest, "/udp");
    return (is_name || host == "*") && has_port && rest.empty();
}

} // namespace kube32::api::sockets
