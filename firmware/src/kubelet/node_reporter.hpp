// Registers the Node, and keeps its status, labels and annotations current.
#pragma once

#include "departure.hpp"
#include "node.hpp"
#include "node_object.hpp"
#include "saved_states.hpp"

#include "kube32/net/server.hpp"

namespace kube32::kubelet {

class NodeReporter {
  public:
    // Setting `has_changed` causes a report before the next one is due.
    NodeReporter(Node &node, const Options &options, Registry &registry, Departure &departure,
                 SavedStates &states, async::Signal &has_changed)
        : registered(node.loop), node_(node), options_(options), registry_(registry), departure_(departure),
          states_(states), has_changed_(has_changed) {}

    // The speed changes with the engine. A value that a user has set in the Node stays.
    void set_speed(double mops) {
        if (mops != mops_) {
            former_mops_ = std::exchange(mops_, mops);
        }
    }
    // Reports until it is cancelled. While the heap is short, it closes the spare connections of `server`.
    async::Task<void> keep(net::Server &server);

    // Why the API server last refused to create the Node; empty once it exists.
    std::string_view refusal() const { return refusal_; }

    async::Signal registered;

  private:
    async::Task<void> changed(net::Server &server, bool was_full, bool had_card);
    async::Task<bool> report_in_turn();
    async::Task<bool> report(async::Slot &slot);
    async::Task<bool> report_unread(const std::string &path);
    void note_creation(const client::Answer &answer);
    void tell_news();
    NodeNow now() const;
    bool is_nearly_full() const;

    Node &node_;
    const Options &options_;
    Registry &registry_;
    Departure &departure_;
    SavedStates &states_;
    async::Signal &has_changed_;
    std::string refusal_;
    double mops_ = 0;
    double former_mops_ = 0; // of the other engine
    // The last status patch.
    struct {
        size_t hash = 0;      // see node_hash
        uint64_t version = 0; // the Node's resourceVersion afterwards; 0 if unknown
        uint64_t time_ms = 0;
    } reported_;
};

} // namespace kube32::kubelet
