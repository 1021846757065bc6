#include "tcp_port.hpp"

#include "streams.hpp"

#include "kube32/platform/receive_window.hpp"

#include <netinet/in.h>
#include <sys/socket.h>

namespace kube32::kubelet {

namespace {

Peer peer_of(const net::Socket &socket) {
    sockaddr_in address{};
    socklen_t size = sizeof address;
    getpeername(socket.number(), reinterpret_cast<sockaddr *>(&address), &size);
    return {address.sin_addr.s_addr, address.sin_port};
}

} // namespace

TcpPort::TcpPort(SocketContext &context)
    : context_(context), listener_(context.loop), is_vacant_(context.loop), tasks_(context.loop) {}

Error TcpPort::open(const std::string &host, uint16_t port) {
    Error error = listener_.open(host, port);
    if (!error) {
        tasks_.spawn(listen());
    }
    return error;
}

// lwIP receives for the connections in its backlog, whose frames nobody would read. So it admits a peer only
// while this task is ready for one.
async::Task<void> TcpPort::listen() {
    constexpr uint32_t accept_ms = 100;
    while (true) {
        platform::admit_peer(listener_.number(), false);
        co_await context_.until_affordable();
        platform::admit_peer(listener_.number(), true);
        co_await listener_.called();
        platform::admit_peer(listener_.number(), false);
        auto socket = co_await async::within(context_.loop, accept_ms, listener_.accept());
        if (!socket) { // the peer has left
            continue;
        }
        const Peer peer = peer_of(*socket);
        if (!admits(peer)) {
            continue;
        }
        waiting_ = std::make_unique<TcpConnection>(context_, std::move(*socket));
        waiting_->peer = peer;
        context_.wake();
        is_vacant_.clear();
        co_await is_vacant_.wait();
    }
}

std::unique_ptr<Connection> TcpPort::accept() {
    is_vacant_.set();
    return std::move(waiting_);
}

} // namespace kube32::kubelet
