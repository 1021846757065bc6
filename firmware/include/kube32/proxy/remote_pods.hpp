// Reaches pods of other nodes through the API server's proxy, with this node's credential.
#pragma once

#include "kube32/client/api.hpp"
#include "kube32/proxy/pods.hpp"

namespace kube32::proxy {

class RemotePods final : public Pods {
  public:
    RemotePods(async::Loop &loop, client::Api &api) : loop_(loop), api_(api) {}
    async::Task<PodAnswer> call(const std::string &space, const std::string &pod,
                                const PodRequest &request) override;

  private:
    async::Loop &loop_;
    client::Api &api_;
    uint64_t generation_ = 0;
};

// Sends a request to the API server, `as_node` or with what its headers say. The answer is `late` when
// nothing comes for `wait_ms`. A request for a pod has the sender's `generation`.
async::Task<PodAnswer> pass(async::Loop &loop, client::Api &api, const PodRequest &request,
                            std::string target, bool as_node, uint64_t wait_ms,
                            uint64_t *generation = nullptr);

} // namespace kube32::proxy
