// Gives a new pod the identity of its workload, as api/admission/identity.py does.
#include "checks.hpp"

#include "kube32/generated/names.hpp"

namespace kube32::api {
namespace {

// Pods that run side by side must differ, so replicas are told apart by their names or their nodes.
std::string holder_of(const Cluster &cluster, const Value &pod) {
    const Value &reference = controller_of(pod);
    const std::string_view kind = reference.str("kind"), name = reference.str("name");
    if (kind == "DaemonSet") {
        const Value &terms = pod.at("spec.affinity.nodeAffinity")
                                 .at("requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms");
        return cat(kind, "/", name, "/", terms.item(0)["matchFields"].item(0)["values"].item(0).str());
    }
    const bool is_job = kind == "Job";
    if (is_job || kind == "Deployment") {
        const Value owner = cluster.get(is_job ? Kind::Job : Kind::Deployment, namespace_of(pod), name);
        if (owner.at(is_job ? "spec.parallelism" : "spec.replicas").integer(1) <= 1) {
            return cat(kind, "/", name);
        }
    }
    return cat("Pod/", name_of(pod));
}

} // namespace

void fill_identity(const Cluster &cluster, Value &pod) {
    for (Value &container : pod.edit_each("spec.containers")) {
        for (Value &variable : container.edit_each("env")) {
            if (variable.is("name", names::variable_identity) && !variable["value"] &&
                !variable["valueFrom"]) {
                const Value system = cluster.get(Kind::Namespace, "kube-system");
                variable.set("value",
                             cat(uid_of(system), "/", namespace_of(pod), "/", holder_of(cluster, pod)));
            }
        }
    }
}

} // namespace kube32::api
