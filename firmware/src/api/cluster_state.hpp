// The part of a Cluster that only the API server sees.
#pragma once

#include "kube32/api/cluster.hpp"
#include "kube32/async/signal.hpp"
#include "kube32/storage/watch_hub.hpp"

namespace kube32::api {

struct Cluster::State final : Subscriber {
    struct Route {
        const char *name = nullptr;
        Handler handler = nullptr;
        StreamHandler stream_handler = nullptr;
    };
    struct Subscription {
        Kind kind;
        Component *component; // nullptr: this slot is free
    };

    State(async::Loop &loop, Store &store) : hub(store), has_changed(loop) {}
    void changed(const Change &change) override;
    // Without handlers if there is no such route.
    Route route(Arg name) const;

    WatchHub hub;
    async::Signal has_changed; // the store, since the journal was last flushed
    std::vector<Route> routes;
    std::vector<Subscription> subscriptions;
    std::vector<std::unique_ptr<Component>> components;
    size_t user_streams = 0;
    size_t node_streams = 0;
    std::vector<WatchStream *> node_watches; // the oldest first
    std::vector<Call *> requests;            // those that are being answered
    size_t request_bytes = 0;
};

// Erases and compacts ahead, one step in each turn of the loop, until the next commit needs neither.
async::Task<void> flash_ready(Cluster &cluster);
// The common prefix of the store keys of a kind in a namespace, or in all.
std::string prefix_of(const Resource &resource, std::string_view ns);

} // namespace kube32::api
