// Ends evictions whose migration has failed ("Evictions" in docs/internals/moves.md). The failed Checkpoint
// records what is left to do.
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/policies.hpp"
#include "kube32/api/subresources/eviction.hpp"
#include "kube32/controllers/checkpoint/refusals.hpp"
#include "kube32/controllers/checkpoint/whereabouts.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/placement_controller.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

// Whether the node was stopped or drained, and takes pods again.
bool is_withdrawn(const Value &checkpoint, const Value &node) {
    if (is_marked(checkpoint, names::ann_left)) {
        return !is_marked(node, names::ann_left);
    }
    return is_marked(checkpoint, names::ann_drained) && !is_cordoned(node);
}

// Whether only a missing object or the limits of its node keep the pod from moving. A node cannot
// send a saved pod that waits for memory.
bool is_held_by_limits(const Value &pod, const Value &checkpoint) {
    return checkpoint.at("status.blockers") && (has_fixable_blockers(checkpoint) || memory_missing(pod));
}

class Evictions final : public PlacementController {
  public:
    explicit Evictions(Cluster &in) : PlacementController(in) { watch(Kind::Checkpoint); }

  private:
    static constexpr uint32_t retry_ms = 2000;
    // Until the loss of a node has been written.
    static constexpr int64_t loss_noticed_ms = limits::node_lost_ms + 5000;

    void changed(Kind, const Value &old, const Value &now) override {
        if (!now) {
            since_.erase(uid_of(old));
        } else if (has_failed_eviction(now)) {
            add(key_of(now));
        }
    }

    Failure sync(std::string_view key, NodeQueries &queries) override {
        const Value checkpoint = cluster.get(Kind::Checkpoint, key);
        const Value pod = cluster.get(Kind::Pod, pod_key_of(checkpoint)),
                    node = cluster.get(Kind::Node, node_of(pod));
        if (!is_still_to_evict(pod, checkpoint)) {
            return {};
        }
        if (is_withdrawn(checkpoint, node)) {
            return cluster.remove(checkpoint);
        }
        if (has_open_move(cluster, pod) || may_be_rescued(pod, node, checkpoint)) {
            return poll(key, retry_ms);
        }
        const Value &message = checkpoint.at("status.message");
        if (is_held_by_limits(pod, checkpoint)) {
            cluster.event(pod, names::event_component_controller, events::EvictionBlocked,
                          memory_missing(pod) ? memory_missing(pod) : message);
            return cluster.remove(checkpoint); // else it would delete the pod once that looks different
        }
        const bool moves = checkpoint.is("status.reason", "NoRoom") || failed_for_memory(checkpoint) ||
                           (since_.has(uid_of(checkpoint)) && attempts(pod) == 1);
        Call call(cluster, Kind::Pod, "create", namespace_of(pod), name_of(pod));
        if (Failure failure = cluster.evictor->evict(call, queries, {.uid = uid_of(pod)}, moves)) {
            return failure.code() == 429 ? poll(key, retry_ms) : std::move(failure).unless(409);
        }
        if (!moves) {
            cluster.event(pod, names::event_component_controller, events::EvictedAfresh, message);
        }
        return {};
    }

    // Whether the pod has a periodic checkpoint, and its node has lost its run, is lost, or may soon be.
    bool may_be_rescued(const Value &pod, const Value &node, const Value &checkpoint) {
        if (checkpoint_interval_ms(pod) == 0 || !latest_periodic(cluster, pod)) {
            return false;
        }
        if (checkpoint.at("status.blockers")) {
            return has_lost_run(pod); // the node has answered
        }
        if (!is_lost(node) && !checkpoint.at("status.nodeName")) {
            return false; // the node was never asked
        }
        return now_ms() - since_.set_default(uid_of(checkpoint), now_ms()).integer() < loss_noticed_ms ||
               is_lost(node);
    }

    int attempts(const Value &pod) const {
        int count = 0;
        for (const Value &checkpoint : checkpoints_of(cluster, key_of(pod))) {
            count += is_eviction(checkpoint) && checkpoint.is("spec.podUID", uid_of(pod));
        }
        return count;
    }

    Value since_; // since when an eviction waits for the loss of the node, by the Checkpoint's uid
};

} // namespace

void install_evictions(Cluster &cluster) {
    cluster.add<Evictions>(cluster);
}

} // namespace kube32::controllers
