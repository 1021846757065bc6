// Brings a program that a drain or a failover has displaced back to its home.
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/homes.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/controllers/checkpoint/replacement.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/placement_controller.hpp"
#include "kube32/controllers/placer.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::controllers {

using namespace api;

namespace {

class Returns final : public PlacementController {
  public:
    explicit Returns(Cluster &in) : PlacementController(in) { watch(Kind::Pod); }

    void changed(Kind /*kind*/, const Value &old, const Value &now) override {
        if (returns_home(now)) {
            add_after(key_of(now), poll_ms);
        } else if (!now || has_started(now)) {
            attempts_.erase(key_of(old));
        }
    }

  private:
    // No object shows when a node's memory becomes free, so displaced pods are polled.
    static constexpr uint32_t poll_ms = 2000;
    static constexpr int64_t retry_ms = 5000;

    Failure sync(std::string_view key, NodeQueries &queries) override {
        const Value pod = cluster.get(Kind::Pod, key);
        const std::string_view name = home_of(cluster, pod);
        if (name.empty() || !returns_home(pod) || is_deleting(pod) || is_finished(pod)) {
            return {};
        }
        add_after(key, poll_ms);
        const Value home = cluster.get(Kind::Node, name);
        if (!is_true(home, "Ready") || is_cordoned(home) || is_migrating(pod)) {
            return {};
        }
        Choice choice(cluster, pod);
        choice.nodes = make_json("{$:$}", name, home);
        if (deployment_of(cluster, pod) && is_down(pod)) {
            return restart(choice);
        }
        return has_started(pod) && is_ready(cluster, node_of(pod)) ? migrate(choice, queries) : Failure();
    }

    bool is_migrating(const Value &pod) const {
        return !restore_from(pod).is_null() || unfinished_checkpoints(cluster, pod);
    }

    // Whether the pod has no running copy to migrate, and no failover will give it one.
    bool is_down(const Value &pod) const {
        if (is_lost(cluster.get(Kind::Node, node_of(pod)))) {
            return !latest_periodic(cluster, pod);
        }
        return pod.at("status.containerStatuses")
            .item(0)
            .is("state.waiting.reason", text::reasons::crash_loop);
    }

    Failure restart(Choice &choice) {
        if (choice.choose()) {
            K32_TRY(cluster.remove(choice.pod));
            cluster.event(choice.pod, names::event_component_controller, events::RestartingAtHome,
                          choice.node);
        }
        return {};
    }

    Failure migrate(Choice &choice, NodeQueries &queries) {
        const Value &pod = choice.pod;
        Value &attempts = attempts_.edit(key_of(pod));
        if (now_ms() < attempts["next"].integer()) {
            return {};
        }
        Value footprint;
        K32_TRY(cluster.placer->footprint(queries, pod, footprint));
        K32_TRY(cluster.placer->pick(queries, choice, footprint));
        if (choice.node.empty()) {
            // The first refusal is often a taint that is about to be removed.
            if (attempts.is("refusals", 1)) {
                cluster.event(pod, names::event_component_controller, events::ReturnBlocked, choice.reason);
            }
            add_amount(attempts, "refusals", 1);
            attempts.set("next", now_ms() + retry_ms);
            return {};
        }
        const int64_t delay_ms =
            std::clamp(2 * attempts["delay"].integer(), retry_ms, int64_t(limits::own_move_ms));
        attempts.set("delay", delay_ms);
        attempts.set("next", now_ms() + delay_ms);
        const Value move = make_json("{action:'Move',target:{nodeName:$}}", choice.node);
        return cluster.create(Kind::Checkpoint, new_checkpoint(pod, "return", move));
    }

    // {refusals, delay, next} by pod key. They outlast a rollback, during which the pod is bound to its home.
    Value attempts_;
};

} // namespace

void install_returns(Cluster &cluster) {
    cluster.add<Returns>(cluster);
}

} // namespace kube32::controllers
