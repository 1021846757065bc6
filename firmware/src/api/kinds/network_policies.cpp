// Rules of NetworkPolicy.
#include "kinds.hpp"

#include "kube32/api/egress.hpp"
#include "kube32/generated/messages_egress.hpp"

namespace kube32::api {

namespace {

void default_network_policy(Value &policy) {
    Value &spec = policy.edit("spec");
    spec.set_default("podSelector", Value::object());
    if (!spec["policyTypes"]) {
        spec.set("policyTypes", make_json(spec["egress"] ? "['Ingress','Egress']" : "['Ingress']"));
    }
    for (const char *direction : {"ingress", "egress"}) {
        for (Value &rule : spec.edit_each(direction)) {
            for (Value &port : rule.edit_each("ports")) {
                port.set_default("protocol", "TCP");
            }
        }
    }
}

void check_policy_port(const Cursor &rule) {
    const Cursor port = rule["port"], end = rule["endPort"];
    if (port->is_string()) {
        port.check(syntax::port_name, port->str());
    } else if (port.exists()) {
        port.check_between(1, UINT16_MAX);
    }
    if (!end.exists()) {
        return;
    }
    if (!port->is_number()) {
        end.invalid(port.exists() ? text::egress::end_named : text::egress::end_alone);
    } else if (end->integer() < port->integer()) {
        end.invalid(text::egress::end_below);
    } else {
        end.check_between(1, UINT16_MAX);
    }
}

void check_policy_peer(const Cursor &peer) {
    bool has_selector = false;
    for (const char *key : {"podSelector", "namespaceSelector"}) {
        has_selector = has_selector || peer[key].exists();
        check_selector(peer[key]);
    }
    if (has_selector == peer["ipBlock"].exists()) {
        has_selector ? peer.forbidden(text::egress::peer_both) : peer.required(text::egress::peer_missing);
    }
    const std::string_view cidr = peer->str("ipBlock.cidr");
    if (!cidr.empty() && !egress::covers(cidr, cidr)) {
        peer["ipBlock.cidr"].invalid(text::egress::cidr);
    }
    for (const Cursor &excepted : peer.each("ipBlock.except")) {
        if (!egress::covers(cidr, excepted->str()) || egress::covers(excepted->str(), cidr)) {
            excepted.invalid(text::egress::cidr_subset);
        }
    }
}

void check_network_policy(const Cursor &policy, const Value &) {
    check_selector(policy["spec.podSelector"]);
    for (const bool is_egress : {false, true}) {
        for (const Cursor &rule : policy.each(is_egress ? "spec.egress" : "spec.ingress")) {
            for (const Cursor &port : rule.each("ports")) {
                check_policy_port(port);
            }
            for (const Cursor &peer : rule.each(is_egress ? "to" : "from")) {
                check_policy_peer(peer);
            }
        }
    }
    for (const Cursor &type : policy.each("spec.policyTypes")) {
        type.check_one_of("Ingress Egress");
    }
}

} // namespace

const Strategy network_policy_strategy{.set_defaults = default_network_policy, .check = check_network_policy};

} // namespace kube32::api
