// UDP: a socket of the node, and the exchange with one peer through it, as in kubelet/_sockets/datagrams.py.
#pragma once

#include "connection.hpp"
#include "receive_buffer.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/net/stream.hpp"

#include <optional>

namespace kube32::kubelet {

// Passes each datagram to the exchange with its sender. As a host port, it keeps those of other senders until
// the pod accepts them.
class UdpSocket final : public Port {
  public:
    explicit UdpSocket(SocketContext &context) : context_(context), tasks_(context.loop) {}
    // For an outgoing exchange. False if the node has no free socket.
    bool open();
    // As a host port.
    Error open(const std::string &host, uint16_t port);
    bool has_peer() override { return waiting_->size() != 0; }
    std::unique_ptr<Connection> accept() override;

  private:
    friend class UdpExchange;
    async::Task<void> read_all();
    void read_arrived();
    void deliver(Bytes datagram, Peer sender);

    SocketContext &context_;
    net::Socket socket_;
    std::optional<ReceiveBuffer> waiting_;
    async::Waiters exchanges_;
    async::Tasks tasks_;
};

class UdpExchange final : public Connection {
  public:
    // The socket must outlive its use.
    UdpExchange(UdpSocket &socket, Peer its_peer);
    UdpExchange(std::unique_ptr<UdpSocket> socket, Peer its_peer);
    int32_t send(Bytes data) override;
    int32_t receive(MutableBytes into) override;

  private:
    friend class UdpSocket;
    struct Entry final : async::Waiter {
        UdpExchange *exchange = nullptr;
    };
    bool is_readable() const override { return received_.size() != 0; }
    bool is_writable() const override { return !is_congested_; }
    void wake() override;

    std::unique_ptr<UdpSocket> own_socket_;
    const int number_;
    Entry entry_; // in its socket's list
    ReceiveBuffer received_;
    uint64_t sent_ms_ = 0;
    bool is_congested_ = false;
};

} // namespace kube32::kubelet
