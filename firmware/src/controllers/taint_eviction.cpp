// Deletes pods from nodes with NoExecute taints that they do not tolerate, or no longer.
//
// On a lost node, a pod with a periodic checkpoint is restored elsewhere instead. A bare pod waits for its
// node, since nobody would start it again, unless it has its own tolerationSeconds. So does a pod that
// is pinned, or holds hardware and can run nowhere else, because replacing it would only reset it.
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/homes.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/controllers/checkpoint/whereabouts.hpp"
#include "kube32/controllers/hardware_match.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/placement_controller.hpp"
#include "kube32/controllers/policies/rescue.hpp"
#include "kube32/controllers/scheduling.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::controllers {

using namespace api;

namespace {

constexpr int64_t tolerated_for_ever = INT32_MAX;

int64_t seconds_tolerated(const Value &pod, const Value &node) {
    int64_t shortest = tolerated_for_ever;
    for (const Value &taint : node.at("spec.taints")) {
        if (taint.is("effect", "NoExecute")) {
            const Value &toleration = toleration_of(pod, taint);
            shortest = std::clamp<int64_t>(toleration["tolerationSeconds"].integer(toleration ? shortest : 0),
                                           0, shortest);
        }
    }
    return shortest;
}

// The taint outlasts the outage by a moment, so the node's condition does not tell.
bool has_outage_taint(const Value &node) {
    const Value &taints = node.at("spec.taints");
    return taints.find("key", names::taint_unreachable) || taints.find("key", names::taint_not_ready);
}

// Whether the pod is pinned, holds hardware or was saved by its node, and no other node would replace it.
bool can_run_nowhere_else(const Cluster &cluster, const Value &pod, const Value &node) {
    const Value &owner = controller_of(pod);
    return owner.is("kind", "Device") || annotation(pod, names::ann_pinned_to) == node_of(pod) ||
           (is_marked(node, names::ann_left) && can_only_return(cluster, pod)) ||
           (requests_hardware(pod) && (!owner || volume_claims(pod) || is_pinned_by_template(cluster, pod) ||
                                       !Choice(cluster, pod).choose()));
}

class TaintEviction final : public PlacementController {
  public:
    explicit TaintEviction(Cluster &in) : PlacementController(in) {
        watch(Kind::Node);
        watch(Kind::Pod);
    }

  private:
    static constexpr uint32_t recheck_ms = 5000;

    void changed(Kind kind, const Value &old, const Value &now) override {
        const Value &object = now ? now : old;
        if (kind == Kind::Node) {
            if (old["spec"] != now["spec"]) {
                add_pods_of(object);
            }
        } else if (uid_of(old) != uid_of(now)) {
            since_.erase(uid_of(old));
            add(key_of(object));
        } else if (old["spec"] != now["spec"]) {
            add(key_of(object));
        }
    }

    Failure sync(std::string_view key, NodeQueries &) override {
        const Value pod = cluster.get(Kind::Pod, key), node = cluster.get(Kind::Node, node_of(pod));
        if (!pod || is_deleting(pod) || is_finished(pod)) {
            return {};
        }
        const int64_t seconds = seconds_tolerated(pod, node);
        if (seconds == tolerated_for_ever) {
            if (since_.erase(uid_of(pod))) {
                tell(pod, events::CancelDeletion);
            }
            return {};
        }
        if (waits_until(key, since_.set_default(uid_of(pod), now_ms()).integer() + seconds * 1000)) {
            return {};
        }
        const bool is_default = seconds == int64_t(limits::pod_not_ready_toleration_s);
        if (is_in_transit(cluster, pod) ||
            (is_default && has_outage_taint(node) && can_run_nowhere_else(cluster, pod, node))) {
            return poll(key, recheck_ms);
        }
        if (is_lost(node) && can_rescue(cluster, pod)) {
            return rescue(cluster, pod);
        }
        if (is_lost(node) && !controller_of(pod) && (is_marked(node, names::ann_left) || is_default)) {
            return poll(key, recheck_ms);
        }
        tell(pod, events::DeletingPod);
        K32_TRY(write_condition(pod, "DisruptionTarget", "True", text::nodes::evicted_reason,
                                text::nodes::evicted_message));
        return cluster.remove(pod);
    }

    void tell(const Value &pod, const events::Words<2> &event) {
        cluster.event(pod, names::event_component_taints, event, namespace_of(pod), name_of(pod));
    }

    Value since_; // when we first saw the taint, by pod uid
};

} // namespace

void install_taint_eviction(Cluster &cluster) {
    cluster.add<TaintEviction>(cluster);
}

} // namespace kube32::controllers
