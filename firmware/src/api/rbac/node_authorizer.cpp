// Which requests a kubelet may make.
#include "authorizer.hpp"

#include "kube32/generated/messages_requests.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api {

namespace {

bool any_item_is(const Value &list, const char *path, std::string_view name) {
    for (const Value &item : list) {
        if (item.is(path, name)) {
            return true;
        }
    }
    return false;
}

bool pod_uses(const Value &pod, Kind kind, std::string_view name) {
    const Value &volumes = pod.at("spec.volumes");
    if (kind == Kind::ServiceAccount) {
        const Value &account = pod.at("spec.serviceAccountName");
        return name == (account ? account.str() : "default");
    }
    if (kind == Kind::PersistentVolumeClaim) {
        return any_item_is(volumes, "persistentVolumeClaim.claimName", name);
    }
    if (kind == Kind::Checkpoint) {
        return annotation(pod, names::ann_restore_from) == name;
    }
    const bool is_secret = kind == Kind::Secret;
    for (const Value &volume : volumes) {
        if (volume.is(is_secret ? "secret.secretName" : "configMap.name", name) ||
            any_item_is(volume.at("projected.sources"), is_secret ? "secret.name" : "configMap.name", name)) {
            return true;
        }
    }
    for (const Value &container : all_containers(pod)) {
        if (any_item_is(container["env"],
                        is_secret ? "valueFrom.secretKeyRef.name" : "valueFrom.configMapKeyRef.name", name) ||
            any_item_is(container["envFrom"], is_secret ? "secretRef.name" : "configMapRef.name", name)) {
            return true;
        }
    }
    return is_secret && any_item_is(pod.at("spec.imagePullSecrets"), "name", name);
}

struct NodeAccess {
    const Call &call;
    const std::string_view node;

    bool asks(WordList verbs, const char *subresource = "") const {
        return call.subresource == subresource && verbs.has(call.verb);
    }
    Decision if_related(bool is_related) const {
        return is_related ? Decision(true) : Decision(false, say(text::requests::node_unrelated, node));
    }

    // For a create, the name is in the body, so admit() checks it.
    Decision own_object(bool is_also_allowed) const {
        if (asks("list watch") || asks("list watch", "status")) {
            return if_related(call.selected_name == node);
        }
        return is_also_allowed || asks("get update patch") ? if_related(call.name == node) : asks("create");
    }

    // The node forwards the requests of Services to their pods, and those for a Device to its driver.
    Decision proxied_pod() const {
        const std::string_view target = call.name; // "pod", "pod:port" or "http:pod:port"
        const Value pod =
            call.cluster.get(Kind::Pod, call.ns, after_last(target.substr(0, target.rfind(':')), ':'));
        if (controller_of(pod).is("kind", "Device")) {
            return true;
        }
        for (const Value &service : call.cluster.list(Kind::Service, call.ns)) {
            if (const Value &selector = service.at("spec.selector");
                selector && has_labels(labels_of(pod), selector)) {
                return true;
            }
        }
        return {false, text::requests::node_proxy};
    }

    Decision pods() const {
        if (call.subresource == "proxy") {
            return proxied_pod();
        }
        if (asks("list watch")) {
            std::string_view terms = call.query["fieldSelector"].size() == 1 ? call.q("fieldSelector") : "";
            // After an escaped comma, what looks like a term is part of a value.
            while (!terms.empty() && !contains(terms, "\\")) {
                std::string_view term = stripped(consume_until(terms, ','));
                if ((consume(term, "spec.nodeName==") || consume(term, "spec.nodeName=")) && term == node) {
                    return true;
                }
            }
            return {false, text::requests::node_pod_list};
        }
        if (!asks("get delete patch") && !asks("get update patch", "status") && !asks("create", "eviction")) {
            return false;
        }
        const Value pod = call.cluster.get(Kind::Pod, call.ns, call.name);
        return if_related(!pod || node_of(pod) == node); // the handler answers 404
    }

    Decision used_object() const {
        const std::string_view name = asks("list watch") ? call.selected_name : call.name;
        if (name.empty() || call.ns.empty()) {
            return {false, text::requests::node_list};
        }
        for (const Value &pod : call.cluster.list(Kind::Pod, call.ns)) {
            if (node_of(pod) == node && pod_uses(pod, call.resource->id, name)) {
                return true;
            }
        }
        return if_related(false);
    }

    Decision decide() const {
        switch (call.resource->id) {
        case Kind::Pod:
            return pods();
        case Kind::Node:
            return own_object(asks("get update patch", "status"));
        case Kind::Lease:
            if (call.ns != names::lease_namespace) {
                return {false, say(text::requests::node_leases, names::lease_namespace)};
            }
            return own_object(asks("delete"));
        case Kind::Event:
            return asks("create patch update");
        case Kind::Module:
            return asks("get list watch") || asks("get", "data");
        case Kind::ServiceAccount:
            return asks("get list watch") || asks("create", "token") ? used_object() : false;
        case Kind::ConfigMap:
        case Kind::Secret:
        case Kind::PersistentVolumeClaim:
            return asks("get list watch") ? used_object() : false;
        case Kind::Service:
        case Kind::Endpoints:
        case Kind::EndpointSlice:
        case Kind::Ingress:
        case Kind::IngressClass:
            return asks("get list watch");
        case Kind::Deployment:
        case Kind::DaemonSet:
        case Kind::Job:
        case Kind::Device:
            // A node learns only that a workload is gone, and then deletes its saved state.
            return asks("get") && !call.cluster.get(call.resource->id, call.ns, call.name);
        case Kind::Checkpoint:
            // The source of a move may see whether it is over, when the pod is already another node's.
            if (asks("get") &&
                call.cluster.get(Kind::Checkpoint, call.ns, call.name).is("status.nodeName", node)) {
                return true;
            }
            return asks("get") || asks("get", "data") ? used_object() : false;
        default:
            return false;
        }
    }
};

} // namespace

Decision decide_for_node(const Call &call, std::string_view node) {
    if (call.resource == nullptr) {
        return call.is_virtual && WordList("egress topics").has(call.plural) && call.verb == "create";
    }
    return NodeAccess{call, node}.decide();
}

} // namespace kube32::api
