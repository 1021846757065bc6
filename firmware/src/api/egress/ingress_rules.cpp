// Who may reach a pod through a node, as in api/ingress_rules.py.
#include "kube32/api/egress.hpp"

#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_egress.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/net/server.hpp"

namespace kube32::api::egress {

namespace {

bool runs_device_or_rules(const Value &pod) {
    return labels_of(pod).has(names::label_driver) || labels_of(pod).has(names::label_rules);
}

bool operates_devices(const Value &pod) {
    return runs_device_or_rules(pod) || labels_of(pod)[names::label_component] == names::component_page;
}

// The node appends the last entry itself, so neither a pod nor a client can choose it.
std::string_view last_entry(const Call &call, std::string_view header) {
    return stripped(after_last(call.exchange->request.headers.find(header).value_or(""), ','));
}

} // namespace

Failure check_forwarded(const Call &call, std::string_view name, const Value &port) {
    const Cluster &cluster = call.cluster;
    const Value pod = cluster.get(Kind::Pod, call.ns, name);
    const std::string_view caller = last_entry(call, names::header_chain);
    if (!caller.empty() && operates_devices(pod) && before_first(caller, '/') != call.ns) {
        return {403, say(text::answers::foreign_caller, name)};
    }
    if (!pod || !is_isolated(cluster, pod)) {
        return {};
    }
    Destination from{.port = port_number(pod, port)};
    if (caller.empty()) {
        from.address = last_entry(call, "X-Forwarded-For");
    } else {
        from.pod = cluster.get(Kind::Pod, caller);
        from.address = from.pod.str("status.podIP");
        const Value space = cluster.get(Kind::Namespace, before_first(caller, '/'));
        from.namespace_labels = labels_of(space);
    }
    if ((runs_device_or_rules(pod) && operates_devices(from.pod)) || admits(cluster, pod, from)) {
        return {};
    }
    return {403, say(text::egress::no_ingress, name, caller.empty() ? from.address : caller)};
}

} // namespace kube32::api::egress
