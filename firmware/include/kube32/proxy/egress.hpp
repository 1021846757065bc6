// A board's side of egress. The control plane decides what a pod may call. A board with its own network and
// TLS then connects by itself, and the control plane connects for any other.
#pragma once

#include "kube32/client/api.hpp"
#include "kube32/proxy/outbound.hpp"
#include "kube32/proxy/table.hpp"

namespace kube32::proxy {

class OutsideCalls {
  public:
    OutsideCalls(async::Loop &loop, client::Api &api) : loop_(loop), api_(api) {}

    // `request.target` is an absolute URL, and `uid` is the calling pod's. Returns the status once the
    // transfer has the response, or an error of the pod ABI. `cause` is then empty or explains it.
    async::Task<int32_t> call(const PodRequest &request, std::string uid, Transfer &transfer,
                              uint64_t wait_ms, std::string &cause);

    bool has_tls = true; // false on a plaintext node

  private:
    struct Approved {
        std::string key;
        Destination to;
    };
    // 0 with an empty address if the control plane must connect.
    async::Task<int32_t> approve(const PodRequest &request, std::string uid, uint64_t wait_ms,
                                 Destination &to, std::string &cause);

    async::Loop &loop_;
    client::Api &api_;
    OutboundSlots slots_{limits::board_outside_calls};
    std::vector<Approved> approved_; // for when the control plane is unreachable; the oldest first
};

// Limits `request` to the Service's pods that NetworkPolicy allows. Returns 0 or an error of the pod ABI.
async::Task<int32_t> restrict_backends(client::Api &api, const ServicePort &port, PodRequest &request);

} // namespace kube32::proxy
