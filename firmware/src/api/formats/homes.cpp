#include "kube32/api/formats/homes.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/policies.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api {

Value deployment_of(const Cluster &cluster, const Value &pod) {
    const Value &owner = controller_of(pod);
    return owner.is("kind", "Deployment")
               ? cluster.get(Kind::Deployment, namespace_of(pod), owner.str("name"))
               : Value();
}

std::string_view home_of(const Cluster &cluster, const Value &pod) {
    const bool is_program =
        labels_of(pod)[names::label_project] || labels_of(deployment_of(cluster, pod))[names::label_project];
    return is_program ? annotation(pod, names::ann_pinned_to).str() : std::string_view();
}

bool is_away(const Value &pod) {
    const Value &pinned = annotation(pod, names::ann_pinned_to);
    return pinned && pinned != node_of(pod);
}

bool returns_home(const Value &pod) {
    return is_away(pod) && annotation(pod, names::ann_away) == away_displaced && !moves_by_itself(pod);
}

bool can_only_return(const Cluster &cluster, const Value &pod) {
    const Value &selector = pod.at("spec.nodeSelector");
    bool has_other_node = !selector;
    for (const Value &node : cluster.list(Kind::Node)) {
        has_other_node |= name_of(node) != node_of(pod) && has_labels(labels_of(node), selector);
    }
    return !has_other_node || annotation(pod, names::ann_pinned_to) == node_of(pod) || volume_claims(pod);
}

} // namespace kube32::api
