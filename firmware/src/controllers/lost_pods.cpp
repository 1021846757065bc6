// Pods on lost nodes: they are marked not Ready, and deleted ones are removed without waiting for their
// kubelet.
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/placement_controller.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

class LostPods final : public PlacementController {
  public:
    explicit LostPods(Cluster &in) : PlacementController(in) {
        watch(Kind::Node);
        watch(Kind::Pod);
    }

  private:
    void changed(Kind kind, const Value &old, const Value &now) override {
        if (kind == Kind::Pod) {
            if (is_deleting(now)) {
                add(key_of(now));
            }
        } else if (is_lost(now) && !is_lost(old)) {
            add_pods_of(now); // only once: a kubelet that writes a status afterwards is alive
        }
    }

    Failure sync(std::string_view key, NodeQueries &) override {
        const Value pod = cluster.get(Kind::Pod, key);
        if (!is_lost(cluster.get(Kind::Node, node_of(pod)))) {
            return {};
        }
        if (is_deleting(pod)) {
            return cluster.remove(pod, {.grace_s = 0});
        }
        // Clients also wait for a pod that was frozen when its node stopped.
        if (!is_finished(pod) &&
            (is_true(pod, "Ready") || condition(pod, "Ready").is("reason", text::reasons::frozen))) {
            K32_TRY(write_condition(pod, "Ready", "False", text::nodes::pod_not_ready_reason,
                                    text::nodes::pod_not_ready_message));
            cluster.event(pod, names::event_component_node_lifecycle, events::PodNodeNotReady);
        }
        return {};
    }
};

} // namespace

void install_lost_pods(Cluster &cluster) {
    cluster.add<LostPods>(cluster);
}

} // namespace kube32::controllers
