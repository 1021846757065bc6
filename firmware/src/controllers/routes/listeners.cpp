// Reports in Ingresses and Services where nodes listen for them.
#include "table.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

// "127.0.0.1:8080" as an entry of status.loadBalancer.ingress.
Value ingress_address(std::string_view listener) {
    const std::optional<int64_t> port = parse_integer(after_last(listener, ':'));
    std::string_view host = listener.substr(0, listener.rfind(':'));
    consume(host, "[");
    return port ? make_json("{ip:$,ports:[{port:$,protocol:'TCP'}]}", before_first(host, ']'), *port)
                : Value();
}

// The text for each of the Service's ports among `places`.
std::string describe_ports(const Value &service, const Value &places, const Text<2> &text) {
    Value parts;
    for (const Value &place : places) {
        if (service.at("spec.ports").find("nodePort", place.item(0))) {
            push_unique(parts, say(text, place.item(0), place.item(1)));
        }
    }
    parts.sort();
    return join(parts, "; ");
}

} // namespace

Failure report_ingress(Cluster &cluster, const Value &ingress, Value &warned) {
    const bool was_warned = warned.contains(uid_of(ingress));
    if (!is_ingress_served(cluster, ingress)) {
        const Value &name = ingress_class_of(ingress);
        if (name && !cluster.get(Kind::IngressClass, name.str()) && !was_warned) {
            warned.push(uid_of(ingress));
            cluster.event(ingress, names::event_component_routes, events::UnknownClass, name,
                          names::ingress_class);
        }
        return {};
    }
    Value addresses = Value::array();
    bool has_nodes = false;
    for (const Value &node : cluster.list(Kind::Node)) {
        if (is_true(node, "Ready")) {
            has_nodes = true;
            addresses.push(ingress_address(annotation(node, names::ann_ingress).str()));
        }
    }
    addresses.remove(nullptr);
    addresses.sort([](const Member &a, const Member &b) { return a.dump() < b.dump(); });
    if (addresses) {
        warned.remove(uid_of(ingress));
    } else if (has_nodes && !was_warned) {
        warned.push(uid_of(ingress));
        cluster.event(ingress, names::event_component_routes, events::NoListener);
    }
    const Value &known = ingress.at("status.loadBalancer.ingress");
    if (known == addresses || (!known && !addresses)) {
        return {};
    }
    return cluster.patch_status(ingress, make_json("{loadBalancer:{ingress:$}}", addresses));
}

NodePortState::NodePortState(const Cluster &cluster, const Value &answers) {
    Value refused, unanswered;
    for (const Value &node : cluster.list(Kind::Node)) {
        const std::string_view address =
            node.at("status.addresses").find("type", "InternalIP").str("address");
        if (is_true(node, "Ready") && !answers.has(name_of(node))) {
            unanswered.push(address); // this may be the node that has the port
        }
        const Value &ports = answers[name_of(node)];
        for (const Value &port : ports["open"]) {
            opened.push(make_json("[$,$]", port.integer(), address));
        }
        for (const Member &port : ports["taken"]) {
            refused.push(make_json("[$,$]", parse_integer(port.key()).value_or(0), address));
        }
    }
    for (const Value &place : refused) {
        if (!opened.contains(place) && !unanswered.contains(place.item(1))) {
            taken.push(place);
        }
    }
}

Failure report_node_ports(Cluster &cluster, const Value &service, const NodePortState &state) {
    const char *const type = "NodePortsOpen";
    const Value &before = condition(service, type);
    std::string message = describe_ports(service, state.taken, text::routes::taken);
    const bool is_open = message.empty();
    if (is_open) {
        message = describe_ports(service, state.opened, text::routes::opened);
        if (!before.is("status", "False") ||
            (message.empty() && service.at("spec.ports").item(0)["nodePort"])) {
            return {};
        }
    } else if (before.is("message", message)) {
        return {};
    }
    Value updated = service;
    set_condition(updated.edit_at("status.conditions"), type, is_open ? "True" : "False",
                  is_open ? "PortOpen" : "PortTaken", message);
    K32_TRY(cluster.update(updated, "status"));
    if (!message.empty()) {
        cluster.event(service, names::event_component_routes,
                      is_open ? events::NodePortOpen : events::NodePortTaken, message);
    }
    return {};
}

} // namespace kube32::controllers
