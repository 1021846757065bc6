// What every kind of socket offers to the host functions, as in kubelet/_sockets/connection.py.
#pragma once

#include "context.hpp"

#include "kube32/generated/abi.hpp"

#include <functional>

namespace kube32::kubelet {

// An IPv4 address and a port, in network byte order.
struct Peer {
    uint32_t address = 0;
    uint16_t port = 0;
    bool operator==(const Peer &) const = default;
};

class Connection : protected async::Loop::Timer {
  public:
    explicit Connection(SocketContext &context) : loop_(context.loop), context_(&context) {}
    ~Connection() override = default;

    // The error, or the bits K32_NET_READABLE and K32_NET_WRITABLE.
    int32_t status() const;
    // Follows each change. It wakes the pod if the socket has become ready or has failed.
    void refresh();
    // These return a count or an error. They are not called after a failure.
    virtual int32_t send(Bytes data) = 0;
    virtual int32_t receive(MutableBytes into) = 0;

    // The pod has freed the id. From here on the connection may outlive its context.
    virtual void close() {}
    // Whether it is closed, and still holds a socket of the node.
    virtual bool is_lingering() const { return false; }
    // Stops lingering if the peer has all data.
    virtual void give_way() {}

    Peer peer;

  protected:
    virtual bool is_readable() const = 0;
    virtual bool is_writable() const = 0;
    // The first error stays.
    void fail(int32_t error);
    // Calls `wake` once, instead of a call that is pending.
    void wake_in(uint32_t ms) { loop_.at(loop_.now_ms() + ms, *this); }

    async::Loop &loop_;
    SocketContext *context_; // nullptr once it is closed
    int32_t error_ = 0;

  private:
    int32_t last_status_ = 0;
};

// Where a container accepts peers.
class Port {
  public:
    virtual ~Port() = default;
    virtual bool has_peer() = 0;
    // Only if it has a peer.
    virtual std::unique_ptr<Connection> accept() = 0;

    // Whether NetworkPolicy lets a peer reach a host port. It is set before the port opens.
    std::function<bool(Peer)> admits;
};

} // namespace kube32::kubelet
