// Makes the ConfigMap of a rules file the owner of its pod, and replaces the pod when it is deleted.
// A finalizer keeps the deleted pod, with its program and module, until one write replaces it.
#include "kube32/api/formats/policies.hpp"
#include "kube32/controllers/checkpoint/replacement.hpp"
#include "kube32/controllers/controller.hpp"
#include "kube32/controllers/workloads.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {
namespace {

using namespace api;

class RulesController final : public Controller {
  public:
    explicit RulesController(Cluster &in) : Controller(in) {
        cluster.subscribe(Kind::ConfigMap, *this);
        watch(Kind::Pod);
    }

    void changed(Kind, const Value &old, const Value &now) override {
        if (labels_of(old).has(names::label_rules) || labels_of(now).has(names::label_rules) ||
            is_rules_pod(now)) {
            add(key_of(now ? now : old));
        }
    }

    Failure reconcile(std::string_view key) override {
        Value pod = cluster.get(Kind::Pod, key);
        const Value owner = cluster.get(Kind::ConfigMap, key), reference = controller_of(pod);
        const Value spec = annotation(pod, names::ann_rules_spec);
        // A namespace that is being deleted waits for its pods before it deletes their ConfigMaps.
        const bool ends_with_namespace =
            is_deleting(pod) && is_deleting(cluster.get(Kind::Namespace, namespace_of(pod)));
        if (ends_with_namespace || !spec || spec != owner["data"][names::rules_spec_key] ||
            is_deleting(owner) || !labels_of(owner).has(names::label_rules) ||
            (reference && !reference.is("kind", "ConfigMap"))) {
            if (!is_rules_pod(pod)) {
                return {};
            }
            pod.edit_at("metadata.finalizers").remove(Value(names::finalizer_rules));
            return cluster.update(pod);
        }
        if (!is_rules_pod(pod) && is_deleting(pod)) {
            return {};
        }
        if (!is_rules_pod(pod) || !reference.is("uid", uid_of(owner))) {
            if (!is_rules_pod(pod)) {
                pod.edit_at("metadata.finalizers").push(Value(names::finalizer_rules));
            }
            Value &references = pod.edit_at("metadata.ownerReferences");
            references.remove(reference);
            references.push(make_json("{apiVersion:'v1',kind:'ConfigMap',name:$,uid:$,controller:true}",
                                      name_of(owner), uid_of(owner)));
            return cluster.update(pod);
        }
        if (awaits_restart(pod)) {
            K32_TRY(replace(cluster, pod, {}, {}));
            cluster.event(owner, names::event_component_devices, events::RulesRestarted, name_of(pod));
        }
        return {};
    }
};

} // namespace

void add_rules_controller(api::Cluster &cluster) {
    cluster.add<RulesController>(cluster);
}

} // namespace kube32::controllers
