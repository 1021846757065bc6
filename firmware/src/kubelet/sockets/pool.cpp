#include "pool.hpp"

#include "../registry.hpp"
#include "../services.hpp"
#include "connection.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages_sockets.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/serial_link.hpp"
#include "kube32/wasm/grants.hpp"

#include <algorithm>

namespace kube32::kubelet {

namespace {

// A limit stands for a missing request.
uint32_t requested_count(JsonView container, std::string_view resource) {
    const JsonView resources = container["resources"];
    const JsonView request = resources["requests"][resource];
    const JsonView amount = request ? request : resources["limits"][resource];
    return uint32_t(std::min<uint64_t>(client::quantity(amount.text()).value_or(0), UINT32_MAX));
}

Obstacle exhausted(std::string_view resource, uint32_t wanted, uint32_t free) {
    if (wanted <= free) {
        return {};
    }
    return {Obstacle::Kind::memory, words(text::sockets::exhausted, wanted, resource, free), false, {}};
}

async::Task<void> outlast_container(async::Loop &loop, std::unique_ptr<Connection> connection) {
    constexpr uint32_t check_ms = 100;
    while (connection->is_lingering()) {
        co_await loop.sleep(check_ms);
    }
}

} // namespace

SocketShare SocketShare::of(JsonView container) {
    for (const JsonView capability : container["securityContext"]["capabilities"]["add"]) {
        if (wasm::grant_for(abi::GrantSource::capabilities, capability.text()) == abi::Grant::sockets) {
            return {requested_count(container, names::resource_sockets),
                    requested_count(container, names::resource_tls_sessions)};
        }
    }
    return {};
}

SocketShare SocketShare::offered() {
    if (net::SerialLink::current() != nullptr) {
        return {};
    }
    return {uint32_t(limits::node_sockets), uint32_t(limits::node_tls_sessions)};
}

uint64_t SocketShare::bytes() const {
    return sockets * uint64_t(limits::pod_socket_bytes) + tls_sessions * limits::pod_tls_session_bytes;
}

Obstacle SocketPool::shortage(SocketShare share) const {
    const SocketShare all = SocketShare::offered();
    if (Obstacle obstacle = exhausted(names::resource_sockets, share.sockets, all.sockets - used_.sockets)) {
        return obstacle;
    }
    return exhausted(names::resource_tls_sessions, share.tls_sessions, all.tls_sessions - used_.tls_sessions);
}

void SocketPool::reserve(SocketShare share) {
    used_.sockets += share.sockets;
    used_.tls_sessions += share.tls_sessions;
}

void SocketPool::release(SocketShare share) {
    used_.sockets -= share.sockets;
    used_.tls_sessions -= share.tls_sessions;
}

// A pod that starts offline comes before the kubelet's listener, and before a new DHCP lease.
bool SocketPool::is_own(wasm::SocketPort port) const {
    if (port.number >= limits::node_port_min && port.number <= limits::node_port_max) {
        return true;
    }
    if (port.is_udp) {
        return port.number == limits::dhcp_client_port || port.number == limits::mdns_port;
    }
    return port.number == options_.port || std::ranges::count(options_.api_ports, port.number) != 0;
}

bool SocketPool::admits(std::string_view pod, wasm::SocketPort port, uint32_t address) const {
    const PodPtr found =
        registry_.find(std::string(before_first(pod, '/')), std::string(after_last(pod, '/')));
    return found != nullptr && services_.table().admits(*found->pod(), port.number, port.is_udp, address);
}

void SocketPool::adopt(std::unique_ptr<Connection> connection) {
    lingering_.spawn(outlast_container(loop, std::move(connection)));
}

} // namespace kube32::kubelet
