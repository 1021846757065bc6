// k32_net_*: the checks of their arguments. The node does the rest.
#include "host_call.hpp"

#include "kube32/wasm/sockets.hpp"

namespace kube32::wasm {

using namespace abi;

namespace {

bool is_host_character(char c) {
    const bool is_alphanumeric = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    return is_alphanumeric || c == '.' || c == '_' || c == '-';
}

bool is_host_or_empty(std::string_view name) {
    return name.size() <= net_host_bytes && std::all_of(name.begin(), name.end(), is_host_character);
}

std::optional<SocketPort> socket_port(uint32_t number, uint32_t flags) {
    const bool has_unknown_flags = (flags & ~uint32_t(K32_NET_UDP)) != 0;
    if (number == 0 || number > UINT16_MAX || has_unknown_flags) {
        return std::nullopt;
    }
    return SocketPort{uint16_t(number), flags != 0};
}

bool is_tls_report(uint32_t flags) {
    return flags == K32_NET_TLS_CIPHER || flags == K32_NET_TLS_FAILURE || flags == K32_NET_TLS_CERTIFICATES ||
           flags == K32_NET_TLS_SUITES;
}

// Takes the list of cipher suites, and the zero that ends it, from the start of `roots`. Empty if it is
// invalid.
Bytes take_suites(Bytes &roots) {
    for (size_t at = 0; at + 2 <= roots.size(); at += 2) {
        if (load_le<uint16_t>(&roots[at]) == 0) {
            const Bytes suites = roots.first(at);
            roots = roots.subspan(at + 2);
            return suites;
        }
    }
    return {};
}

} // namespace

int32_t HostCall::find_sockets(PodSockets *&table) {
    if (denied()) {
        return K32_ERR_PERM;
    }
    table = services().sockets();
    return table == nullptr ? int32_t(K32_ERR_NODEV) : 0;
}

uint64_t HostCall::k32_net_connect() {
    PodSockets *table = nullptr;
    if (const int32_t error = find_sockets(table)) {
        return result(error);
    }
    if (!memory.holds(a[1], a[2])) {
        return result(K32_ERR_FAULT);
    }
    const std::string_view name = text(a[1], a[2]);
    const bool is_host = !name.empty() && is_host_or_empty(name);
    const std::optional<SocketPort> port = socket_port(a[3], a[4]);
    if (a[0] == 0 || !port || !is_host) {
        return result(K32_ERR_INVAL);
    }
    return result(table->connect(a[0], name, *port));
}

uint64_t HostCall::k32_net_accept() {
    PodSockets *table = nullptr;
    if (const int32_t error = find_sockets(table)) {
        return result(error);
    }
    if (!memory.holds(a[3], a[4])) {
        return result(K32_ERR_FAULT);
    }
    if (is_tls_report(a[2])) {
        return result(table->report_tls(a[0], a[2], a[1], room(a[3], a[4])));
    }
    const uint32_t peer_bytes = a[4] == 0 ? 0 : K32_NET_PEER_BYTES;
    const std::optional<SocketPort> port = socket_port(a[1], a[2]);
    if (a[0] == 0 || !port || a[4] < peer_bytes) {
        return result(K32_ERR_INVAL);
    }
    return result(table->accept(a[0], *port, room(a[3], peer_bytes)));
}

uint64_t HostCall::k32_net_send() {
    PodSockets *table = nullptr;
    if (const int32_t error = find_sockets(table)) {
        return result(error);
    }
    if (!memory.holds(a[1], a[2])) {
        return result(K32_ERR_FAULT);
    }
    return result(table->send(a[0], bytes(a[1], a[2])));
}

uint64_t HostCall::k32_net_recv() {
    PodSockets *table = nullptr;
    if (const int32_t error = find_sockets(table)) {
        return result(error);
    }
    if (!memory.holds(a[1], a[2])) {
        return result(K32_ERR_FAULT);
    }
    return result(table->receive(a[0], room(a[1], a[2])));
}

uint64_t HostCall::k32_net_status() {
    PodSockets *table = nullptr;
    if (const int32_t error = find_sockets(table)) {
        return result(error);
    }
    if (a[0] != 0) {
        return result(table->status(a[0], a[1]));
    }
    const uint32_t flags = a[1] & K32_NET_UDP;
    const std::optional<SocketPort> port = socket_port(a[1] - flags, flags);
    return result(port ? table->port_status(*port) : int32_t(K32_ERR_PERM));
}

uint64_t HostCall::k32_net_tls() {
    PodSockets *table = nullptr;
    if (const int32_t error = find_sockets(table)) {
        return result(error);
    }
    if (!memory.holds(a[1], a[2]) || !memory.holds(a[3], a[4])) {
        return result(K32_ERR_FAULT);
    }
    const std::string_view name = text(a[1], a[2]);
    constexpr uint32_t known_flags = K32_NET_VERIFY | K32_NET_TLS_CERTIFICATES | K32_NET_TLS_SUITES;
    const bool verifies = (a[5] & K32_NET_VERIFY) != 0;
    const bool has_unknown_flags = (a[5] & ~known_flags) != 0;
    const bool lacks_name = verifies && name.empty();
    if (has_unknown_flags || lacks_name || !is_host_or_empty(name)) {
        return result(K32_ERR_INVAL);
    }
    if (a[4] > net_roots_bytes) {
        return result(K32_ERR_TOOBIG);
    }
    TlsOptions options{name, bytes(a[3], a[4]), {}, verifies, (a[5] & K32_NET_TLS_CERTIFICATES) != 0};
    if ((a[5] & K32_NET_TLS_SUITES) != 0) {
        options.suites = take_suites(options.roots);
        if (options.suites.empty()) {
            return result(K32_ERR_INVAL);
        }
    }
    return result(table->start_tls(a[0], options));
}

uint64_t HostCall::k32_net_close() {
    PodSockets *table = nullptr;
    if (const int32_t error = find_sockets(table)) {
        return result(error);
    }
    return result(table->close(a[0]));
}

} // namespace kube32::wasm
