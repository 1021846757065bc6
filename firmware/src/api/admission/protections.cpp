// Refuses protections that Kube32 cannot enforce, and new pods that break those of other objects.
#include "checks.hpp"

#include "kube32/api/formats/protections.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/messages_protections.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/wasm/grants.hpp"

namespace kube32::api {
namespace {

// Nodes let such a pod call only Devices and its project's rules, whatever its module is. A page finds those
// rules by its own name, which could form an outside host's if it had a dot.
bool is_confined(const Value &pod) {
    const Value &component = labels_of(pod)[names::label_component];
    return component == names::component_rules ||
           (component == names::component_page && !contains(name_of(pod), "."));
}

// The levels baseline and restricted allow none of Kube32's capabilities, and so no host port either. Only a
// confined pod may make calls.
std::string refusal_by_namespace(const Cluster &cluster, const Value &pod) {
    const Value space = cluster.get(Kind::Namespace, namespace_of(pod));
    const Value &level = labels_of(space)[pod_security_label];
    if (!level || level == "privileged") {
        return {};
    }
    for (const Value &container : all_containers(pod)) {
        for (const Value &capability : container.at("securityContext.capabilities.add")) {
            const abi::Grant grant = wasm::grant_for(abi::GrantSource::capabilities, capability.str());
            if (grant != abi::Grant::none && !(grant == abi::Grant::call && is_confined(pod))) {
                return say(text::protections::pod_security, capability);
            }
        }
    }
    return {};
}

std::string refusal_by_claims(const Cluster &cluster, const Value &pod) {
    const char *const claim_name = "persistentVolumeClaim.claimName";
    for (const Value &volume : pod.at("spec.volumes")) {
        const Value claim =
            cluster.get(Kind::PersistentVolumeClaim, namespace_of(pod), volume.str(claim_name));
        // A DaemonSet has files on each node.
        const std::string_view node = node_of(pod),
                               holder = annotation(claim, names::ann_selected_node).str();
        if (!node.empty() && node != holder && annotation(claim, names::ann_without_files_on) != node &&
            !controller_of(pod).is("kind", "DaemonSet") && cluster.get(Kind::Node, holder)) {
            return say(text::protections::files_elsewhere, name_of(claim), holder);
        }
        if (!claim.at("spec.accessModes").contains("ReadWriteOncePod")) {
            continue;
        }
        for (const Value &other : cluster.list(Kind::Pod, namespace_of(pod))) {
            for (const Value &mounted : other.at("spec.volumes")) {
                if (mounted.is(claim_name, name_of(claim)) && !is_finished(other) &&
                    name_of(other) != name_of(pod)) {
                    return say(text::protections::single_pod, name_of(other));
                }
            }
        }
    }
    return {};
}

// No scheduler sees a pod that names its node. For a project, `deploy --node` overrides the selector.
std::string refusal_by_node(const Cluster &cluster, const Value &pod) {
    const Value node = cluster.get(Kind::Node, node_of(pod));
    if (!labels_of(node) || has_labels(labels_of(node), pod.at("spec.nodeSelector"))) {
        return {};
    }
    const Value &reference = controller_of(pod);
    const Value owner = cluster.get(reference.is("kind", "Job") ? Kind::Job : Kind::Deployment,
                                    namespace_of(pod), reference.str("name"));
    const bool is_of_project = labels_of(owner ? owner : pod).has(names::label_project);
    return is_of_project ? std::string() : say(text::protections::node_selector, node_of(pod));
}

} // namespace

Failure refuse_unenforced(const Resource &resource, const Value &old, const Value &object) {
    const Value known = unenforced(resource.id, old);
    Problems problems;
    for (const Member &cause : unenforced(resource.id, object)) {
        if (!known.has(cause.key())) {
            problems.add(cause.key(), "Forbidden", say(text::admission::forbidden, cause.str()));
        }
    }
    return problems.failure(resource, name_of(object));
}

Failure check_relabeled_pod(const Cluster &cluster, const Value &old, const Value &pod) {
    const std::string cause = is_confined(old) && !is_confined(pod) ? refusal_by_namespace(cluster, pod) : "";
    return cause.empty() ? Failure() : forbidden_because(resource_of(Kind::Pod), name_of(pod), cause);
}

Failure check_new_pod(const Cluster &cluster, const Value &pod) {
    const Value account =
        cluster.get(Kind::ServiceAccount, namespace_of(pod), pod.str("spec.serviceAccountName"));
    std::string cause = refusal_by_namespace(cluster, pod);
    if (cause.empty()) {
        cause = refusal_by_node(cluster, pod);
    }
    if (cause.empty()) {
        cause = unenforced(Kind::ServiceAccount, account) ? say(text::protections::mountable_secrets)
                                                          : refusal_by_claims(cluster, pod);
    }
    return cause.empty() ? Failure() : forbidden_because(resource_of(Kind::Pod), name_of(pod), cause);
}

} // namespace kube32::api
