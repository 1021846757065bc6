// Table cells of Services, Endpoints, EndpointSlices and Ingresses.
#include "base.hpp"

namespace kube32::api::printers {
namespace {

// The first three items of a list: "a,b,c + 2 more...".
struct ShortList {
    static constexpr size_t most = 3;
    Value shown;
    size_t count = 0;

    void add(Arg item) {
        if (++count <= most) {
            shown.push(item);
        }
    }
    Value cell(const char *missing) const {
        return count > most ? Value(cat(listed(shown), " + ", count - most, " more..."))
                            : listed(shown, missing);
    }
};

Value balancer_addresses(const Value &object) {
    Value found;
    for (const Value &ingress : object.at("status.loadBalancer.ingress")) {
        found.push(ingress[ingress["ip"] ? "ip" : "hostname"]);
    }
    return sorted_set(found);
}

} // namespace

Value service_cluster_ip(const Value &service) {
    return text_or(service.at("spec.clusterIPs").item(0), none);
}

Value service_selector(const Value &service) {
    return label_list(service.at("spec.selector"));
}

Value service_external_ip(const Value &service) {
    if (service.is("spec.type", "ExternalName")) {
        return service.at("spec.externalName");
    }
    const bool is_balancer = service.is("spec.type", "LoadBalancer");
    Value addresses = is_balancer ? balancer_addresses(service) : Value();
    for (const Value &address : service.at("spec.externalIPs")) {
        addresses.push(address);
    }
    return listed(addresses, is_balancer ? "<pending>" : none);
}

Value service_ports(const Value &service) {
    Value shown;
    for (const Value &port : service.at("spec.ports")) {
        const Value &node_port = port["nodePort"].integer() > 0 ? port["nodePort"] : Value::none();
        shown.push(cat(port["port"], node_port ? ":" : "", node_port, "/", port["protocol"]));
    }
    return listed(shown, none);
}

Value endpoints(const Value &object) {
    ShortList list;
    const Value no_port = make_json("[{}]");
    for (const Value &subset : object["subsets"]) {
        for (const Value &port : subset["ports"] ? subset["ports"] : no_port) {
            for (const Value &address : subset["addresses"]) {
                const bool is_v6 = port && contains(address.str("ip"), ":");
                list.add(cat(is_v6 ? "[" : "", address["ip"], is_v6 ? "]:" : port ? ":" : "", port["port"]));
            }
        }
    }
    return list.cell(object["subsets"] ? "" : none);
}

Value endpointslice_ports(const Value &slice) {
    ShortList list;
    for (const Value &port : slice["ports"]) {
        list.add(text_or(port[port["port"].is_null() ? "name" : "port"], "*"));
    }
    return list.cell(unset);
}

Value endpointslice_endpoints(const Value &slice) {
    ShortList list;
    for (const Value &endpoint : slice["endpoints"]) {
        for (const Value &address : endpoint["addresses"]) {
            list.add(address);
        }
    }
    return list.cell(unset);
}

Value ingress_hosts(const Value &ingress) {
    ShortList list;
    for (const Value &rule : ingress.at("spec.rules")) {
        if (list.count == ShortList::most) {
            list.count = ingress.at("spec.rules").size(); // kube-apiserver counts rules without a host too
            break;
        }
        if (rule["host"]) {
            list.add(rule["host"]);
        }
    }
    return list.cell("*");
}

Value ingress_class(const Value &ingress) {
    return text_or(ingress.at("spec.ingressClassName"), none);
}

Value ingress_address(const Value &ingress) {
    return listed(balancer_addresses(ingress));
}

Value ingress_ports(const Value &ingress) {
    return Value(ingress.at("spec.tls") ? "80, 443" : "80");
}

Value ingressclass_parameters(const Value &object) {
    const Value &reference = object.at("spec.parameters"), &group = reference["apiGroup"];
    return reference ? Value(cat(reference["kind"], group ? "." : "", group, "/", reference["name"]))
                     : Value(none);
}

} // namespace kube32::api::printers
