#include "kube32/controllers/load.hpp"

#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/sockets.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

Value owner_uids(const Value &pod) {
    Value uids;
    for (const Value &owner : pod.at("metadata.ownerReferences")) {
        uids.push(owner["uid"]);
    }
    return uids;
}

} // namespace

Load::Load(const Cluster &cluster, const Value &pod, const Value &bookings)
    : own_ports_(sockets::all_host_ports(pod)) {
    for (const Value &other : cluster.list(Kind::Pod)) {
        if (uid_of(other) == uid_of(pod)) {
            continue;
        }
        const std::string_view node = is_finished(other) ? "" : node_of(other);
        count(pod, other, node);
        for (const Value &booked : bookings[key_of(other)]) {
            if (booked != node) {
                count(pod, other, booked.str());
            }
        }
    }
}

void Load::count(const Value &pod, const Value &other, std::string_view node) {
    if (node.empty()) {
        return;
    }
    add_amounts(used.edit(node), pod_requests(other));
    add_amount(charges, node, pod_charge(other));
    if (own_ports_) {
        for (const Value &port : sockets::all_host_ports(other)) {
            if (own_ports_.contains(port)) {
                push_unique(ports_taken_on, node);
            }
        }
    }
    if (pod.at("metadata.ownerReferences") && owner_uids(pod) == owner_uids(other)) {
        add_amount(siblings, node, 1);
    }
    const Value &repels =
        other.at("spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution");
    if (repels || pod.at("spec.affinity")) {
        tenants.push(make_json("{node:$,ns:$,labels:$,repels:$}", node, namespace_of(other), labels_of(other),
                               repels));
    }
}

} // namespace kube32::controllers
