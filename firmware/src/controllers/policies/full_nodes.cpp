// Rebinds a pod that its node has no memory for: the scheduler knows what pods request, not what they use.
//
// Only a pod with an owner that has not started is rebound. Any other may be meant for its node, and one
// whose template names the node waits there.
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/controllers/checkpoint/replacement.hpp"
#include "kube32/controllers/checkpoint/whereabouts.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/placement_controller.hpp"
#include "kube32/controllers/scheduling.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

bool may_be_rebound(const Value &pod) {
    return memory_missing(pod) && controller_of(pod) && !is_daemon_pod(pod) && !node_of(pod).empty() &&
           restore_from(pod).is_null() && !has_started(pod) && !is_deleting(pod) && !is_finished(pod);
}

class FullNodes final : public PlacementController {
  public:
    explicit FullNodes(Cluster &in) : PlacementController(in) { watch(Kind::Pod); }

  private:
    static constexpr uint32_t retry_ms = 5000;

    void changed(Kind, const Value &old, const Value &now) override {
        if (!now || has_started(now)) {
            too_small_.erase(key_of(old));
        } else if (may_be_rebound(now)) {
            add(key_of(now));
        }
    }

    Failure sync(std::string_view key, NodeQueries &) override {
        const Value pod = cluster.get(Kind::Pod, key);
        if (!may_be_rebound(pod) || is_pinned_by_template(cluster, pod)) {
            return {};
        }
        Choice choice(cluster, pod);
        choice.allows_cordoned = true;
        choice.excluded = Value();
        // The scheduler avoids only nodes under pressure. From any other, the pod is bound directly.
        const Value &node = choice.nodes[node_of(pod)];
        const bool is_direct = node && !is_true(node, "MemoryPressure");
        if (is_direct) {
            if (volume_claims(pod)) {
                return poll(key, retry_ms); // only the scheduler places a pod with a claim
            }
            push_unique(too_small_.edit(key), node_of(pod));
            choice.excluded = too_small_[key];
        }
        if (!choice.choose() || choice.node == node_of(pod)) {
            return poll(key, retry_ms);
        }
        return replace(cluster, pod, is_direct ? choice.node.c_str() : "", {});
    }

    Value too_small_; // by pod key, the nodes that had no memory for it without being under pressure
};

} // namespace

void install_full_nodes(Cluster &cluster) {
    cluster.add<FullNodes>(cluster);
}

} // namespace kube32::controllers
