// Builds the route table from Services, their pods and Ingresses.
#include "table.hpp"

#include "kube32/api/computed/facts.hpp"
#include "kube32/api/egress.hpp"
#include "kube32/api/formats/devices.hpp"
#include "kube32/api/formats/protections.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_workloads.hpp"
#include "kube32/generated/names.hpp"

#include <utility>

namespace kube32::controllers {

using namespace api;

namespace {

// The routes_bytes of a node without PSRAM, which a control plane with other profiles does not know.
constexpr size_t closed_table_bytes = 16384;

// No node has a pod named NAME:PORT, so each sends these requests to the API server, which applies the
// ingress rules.
Value endpoint_name(const Cluster &cluster, std::string_view space, const PodFacts &pod, const Value &port) {
    const bool is_isolated = cluster.count(Kind::NetworkPolicy) != 0 &&
                             egress::is_isolated(cluster, cluster.get(Kind::Pod, space, pod.name.str()));
    return is_isolated ? Value(cat(pod.name, ":", port["targetPort"])) : pod.name;
}

// A migrating pod has no endpoint until it runs again, and a Ready pod without one is about to get it.
// Requests wait for both.
Value port_route(const Cluster &cluster, std::string_view space, const Value &service, const Value &port,
                 const std::vector<PodFacts> &pods) {
    const Value only_this = make_json("{spec:{ports:[$]}}", port);
    Value endpoints = Value::array();
    bool has_held_up = false, has_unlisted = false;
    for (const PodFacts &pod : pods) {
        has_held_up |= pod.is_held_up;
        has_unlisted |= pod.is_ready && !pod.is_terminating && !pod.is_endpoint;
        if (pod.node && pod.takes_requests(service) && pod.target_ports(only_this)) {
            endpoints.push(make_json("{node:$,pod:$}", pod.node, endpoint_name(cluster, space, pod, port)));
        }
    }
    const bool waits = has_held_up || (has_unlisted && !endpoints);
    const Value &node_port = unenforced(Kind::Service, service) ? Value::none() : port["nodePort"];
    return make_json("{endpoints:$,name:$,nodePort:?,port:$,waits:?}", std::move(endpoints), port.str("name"),
                     node_port, port["port"], waits);
}

bool selects_only_driver(const Cluster &cluster, const Value &device, const Value &wanted) {
    const Value service = cluster.get(Kind::Service, key_of(device));
    const Value &port = service.at("spec.ports").item(0), &wanted_port = wanted.at("spec.ports").item(0);
    const bool has_port =
        port["protocol"] == wanted_port["protocol"] && port["targetPort"] == wanted_port["targetPort"];
    if (!has_port || service.at("spec.selector") != wanted.at("spec.selector") ||
        service.is("spec.type", "ExternalName")) {
        return false;
    }
    const std::string driver = cat(name_of(device), "-driver");
    for (const PodFacts &pod : pods_of_service(cluster, service)) {
        if (pod.takes_requests(service) && pod.name.str() != driver) {
            return false;
        }
    }
    return true;
}

Value policy_row(bool is_ingress, std::string_view space, const Value &spec) {
    const Value &selector = spec["podSelector"];
    if (is_ingress) {
        return make_json("{ingress:?,namespace:$,podSelector:?}", spec["ingress"], space, selector);
    }
    return make_json("{namespace:$,podSelector:$}", space, selector ? selector : make_json("{}"));
}

// Writes the table as text, one port or rule at a time: as a Value it would take several times the memory.
class RouteWriter {
  public:
    RouteWriter(Cluster &cluster, std::string &text, bool is_closed)
        : cluster_(cluster), text_(text), is_closed_(is_closed) {}

    // The policies of one type may take a quarter of the table. One that does
    // not fit is reduced to a row that selects its whole namespace and admits nothing.
    void write_policies(std::string_view type) {
        const bool is_ingress = type == "Ingress";
        const size_t limit = limits::routes_bytes / 4;
        size_t used = 0;
        bool has_any = false;
        Value reduced;
        for (const Value &policy : cluster_.list(Kind::NetworkPolicy)) {
            if (!policy.at("spec.policyTypes").contains(type)) {
                continue;
            }
            if (!std::exchange(has_any, true)) {
                text_ += is_ingress ? "\"ingressPolicies\":[" : "\"policies\":[";
            }
            const std::string_view space = namespace_of(policy);
            const Value row = policy_row(is_ingress, space, policy["spec"]);
            if (used + row.dump_size() <= limit) {
                used += row.dump_size();
                append(row);
                continue;
            }
            cluster_.record(policy, names::event_component_routes, "Warning", "NotRouted",
                            say(text::workloads::policy_reduced, uint64_t(limit)));
            if (!reduced.contains(space)) {
                reduced.push(space);
                append(policy_row(is_ingress, space, Value::none()));
            }
        }
        text_ += has_any ? "]," : "";
    }

