// Table cells of Nodes and Events.
#include "base.hpp"

namespace kube32::api::printers {
namespace {

Value node_address(const Value &node, const char *type) {
    const Value &found = node.at("status.addresses").find("type", type);
    return text_or(found["address"], found ? "" : none);
}

const Value &first_set(const Value &object, const char *path, const char *otherwise) {
    return object.at(object.at(path) ? path : otherwise);
}

} // namespace

Value node_status(const Value &node) {
    const char *state = !condition(node, "Ready") ? "Unknown" : is_true(node, "Ready") ? "Ready" : "NotReady";
    return Value(cat(state, node.at("spec.unschedulable") ? ",SchedulingDisabled" : ""));
}

Value node_roles(const Value &node) {
    Value roles;
    roles.push(labels_of(node)["kubernetes.io/role"]);
    for (const Member &label : labels_of(node)) {
        if (std::string_view role = label.key(); consume(role, "node-role.kubernetes.io/")) {
            roles.push(role);
        }
    }
    return listed(sorted_set(roles), none);
}

Value node_internal_ip(const Value &node) {
    return node_address(node, "InternalIP");
}

Value node_external_ip(const Value &node) {
    return node_address(node, "ExternalIP");
}

Value node_os_image(const Value &node) {
    return text_or(node.at("status.nodeInfo.osImage"), unknown);
}

Value node_kernel_version(const Value &node) {
    return text_or(node.at("status.nodeInfo.kernelVersion"), unknown);
}

Value node_container_runtime(const Value &node) {
    return text_or(node.at("status.nodeInfo.containerRuntimeVersion"), unknown);
}

Value event_first_seen(const Value &event) {
    return since(first_set(event, "firstTimestamp", "eventTime"));
}

Value event_message(const Value &event) {
    return Value(stripped(event.str("message")));
}

Value event_count(const Value &event) {
    return event.has("series") ? count_at(event, "series.count") : event["count"] ? event["count"] : Value(1);
}

Value event_last_seen(const Value &event) {
    if (event.has("series")) {
        return since(event.at("series.lastObservedTime"));
    }
    return event["lastTimestamp"] ? since(event["lastTimestamp"]) : event_first_seen(event);
}

Value event_object(const Value &event) {
    const Value &name = event.at("involvedObject.name");
    return Value(cat(ascii_lower(event.str("involvedObject.kind")), name ? "/" : "", name));
}

Value event_source(const Value &event) {
    const Value &host = first_set(event, "source.host", "reportingInstance");
    return Value(cat(first_set(event, "source.component", "reportingComponent"), host ? ", " : "", host));
}

} // namespace kube32::api::printers
