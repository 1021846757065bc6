// Which changes a kubelet may make, like Kubernetes' NodeRestriction. No built-in binding lets other
// unprivileged users write.
#include "kube32/api/admission/modules.hpp"
#include "kube32/api/rbac.hpp"
#include "kube32/generated/messages_requests.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api {

namespace {

constexpr std::string_view restricted_label = "node-restriction.kubernetes.io/";

Value restricted_labels(const Value &node) {
    Value found;
    for (const Member &label : labels_of(node)) {
        if (contains(label.key(), restricted_label)) {
            found.set(label.key(), label);
        }
    }
    return found;
}

// A missing list or map equals an empty one.
bool differs(const Value &old, const Value &object, const char *path) {
    const Value &before = old.at(path), &after = object.at(path);
    return (before || after) && before != after;
}

std::string node_violation(std::string_view node, const Value &old, const Value &object) {
    if (!object) {
        return say(text::requests::node_deletes, node);
    }
    if (old && differs(old, object, "spec.taints")) {
        return say(text::requests::node_taints, node);
    }
    return restricted_labels(old) == restricted_labels(object)
               ? ""
               : say(text::requests::node_labels, node, restricted_label);
}

Value without_pins(Value pod) {
    Value &metadata = pod.edit("metadata");
    for (const std::string_view name : WordList("resourceVersion managedFields generation")) {
        metadata.erase(name);
    }
    for (const Member &one : metadata.take("annotations")) {
        // The API server derives the minimum release from the pins.
        if (!is_pin(one.key()) && one.key() != names::ann_min_release) {
            metadata.edit("annotations").set(one.key(), one);
        }
    }
    return pod;
}

std::string pod_violation(const Call &call, std::string_view node, const Value &old, const Value &pod) {
    if (!old) {
        return say(text::requests::node_creates_pod, node);
    }
    // The pod may have moved while the body was being read.
    if (node_of(old) != node) {
        return say(text::requests::node_other_pod, node);
    }
    if (!pod || call.verb == "delete" || call.subresource == "eviction") {
        return "";
    }
    if (call.subresource == "status") {
        // Labels select a pod for Services, and annotations grant access to Checkpoints.
        if (differs(old, pod, "metadata.labels") || differs(old, pod, "metadata.annotations")) {
            return say(text::requests::node_status_only, node);
        }
        return node_of(pod) == node ? "" : say(text::requests::node_binds, node);
    }
    if (without_pins(old) != without_pins(pod)) {
        return say(text::requests::node_changes_pod, node, names::ann_wasm_sha256);
    }
    for (const Member &pin : old.at("metadata.annotations")) {
        if (is_pin(pin.key()) && annotation(pod, pin.key()) != pin) {
            return say(text::requests::node_changes_pin, node, pin.key());
        }
    }
    return "";
}

} // namespace

Failure admit(const Call &call, const Value &old, const Value &object) {
    const std::string_view node = call.user.node();
    if (node.empty() || call.user.is_privileged()) {
        return {};
    }
    const Kind kind = call.resource->id;
    const std::string_view name = name_of(object ? object : old);
    std::string why;
    const bool is_named_for_node = kind == Kind::Node || kind == Kind::Lease;
    if (is_named_for_node ? name != node : kind == Kind::Event && old && !old.is("reportingInstance", node)) {
        why = say(text::requests::node_other_object, node, ascii_lower(call.resource->kind), name);
    } else if ((is_named_for_node || kind == Kind::Event) && object &&
               (differs(old, object, "metadata.finalizers") ||
                (kind == Kind::Node && differs(old, object, "metadata.ownerReferences")))) {
        // A finalizer would block its removal. A missing owner would get the Node and its taints deleted.
        why = say(text::requests::node_lifecycle, node);
    } else if (kind == Kind::Node) {
        why = node_violation(node, old, object);
    } else if (kind == Kind::Pod) {
        why = pod_violation(call, node, old, object);
    }
    return why.empty() ? Failure() : forbidden_because(*call.resource, name, why);
}

} // namespace kube32::api
