// One call to a host outside the cluster. A board makes it for its own pods, and a control plane for those of
// other nodes.
#pragma once

#include "kube32/generated/limits.hpp"
#include "kube32/net/client.hpp"
#include "kube32/proxy/pods.hpp"
#include "kube32/proxy/transfer.hpp"

namespace kube32::proxy {

// Each call takes a socket. Streams get all slots but one.
struct OutboundSlots {
    const int most;
    int calls = 0;
    int streams = 0;
};

// Where the control plane lets a call go.
struct Destination {
    std::string address;
    uint16_t port = 0;
    std::string roots = {}; // the cluster's, in PEM
    bool is_mock = false;   // a test's server, which takes whole URLs without TLS
};

class Outbound {
  public:
    Outbound(async::Loop &loop, OutboundSlots &slots, Transfer &transfer);
    ~Outbound();
    Outbound(const Outbound &) = delete;
    Outbound &operator=(const Outbound &) = delete;

    // `request.target` is an absolute URL. Returns the status once the transfer has the response, or an error
    // of the pod ABI. It sets `cause` if the error's number does not tell it.
    async::Task<int32_t> run(const PodRequest &request, const Destination &to, std::string &cause);

  private:
    bool become_stream();
    int32_t trust(std::string_view cluster_roots, std::string &cause);
    async::Task<int32_t> relay(net::Response &response, std::string head);
    uint32_t step_ms() const;

    async::Loop &loop_;
    OutboundSlots &slots_;
    Transfer &transfer_;
    const uint64_t began_ms_;
    std::unique_ptr<net::Tls> tls_;
    bool is_stream_ = false;
};

} // namespace kube32::proxy
