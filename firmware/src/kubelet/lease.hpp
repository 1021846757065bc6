// The node's Lease: as long as it is renewed the control plane knows that the node is alive.
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/client/api.hpp"

#include <string>

namespace kube32::kubelet {

class Lease {
  public:
    class Listener {
      public:
        virtual ~Listener() = default;
        // The node may be declared lost soon; `is_overdue`: very soon. Said again and again until the Lease
        // is renewed.
        virtual void stale(bool is_overdue) = 0;
        // The node is known to be alive.
        virtual void renewed() = 0;
        // It is renewed after a failure, or after another request has timed out. Older connections may be
        // half-open.
        virtual void recovered() = 0;
    };
    Lease(async::Loop &loop, client::Api &api, std::string node, Listener &listener)
        : first(loop), loop_(loop), api_(api), node_(std::move(node)), listener_(listener) {}

    // Whether the node cannot have been declared lost.
    bool is_fresh() const;
    // When it was renewed last, by the clock that goes on while the machine sleeps; 0: never.
    // In a steady cluster, the first renewal never ages.
    uint64_t renewed_ms() const;
    // Why the last renewal failed, once the Lease is no longer fresh; otherwise empty.
    std::string_view problem() const { return is_fresh() ? std::string_view() : cause_; }
    // Renews it for ever.
    async::Task<void> keep();
    // Notices for ever when it is not renewed.
    async::Task<void> watch();

    async::Signal first; // it has been renewed once

  private:
    uint64_t age_ms() const;
    std::string object() const;
    async::Task<bool> write();
    void report(const client::Answer &answer);
    async::Task<bool> renew();

    async::Loop &loop_;
    client::Api &api_;
    const std::string node_;
    Listener &listener_;
    uint64_t renewed_ms_ = 0;
    std::string cause_; // of the last failure; "" after a renewal
};

} // namespace kube32::kubelet
