// Rules of Service. The cluster supports IPv4 only.
#include "kinds.hpp"

namespace kube32::api {
namespace {

constexpr int32_t longest_affinity_s = 86400;

void default_service(Value &service) {
    Value &spec = service.edit("spec");
    fill(spec, admission::service_defaults);
    if (spec.is("sessionAffinity", "ClientIP")) {
        fill(spec.edit_at("sessionAffinityConfig.clientIP"), admission::client_ip_defaults);
    } else if (spec.is("sessionAffinity", "None")) {
        spec.erase("sessionAffinityConfig");
    }
    for (Value &port : spec.edit_each("ports")) {
        fill(port, "protocol", "TCP");
        if (!port["targetPort"] && port.has("port")) {
            port.set("targetPort", port["port"]);
        }
    }
    if (is_external_service(spec)) {
        fill(spec, "externalTrafficPolicy", "Cluster");
    }
    if (has_cluster_ip(spec)) {
        fill(spec, "internalTrafficPolicy", "Cluster");
    }
    if (spec.is("type", "LoadBalancer")) {
        fill(spec, "allocateLoadBalancerNodePorts", true);
    }
    ensure_object(service, "status.loadBalancer");
}

Failure complete_service(Call &, Value &service) {
    if (const Value &address = service.at("spec.clusterIP"); address && !service.at("spec.clusterIPs")) {
        ensure_item(service, "spec.clusterIPs", address);
    }
    return {};
}

void check_service_ports(const Cursor &spec) {
    if (has_cluster_ip(*spec) && !spec->is("clusterIP", "None")) {
        spec["ports"].check_set();
    }
    Value seen_names, seen_ports, seen_node_ports;
    for (const Cursor &port : spec.each("ports")) {
        const Cursor name = port["name"], target = port["targetPort"], node_port = port["nodePort"];
        name.check_if_set(syntax::label);
        if (*name) {
            name.check_unique(seen_names);
        } else if (spec->at("ports").size() > 1) {
            name.required();
        }
        port["port"].check_between(1, highest_port);
        if (*target || target->is_string()) {
            check_port_reference(target);
        }
        const Value &protocol = port->at("protocol");
        port.with(make_json("{port:$,protocol:$}", port->at("port").integer(), protocol))
            .check_unique(seen_ports);
        if (!is_external_service(*spec)) {
            node_port.check_unset(validation::node_port_type);
        }
        if (*node_port) {
            node_port.check_unique(seen_node_ports, cat(*node_port, "/", protocol));
        }
    }
}

void check_ip(const Cursor &address) {
    if (!addresses::is_ip(address->str())) {
        address.invalid(validation::ip_address);
    }
}

// clusterIPs is set whenever clusterIP is.
void check_cluster_ips(const Cursor &spec) {
    const Cursor list = spec["clusterIPs"], first = list.entry("0").with(list->item(0));
    if (!has_cluster_ip(*spec)) {
        spec["clusterIP"].check_unset(validation::cluster_ip_external);
        return list.check_unset(validation::cluster_ip_external);
    }
    if (*list && *first != spec->str("clusterIP")) {
        first.invalid(*list, validation::cluster_ip_first);
    }
    if (spec->is("clusterIP", "None") && is_external_service(*spec)) {
        first.invalid("None", say(validation::cluster_ip_none, spec->at("type")));
    }
    if (*first && *first != "None") {
        check_ip(first);
    }
    for (const Value &address : *list) {
        if (address && &address != &*first) {
            list.invalid(validation::cluster_ips_dual);
            break;
        }
    }
    if (const Cursor policy = spec["ipFamilyPolicy"]; *policy == "RequireDualStack") {
        policy.invalid(validation::ip_families_dual);
    }
    for (const Cursor &family : spec.each("ipFamilies")) {
        family.check_one_of("IPv4 IPv6");
        if (*family == "IPv6") {
            family.invalid(validation::ip_family);
        }
    }
}

void check_external_access(const Cursor &spec) {
    if (!has_cluster_ip(*spec)) {
        std::string_view name = spec->str("externalName");
        name.remove_suffix(name.ends_with('.'));
        const Cursor field = spec["externalName"];
        name.empty() ? field.required() : field.check(syntax::subdomain, name);
    }
    for (const Cursor &address : spec.each("externalIPs")) {
        check_ip(address);
    }
    if (!spec->is("type", "LoadBalancer")) {
        for (const auto field :
             WordList("loadBalancerClass allocateLoadBalancerNodePorts loadBalancerSourceRanges")) {
            spec[field].check_unset(validation::only_balancer);
        }
    }
    const Cursor policy = spec["externalTrafficPolicy"];
    if (*policy && !is_external_service(*spec) && !spec->at("externalIPs")) {
        policy.invalid(validation::only_external);
    }
}

void check_service(const Cursor &service, const Value &old) {
    const Cursor spec = service["spec"];
    check_service_ports(spec);
    check_labels(spec["selector"]);
    check_cluster_ips(spec);
    if (spec->is("sessionAffinity", "ClientIP")) {
        spec["sessionAffinityConfig.clientIP.timeoutSeconds"].check_between(1, longest_affinity_s);
    }
    check_external_access(spec);
    if (const Value &was = old.at("spec.clusterIP");
        was && has_cluster_ip(*spec) && was != spec->at("clusterIP")) {
        spec["clusterIPs"].entry("0").invalid(spec->at("clusterIPs"), validation::cluster_ip_fixed);
    }
    check_event_stream(service, old);
}

} // namespace

bool has_cluster_ip(const Value &spec) {
    return !spec.is("type", "ExternalName");
}

bool is_external_service(const Value &spec) {
    return WordList("NodePort LoadBalancer").has(spec.str("type"));
}

const Strategy service_strategy{.created_by_update = true,
                                .answers_deleted = true,
                                .set_defaults = default_service,
                                .complete = complete_service,
                                .prepare_update = addresses::keep,
                                .check = check_service,
                                .allocate = addresses::allocate};

} // namespace kube32::api