    // By namespace and name, which is not quite the order of keys.
    void write_all(Kind kind) {
        Value objects;
        for (const Value &object : cluster_.list(kind)) {
            objects.set(cat(namespace_of(object), " ", name_of(object)), object);
        }
        objects.sort();
        for (const Value &member : objects) {
            const Value object = member;
            const size_t before = text_.size();
            is_full_ = false;
            if (kind == Kind::Service) {
                report_closed(kind, object);
                write_service(object);
            } else if (kind == Kind::Device) {
                write_device(object);
            } else if (is_ingress_served(cluster_, object)) {
                report_closed(kind, object);
                write_ingress(object);
            }
            if (is_full_) {
                text_.resize(before);
            }
            if (is_full_ && !is_closed_) {
                cluster_.record(
                    object, names::event_component_routes, "Warning", "NotRouted",
                    say(text::workloads::routes_full, object["kind"], uint64_t(limits::routes_bytes)));
            }
        }
    }

    bool lacks_memory = false;

  private:
    void report_closed(Kind kind, const Value &object) {
        for (const Member &cause : unenforced(kind, object)) {
            cluster_.event(object, names::event_component_routes, events::NotServed,
                           cat(cause.key(), ": ", cause.str()));
        }
    }

    // `open_bytes` at the end are left out, so that items can follow.
    void write_item(const Value &item, size_t open_bytes = 0) {
        const size_t limit = is_closed_ ? closed_table_bytes : size_t(limits::routes_bytes);
        is_full_ = is_full_ || text_.size() + item.dump_size() + closing_bytes > limit;
        if (!is_full_) {
            append(item, open_bytes);
        }
    }

    void append(const Value &item, size_t open_bytes = 0) {
        lacks_memory = lacks_memory || !memory::has_room_for(text_, item.dump_size() + closing_bytes);
        if (!lacks_memory) {
            text_ += text_.ends_with('[') ? "" : ",";
            item.dump(text_);
            text_.resize(text_.size() - open_bytes);
        }
    }

    void write_service(const Value &service) {
        const Value &spec = service["spec"];
        if (spec.is("type", "ExternalName") || !spec["ports"].find("protocol", "TCP")) {
            return;
        }
        const bool is_device =
            spec["selector"].has(names::label_device) || spec["selector"].has(names::label_driver);
        if (is_closed_ && !is_device && !spec["selector"].has(names::label_rules)) {
            return;
        }
        write_item(
            make_json("{address:?,device:?,hosts:?,name:$,namespace:$,origins:?,page:?,streams:?,ports:[]}",
                      spec.is("clusterIP", "None") ? Value::none() : spec["clusterIP"], is_device,
                      annotation(service, names::ann_allowed_hosts), name_of(service), namespace_of(service),
                      annotation(service, names::ann_allowed_origins),
                      spec["selector"][names::label_component] == names::component_page,
                      annotation(service, names::ann_event_stream)),
            2);
        const std::vector<PodFacts> pods = pods_of_service(cluster_, service);
        for (const Value &port : spec["ports"]) {
            if (port.is("protocol", "TCP") && !is_full_) {
                Value route = port_route(cluster_, namespace_of(service), service, port, pods);
                if (is_closed_) {
                    route.erase("nodePort");
                }
                write_item(route);
            }
        }
        text_ += spec.is("sessionAffinity", "ClientIP") ? "],\"sticky\":true}" : "]}";
    }

