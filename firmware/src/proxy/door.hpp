// One port where clients ask for pods, and how the pod is found for what comes there.
#pragma once

#include "kube32/proxy/listeners.hpp"

namespace kube32::proxy {

class Door : public net::Handler, FeedSource {
  public:
    Door(async::Loop &loop, Forwarder &forwarder, const RouteTable &table, Viewers &node_viewers);
    Error open(const std::string &host, uint16_t port) { return server_.open(host, port); }
    uint16_t port() const { return server_.port(); }
    async::Task<void> handle(net::Exchange &exchange) override;
    // A client that has left may send another request, which the first must not follow.
    bool ends_with_client(const net::RequestHead &) const override { return true; }
    size_t uncounted() const override { return viewers; }

  protected:
    const RouteTable &table_;

  private:
    // Who is asked, or the answer in its place.
    virtual std::optional<ServicePort> choose(const net::Exchange &exchange, std::string_view path,
                                              PodAnswer &instead) const = 0;
    // What the client gets of a request that no pod has answered, and of any other.
    virtual PodAnswer in_place_of(PodAnswer missed, const ServicePort &port) const;
    async::Task<PodAnswer> ask(net::Exchange &exchange);
    Feed feed_of(const net::Exchange &exchange) const override;
    PodAnswer open_stream(net::Exchange &exchange);

    async::Loop &loop_;
    Forwarder &forwarder_;
    Viewers &viewers_;
    uint64_t body_bytes_ = 0; // of the requests that are here now
    net::Server server_;
};

} // namespace kube32::proxy
