// What the parts of the egress endpoint share.
#pragma once

#include "kube32/api/call.hpp"
#include "kube32/api/egress.hpp"
#include "kube32/proxy/outbound.hpp"

#include <optional>

namespace kube32::api::egress {

struct Gateway final : Component {
    proxy::OutboundSlots slots{limits::board_relayed_calls};
    std::string last_denial;
    Value api_hosts;
    Value api_ports;
};

// --- gateway.cpp ---

inline constexpr const char *allow_setting = "data.allow in ConfigMap kube-system/kube32-egress";

// The data of that ConfigMap.
Value settings_of(const Cluster &cluster);
// Of a query parameter; -1 if it is missing or out of range.
int64_t number_in(const Call &call, const char *name, int64_t most);
// A verdict with an error of the pod ABI.
Value denial(int32_t error, Arg cause);
// Repeats are dropped, so that a pod that retries does not flood the log.
void log_denial(const Call &call, std::string_view host, int64_t port, Arg reason);
#ifdef __linux__
// Under `kube32-cli test`, the server that has its mocks: see testing/mock_server.py.
std::optional<net::Place> mock_server();
#endif

// --- reserved.cpp ---

// What no socket of a pod reaches, whatever the allow-list says, as in egress/reserved.py.
struct Reserved {
    Reserved(const Cluster &cluster, const Destination &to);
    // Nodes can share a computer, so the ports of each are reserved on the addresses of all.
    bool is_refused() const { return is_no_host || (is_own_port && (is_node || is_local)); }

    bool is_no_host = false;  // a broadcast, multicast or cluster address
    bool is_local = false;    // it leads to the caller's own node
    bool is_node = false;     // a node or the control plane has the address
    bool is_own_port = false; // Kube32 listens at this port on any node
};

// --- socket_review.cpp ---

// Serves the queries `host` and `roots` for a pod that has the capability SOCKETS.
async::Task<Answer> review_socket(Call &call, const Value &caller);

} // namespace kube32::api::egress
