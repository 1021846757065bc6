// A TCP port of the node, at which a container accepts peers.
#pragma once

#include "connection.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/net/stream.hpp"

namespace kube32::kubelet {

// It holds one connection for the pod, in the port's own buffer. Further peers wait outside the node's heap.
class TcpPort final : public Port {
  public:
    explicit TcpPort(SocketContext &context);
    Error open(const std::string &host, uint16_t port);
    bool has_peer() override { return waiting_ != nullptr; }
    std::unique_ptr<Connection> accept() override;

  private:
    async::Task<void> listen();

    SocketContext &context_;
    net::Listener listener_;
    std::unique_ptr<Connection> waiting_;
    async::Signal is_vacant_;
    async::Tasks tasks_;
};

} // namespace kube32::kubelet
