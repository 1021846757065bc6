// A pod's HTTP requests as connections in memory, for a program that is a web server on a socket. It agrees
// with kubelet/_sockets/requests.py.
#pragma once

#include "../call.hpp"
#include "connection.hpp"

#include <vector>

namespace kube32::kubelet {

class RequestConnection;

// The port of the annotation kube32.io/http-socket. It outlives its connections.
class RequestPort final : public Port {
  public:
    // `body_bytes` is the pod's limit for a request.
    RequestPort(SocketContext &context, uint32_t body_bytes);
    ~RequestPort() override;

    // Whether no further request may wait.
    bool is_full() const { return waiting_count_ >= limits::pod_request_queue; }
    // Whether a client waits for a request that the pod has accepted since this time of the loop.
    bool has_open_request(uint64_t accepted_since_ms) const;
    void add(const CallPtr &call);
    void refuse_waiting(Refused why);
    // Ends the responses that a freeze has waited for in vain.
    void end_accepted();
    bool has_peer() override { return waiting_count_ != 0; }
    std::unique_ptr<Connection> accept() override;

  private:
    friend class RequestConnection;
    void forget_ended();

    SocketContext &context_;
    const uint32_t body_bytes_;
    uint32_t waiting_count_ = 0;
    std::vector<RequestConnection *> serving_;                // accepted and not over, oldest first
    std::vector<std::unique_ptr<RequestConnection>> waiting_; // also some that have ended
};

} // namespace kube32::kubelet
