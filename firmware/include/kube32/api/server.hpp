// The API server: authenticates and authorizes each request and calls its handler.
#pragma once

#include "kube32/api/cluster.hpp"
#include "kube32/net/server.hpp"

namespace kube32::api {

class ApiServer final : public net::Handler {
  public:
    // `is_plaintext` is passed to Cluster::authenticate with each call.
    explicit ApiServer(Cluster &cluster, bool is_plaintext = false)
        : cluster_(cluster), is_plaintext_(is_plaintext) {}
    async::Task<void> handle(net::Exchange &exchange) override;
    async::Task<void> refuse_malformed(net::Exchange &exchange, uint32_t status) override;
    // Watches, logs and proxied requests.
    bool ends_with_client(const net::RequestHead &head) const override;

  private:
    Cluster &cluster_;
    const bool is_plaintext_;
};

} // namespace kube32::api
