// Asks the control plane where a container's sockets may connect, and whom they trust.
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/client/api.hpp"
#include "kube32/wasm/sockets.hpp"

#include <vector>

namespace kube32::kubelet {

// "21", or "53/udp".
std::string port_text(wasm::SocketPort port);

struct SocketTarget {
    std::string host;
    wasm::SocketPort port;

    std::string text() const { return host + ":" + port_text(port); }
};

// Why a socket could not be opened: an error of the ABI, or 0.
struct SocketFailure {
    int32_t error = 0;
    std::string cause = {};
};

// The address that the control plane has approved.
struct Approval {
    std::string address;
    uint16_t port = 0;
    bool is_mock = false; // a test's peer, which has no TLS
};

// It asks for one verdict at a time, and remembers the last approvals for when the control plane is
// unreachable.
class Reviews {
  public:
    // `pod` is NAMESPACE/NAME.
    Reviews(async::Loop &loop, client::Api &api, std::string pod);

    const std::string &pod() const { return pod_; }
    async::Task<SocketFailure> approve(const SocketTarget &target, Approval &approval);
    // The cluster's root certificates, in PEM. False if they could not be read.
    async::Task<bool> read_roots(std::string &roots);

  private:
    struct Remembered {
        std::string target;
        Approval approval;
    };
    std::string path(std::string_view query) const;
    SocketFailure judge(const std::string &target, const client::Answer &answer, Approval &approval);

    async::Loop &loop_;
    client::Api &api_;
    const std::string pod_;
    async::Turn turn_;
    uint64_t next_ms_ = 0;
    std::vector<Remembered> remembered_; // the oldest first
};

} // namespace kube32::kubelet
