// Computes the Endpoints and EndpointSlices of a Service, like Kubernetes' controllers.
#include "views.hpp"

#include "kube32/api/computed/facts.hpp"
#include "kube32/api/computed/references.hpp"
#include "kube32/formats/sha256.hpp"
#include "kube32/generated/limits.hpp"

namespace kube32::api {

namespace {

static_assert(limits::cluster_large_pods <= 100, "one slice must hold all endpoints with the same ports");

const char *address_family(const Value &ip) {
    return contains(ip.str(), ":") ? "IPv6" : "IPv4";
}

// The member of `groups` for these ports. Its key sorts as Kubernetes orders subsets.
Value &port_group(Value &groups, Arg family, const Value &ports) {
    std::string key = cat(family);
    for (const Value &port : ports) {
        key += cat(port["name"], " ", port["protocol"], 100000 + port["port"].integer());
    }
    return groups.set_default(key, make_json("{addressType:?,ports:$}", family, ports));
}

// Adds pods to the subsets of Endpoints and to the slices, in the order of address and uid.
void group_pods(const Value &service, const std::vector<PodFacts> &pods, Value &subsets, Value &slices) {
    Value order;
    for (const PodFacts &pod : pods) {
        if (pod.is_endpoint) {
            order.set(cat(pod.ip, " ", pod.uid), &pod - pods.data());
            port_group(slices, address_family(pod.ip),
                       pod.target_ports(service)); // slices are numbered by name
        }
    }
    order.sort();
    for (const Value &number : order) {
        const PodFacts &pod = pods[size_t(number.integer())];
        const Value ports = pod.target_ports(service);
        const bool is_ready = pod.takes_requests(service);
        const Value &hostname = pod.subdomain == name_of(service) ? pod.hostname : Value::none();
        const Value target =
            make_json("{kind:'Pod',namespace:$,name:$,uid:$}", namespace_of(service), pod.name, pod.uid);
        port_group(slices, address_family(pod.ip), ports)
            .edit("endpoints")
            .push(compacted(make_json("{addresses:[$],conditions:{ready:$,serving:$,terminating:$},hostname:?"
                                      ",nodeName:?,targetRef:$}",
                                      pod.ip, is_ready, pod.is_ready, pod.is_terminating, hostname, pod.node,
                                      target)));
        if ((is_ready || !pod.is_terminating) && (ports || !service.at("spec.ports"))) {
            port_group(subsets, "", ports)
                .edit(is_ready ? "addresses" : "notReadyAddresses")
                .push(compacted(make_json("{ip:$,hostname:?,nodeName:?,targetRef:$}", pod.ip, hostname,
                                          pod.node, target)));
        }
    }
}

Value endpoint_object(Kind kind, const Value &service, Arg name, Arg identity, const Value &more_labels) {
    const Resource &resource = resource_of(kind);
    Value labels = labels_of(service);
    labels.update(more_labels);
    if (service.is("spec.clusterIP", "None")) {
        labels.set("service.kubernetes.io/headless", "");
    }
    return make_json("{kind:$,apiVersion:$,metadata:{name:$,namespace:$,uid:$,creationTimestamp:?,labels:$}}",
                     resource.kind, resource.api_version, name, namespace_of(service),
                     derived_uid(resource.kind, identity), service.at("metadata.creationTimestamp"), labels);
}

Value numbered_slice(const Value &service, const Value &family, size_t number) {
    const std::string identity = cat(uid_of(service), "/", family, "/", number);
    const std::string prefix = cat(name_of(service), "-");
    Sha256 sha;
    sha.update(as_bytes(identity));
    Value slice = endpoint_object(Kind::EndpointSlice, service,
                                  cat(prefix, first_chars(hex(sha.finish().value_or(Digest{})), 5)), identity,
                                  make_json("{'kubernetes.io/service-name':$,'endpointslice.kubernetes.io/"
                                            "managed-by':'endpointslice-controller.k8s.io'}",
                                            name_of(service)));
    slice.edit("metadata")
        .update(make_json("{generateName:$,generation:1,ownerReferences:[$]}", prefix,
                          controller_reference(service)));
    return slice;
}

} // namespace

void Views::compute_endpoints(const Value &service) {
    Value subsets, slices;
    const char *label = "{'endpoints.kubernetes.io/managed-by':'endpoint-controller'}";
    if (service.is("spec.type", "ExternalName")) {
        return;
    }
    if (service.at("spec.selector")) {
        group_pods(service, pods_of_service(cluster_, service), subsets, slices);
    } else if (api_server_ && key_of(service) == "default/kubernetes") {
        const Value &ip = api_server_["ip"];
        const Value ports = make_json("[{name:$,port:$,protocol:'TCP'}]",
                                      service.at("spec.ports").item(0).str("name"), api_server_["port"]);
        port_group(subsets, "", ports).set("addresses", make_json("[{ip:$}]", ip));
        port_group(slices, address_family(ip), ports)
            .set("endpoints",
                 make_json("[{addresses:[$],conditions:{ready:true,serving:true,terminating:false}}]", ip));
        label = "{'endpointslice.kubernetes.io/skip-mirror':'true'}";
    } else {
        return;
    }
    Value endpoints =
        endpoint_object(Kind::Endpoints, service, name_of(service), uid_of(service), make_json(label));
    subsets.sort();
    for (Value &subset : subsets.edit_each()) {
        for (Value &port : subset.edit_each("ports")) {
            if (!port["name"]) {
                port.erase("name");
            }
        }
        subset.set_or_erase("ports", subset.take("ports"));
        endpoints.edit("subsets").push(std::move(subset));
    }
    put(service, endpoints);
    compute_slices(service, slices);
}

// A slice keeps its name for as long as pods with its ports exist.
void Views::compute_slices(const Value &service, Value &groups) {
    if (!groups) {
        const Value &family = service.at("spec.ipFamilies").item(0);
        port_group(groups, family ? family.str() : "IPv4", Value::array()).set("endpoints", Value::array());
    }
    Value taken; // the names of slices, by the key of their group
    for (const Value &old : stale_) {
        for (const Member &group : groups) {
            if (old["addressType"] == group["addressType"] && old["ports"] == group["ports"] &&
                group["endpoints"] && controller_of(old).is("uid", uid_of(service))) {
                taken.set(group.key(), name_of(old));
            }
        }
    }
    for (const Member &group : groups) {
        const Value kept = taken[group.key()];
        Value slice;
        for (size_t number = 0; !slice || (kept ? kept != name_of(slice) : taken.contains(name_of(slice)));
             number++) {
            slice = numbered_slice(service, group["addressType"], number);
        }
        taken.set(group.key(), name_of(slice));
        slice.update(group);
        put(service, slice);
    }
}

} // namespace kube32::api
