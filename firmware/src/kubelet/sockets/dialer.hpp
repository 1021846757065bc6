// Opens one outgoing socket in the background: the control plane's review, the connection, and the TLS
// handshake. It agrees with kubelet/_sockets/outgoing.py.
#pragma once

#include "connection.hpp"
#include "reviews.hpp"

#include "kube32/async/tasks.hpp"
#include "kube32/net/tls.hpp"
#include "kube32/wasm/sockets.hpp"

namespace kube32::kubelet {

// How the pod wants its server checked. Without `roots`, the public ones and those of the cluster apply.
struct TlsRequest {
    std::string name;
    std::string roots;
    std::string suites;
    bool verifies = false;
    bool keeps_certificates = false;
    std::unique_ptr<net::Tls> client; // from the start of the handshake on; it owns the details
};

class Dialer {
  public:
    // `connection` is empty until the socket is open, and again during a handshake.
    Dialer(SocketContext &context, Reviews &reviews, SocketTarget target,
           std::unique_ptr<Connection> &connection);

    // Why there will be no connection, or 0. The pod's log has the cause.
    int32_t error() const { return error_; }
    bool has_tls() const { return tls_ != nullptr; }
    bool can_start_tls() const { return !target_.port.is_udp && !has_tls(); }
    // The handshake follows the connection, if that is still being made.
    void start_tls(const wasm::TlsOptions &options);
    // Only if it has TLS. nullptr unless a handshake has begun.
    const net::TlsDetails *tls_details() const { return tls_->client ? &tls_->client->details() : nullptr; }

  private:
    async::Task<void> attempt(async::Task<SocketFailure> step);
    async::Task<SocketFailure> connect();
    SocketFailure open_exchange(const Approval &approval);
    async::Task<SocketFailure> secure(net::Socket socket);

    SocketContext &context_;
    Reviews &reviews_;
    const SocketTarget target_;
    std::unique_ptr<Connection> &connection_;
    std::unique_ptr<TlsRequest> tls_;
    int32_t error_ = 0;
    bool is_mock_ = false;
    async::Tasks tasks_;
};

} // namespace kube32::kubelet