    // A Device gets a route of its own only if its name does not lead to its driver.
    void write_device(const Value &device) {
        const Value wanted = make_json("{spec:$}", devices::service_spec(name_of(device)));
        const Value pod = cluster_.get(Kind::Pod, cat(key_of(device), "-driver"));
        const bool is_foreign = pod && !controller_of(pod).is("uid", uid_of(device));
        if (!is_foreign && selects_only_driver(cluster_, device, wanted)) {
            return;
        }
        std::vector<PodFacts> driver;
        if (pod && !is_foreign) {
            driver.emplace_back(pod);
        }
        // With `device`, a node tries its own pod of the driver's name.
        write_item(make_json(
            "{device:?,name:$,namespace:$,ports:[$]}", !is_foreign,
            cat(names::device_route_prefix, name_of(device)), namespace_of(device),
            port_route(cluster_, namespace_of(device), wanted, wanted.at("spec.ports").item(0), driver)));
    }

    // The port is 0 if the Service has none of that name. With an unenforced protection the rule leads
    // nowhere: without it, a broader rule would serve its path.
    void write_rule(const Value &ingress, const Value &rule, const Value &path, const Value &wanted) {
        const Value &backend = unenforced(Kind::Ingress, ingress) ? Value::none() : wanted;
        const std::string_view name = backend.str("service.name");
        const Value service = cluster_.get(Kind::Service, namespace_of(ingress), name);
        const Value &named = service.at("spec.ports").find("name", backend.at("service.port.name"));
        const Value &number = backend.at("service.port.number");
        write_item(
            make_json("{host:$,path:$,pathType:$,port:$,service:$}", rule.str("host"),
                      path && !path["path"] ? "/" : path.str("path"), path ? path.str("pathType") : "Prefix",
                      (number || !named.is("protocol", "TCP") ? number : named["port"]).integer(), name));
    }

    void write_ingress(const Value &ingress) {
        const Value &fallback = ingress.at("spec.defaultBackend");
        const Value &streams =
            unenforced(Kind::Ingress, ingress) ? Value::none() : annotation(ingress, names::ann_event_stream);
        write_item(make_json("{name:$,namespace:$,streams:?,rules:[]}", name_of(ingress),
                             namespace_of(ingress), streams),
                   2);
        if (fallback) {
            write_rule(ingress, Value::none(), Value::none(), fallback);
        }
        for (const Value &rule : ingress.at("spec.rules")) {
            if (fallback && !rule.at("http.paths")) {
                write_rule(ingress, rule, Value::none(), fallback);
            }
            for (const Value &path : rule.at("http.paths")) {
                write_rule(ingress, rule, path, path["backend"]);
            }
        }
        text_ += "]}";
    }

    static constexpr size_t closing_bytes = 48;

    Cluster &cluster_;
    std::string &text_;
    const bool is_closed_;
    bool is_full_ = false;
};

} // namespace

const Value &ingress_class_of(const Value &ingress) {
    const Value &name = ingress.at("spec.ingressClassName");
    return name ? name : annotation(ingress, "kubernetes.io/ingress.class");
}

bool is_ingress_served(const Cluster &cluster, const Value &ingress) {
    const Value &name = ingress_class_of(ingress);
    return !is_deleting(ingress) &&
           (!name ||
            cluster.get(Kind::IngressClass, name.str()).is("spec.controller", names::ingress_controller));
}

Failure make_route_table(Cluster &cluster, std::string &into, bool is_closed) {
    RouteWriter writer(cluster, into, is_closed);
    into = "{\"deviceRoutes\":true,";
    if (is_closed) {
        into += "\"closed\":true,\"ingresses\":[],";
    } else {
        writer.write_policies("Ingress");
        into += "\"ingresses\":[";
        writer.write_all(Kind::Ingress);
        into += "],";
    }
    // Only nodes of 0.9.0 read `localEvents`.
    into += cluster.has_broker ? "\"localEvents\":true," : "\"localEvents\":true,\"noBroker\":true,";
    if (!is_closed) {
        writer.write_policies("Egress");
    }
    Value restricted;
    for (const Value &policy : cluster.list(Kind::NetworkPolicy)) {
        if (policy.at("spec.policyTypes").contains("Egress") && !restricted.contains(namespace_of(policy))) {
            restricted.push(namespace_of(policy));
        }
    }
    // Without any route, no call needs to be restricted.
    const bool has_routes = !is_closed || restricted.dump_size() <= closed_table_bytes / 2;
    if (restricted && has_routes) {
        into += cat("\"restricted\":", restricted, ",");
    }
    into += "\"services\":[";
    if (has_routes) {
        writer.write_all(Kind::Device);
        writer.write_all(Kind::Service);
    }
    into += "]}";
    return writer.lacks_memory ? out_of_memory() : Failure();
}

} // namespace kube32::controllers
