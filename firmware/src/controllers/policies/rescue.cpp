#include "kube32/controllers/policies/rescue.hpp"

#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/policies.hpp"
#include "kube32/controllers/checkpoint/replacement.hpp"
#include "kube32/controllers/checkpoint/whereabouts.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/placement_controller.hpp"
#include "kube32/controllers/placer.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

bool is_protected(const Value &pod) {
    return checkpoint_interval_ms(pod) != 0 && !is_deleting(pod) && !is_finished(pod);
}

class Rescue final : public PlacementController {
  public:
    explicit Rescue(Cluster &in) : PlacementController(in) {
        cluster.subscribe(Kind::Node, *this);
        cluster.subscribe(Kind::Checkpoint, *this);
        watch(Kind::Pod);
    }

  private:
    void changed(Kind kind, const Value &old, const Value &now) override {
        if (kind == Kind::Node) {
            if (is_lost(now) != is_lost(old)) {
                add_pods_of(now);
            }
        } else if (kind == Kind::Checkpoint) {
            if (!now || is_final(now)) {
                add(pod_key_of(now ? now : old));
            }
        } else if (is_protected(now)) {
            add(key_of(now));
        }
    }

    Failure sync(std::string_view key, NodeQueries &queries) override {
        const Value pod = cluster.get(Kind::Pod, key);
        const bool is_node_lost = is_lost(cluster.get(Kind::Node, node_of(pod)));
        // An open migration has a newer state.
        if (!is_protected(pod) || !(is_node_lost || has_lost_run(pod)) || has_open_move(cluster, pod)) {
            return {};
        }
        const Value latest = latest_periodic(cluster, pod);
        if (!is_node_lost) {
            return restart(pod, latest);
        }
        if (!can_rescue(cluster, pod)) {
            return {};
        }
        Choice choice(cluster, pod);
        choice.allows_cordoned = true;
        K32_TRY(cluster.placer->pick(queries, choice, latest.at("status.footprint")));
        // Without another node it stays bound, since its own may return with a newer state.
        return choice.node.empty() ? poll(key, 3000) : rescue(cluster, pod);
    }

    Failure restart(const Value &pod, const Value &latest) {
        if (latest) {
            bool is_evicted = false;
            for (const Value &checkpoint : checkpoints_of(cluster, key_of(pod))) {
                is_evicted |= is_still_to_evict(pod, checkpoint);
            }
            return replace(cluster, pod, is_evicted ? "" : node_of(pod), name_of(latest));
        }
        if (pod.is("spec.restartPolicy", "Always")) { // else the kubelet ends it
            Value replaced;
            K32_TRY(replace(cluster, pod, node_of(pod), {}, Require::nothing, &replaced));
            cluster.event(replaced, names::event_component_controller, events::StateLost,
                          first_container(pod)["name"], say(text::statuses::no_checkpoint, node_of(pod)));
        }
        return {};
    }
};

} // namespace

// Without a checkpoint, rules start as after a power cut.
bool can_rescue(const Cluster &cluster, const Value &pod) {
    return is_protected(pod) && !is_daemon_pod(pod) && (is_rules_pod(pod) || latest_periodic(cluster, pod));
}

Failure rescue(Cluster &cluster, const Value &pod) {
    const Value latest = latest_periodic(cluster, pod);
    return replace(cluster, pod, {}, name_of(latest), Require::lost_source);
}

void install_rescue(Cluster &cluster) {
    cluster.add<Rescue>(cluster);
}

} // namespace kube32::controllers
