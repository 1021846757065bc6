// The clients of this node's event streams (docs/internals/architecture.md).
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/net/server.hpp"
#include "kube32/proxy/pods.hpp"

#include <functional>

namespace kube32::proxy {

// What a request gets to see.
struct Feed {
    std::string space;
    std::string topics;    // a result of event_streams::topics_at; empty: the request is for no stream
    uint64_t policies = 0; // a hash of the ingress rules that may apply

    bool operator==(const Feed &) const = default;
};

// The listener at which a viewer has connected.
class FeedSource {
  public:
    // By the current route table.
    virtual Feed feed_of(const net::Exchange &exchange) const = 0;

    size_t viewers = 0; // that are connected there

  protected:
    ~FeedSource() = default;
};

class Viewers {
  public:
    // Asks the control plane for the streamed topics of a namespace.
    using Announce = std::function<async::Task<void>(std::string space)>;

    Viewers(async::Loop &loop, Announce announce)
        : loop_(loop), announce_(std::move(announce)), changed_(loop), tasks_(loop) {}

    // The response whose body is the stream, or a refusal. It must not outlive `exchange` or `source`.
    PodAnswer open(net::Exchange &exchange, FeedSource &source, Feed feed);
    void send(std::string_view space, std::string_view topic, std::string_view payload);
    // Ends the streams that a new route table has changed or removed.
    void follow();

  private:
    class Viewer;
    template <class Look> void each(Look look);
    size_t count(std::string_view space);
    async::Task<void> keep();

    async::Loop &loop_;
    const Announce announce_;
    async::Waiters all_; // the oldest first
    async::Signal changed_;
    uint64_t announce_at_ms_ = 0;
    bool is_kept_ = false;
    async::Tasks tasks_;
};

} // namespace kube32::proxy
