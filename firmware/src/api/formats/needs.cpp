#include "kube32/api/formats/needs.hpp"

#include "kube32/api/formats/sockets.hpp"
#include "kube32/formats/quantity.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::api {

namespace {

void raise_amounts(Value &peak, const Value &found) {
    for (const Member &amount : found) {
        if (amount.integer() > peak[amount.key()].integer()) {
            peak.set(amount.key(), amount);
        }
    }
}

} // namespace

Value amounts(const Value &quantities) {
    Value found;
    for (const Member &written : quantities) {
        const Quantity quantity = Quantity::of(written.str());
        found.set(written.key(), written.key() == "cpu" ? quantity.to_millis() : quantity.to_int());
    }
    return found;
}

void add_amount(Value &total, std::string_view name, int64_t amount) {
    int64_t sum;
    if (__builtin_add_overflow(total[name].integer(), amount, &sum)) {
        sum = INT64_MAX;
    }
    total.set_or_erase(name, sum);
}

void add_amounts(Value &total, const Value &more) {
    for (const Member &amount : more) {
        add_amount(total, amount.key(), amount.integer());
    }
}

Value container_requests(const Value &container) {
    Value found = amounts(container.at("resources.limits"));
    found.update(amounts(container.at("resources.requests")));
    return found;
}

Value pod_requests(const Value &pod) {
    Value total, sidecars, peak;
    for (const Value &container : pod.at("spec.containers")) {
        add_amounts(total, container_requests(container));
    }
    for (const Value &container : pod.at("spec.initContainers")) {
        Value needed = container_requests(container);
        add_amounts(needed, sidecars);
        raise_amounts(peak, needed);
        if (container.is("restartPolicy", "Always")) {
            sidecars = needed;
        }
    }
    add_amounts(total, sidecars);
    raise_amounts(total, peak);
    add_amounts(total, amounts(pod.at("spec.overhead")));
    total.set("pods", 1);
    return total;
}

int64_t pod_charge(const Value &pod) {
    constexpr int64_t page_bytes = 65536;
    int64_t sum = sockets::charge(pod_requests(pod), limits::pod_socket_bytes, limits::pod_tls_session_bytes);
    for (const Value &container : pod.at("spec.containers")) {
        const int64_t limit = memory_limit(container);
        sum +=
            (limit < 0 ? page_bytes : std::min<int64_t>(limit, UINT32_MAX)) + limits::pod_pool_overhead_bytes;
    }
    return sum;
}

Value allocatable(const Value &node) {
    const Value &offered = node.at("status.allocatable");
    return amounts(offered ? offered : node.at("status.capacity"));
}

int64_t memory_limit(const Value &container) {
    const Value most = amounts(container.at("resources.limits"));
    return most.has("memory") ? std::max(most["memory"].integer(), most[names::resource_psram].integer())
                              : -1;
}

Value added_capabilities(const Value &pod) {
    Value found;
    for (const Value &container : all_containers(pod)) {
        for (const Value &name : container.at("securityContext.capabilities.add")) {
            push_unique(found, name);
        }
    }
    return found;
}

Value volume_claims(const Value &pod) {
    Value found;
    for (const Value &volume : pod.at("spec.volumes")) {
        const Value &name = volume["name"];
        if (const Value &claim = volume["persistentVolumeClaim"]; !claim.is_null()) {
            push_unique(found, claim["claimName"] ? claim["claimName"] : name);
        } else if (!volume["ephemeral"].is_null()) {
            push_unique(found, cat(name_of(pod), "-", name));
        } else if (volume.is(volume["csi"] ? "csi.driver" : "flexVolume.driver", names::volume_driver_sd)) {
            push_unique(found, name);
        }
    }
    return found;
}

const Value &first_container(const Value &pod) {
    return pod.at("spec.containers").item(0);
}

bool is_daemon_pod(const Value &pod) {
    return controller_of(pod).is("kind", "DaemonSet");
}

bool is_cordoned(const Value &node) {
    return bool(node.at("spec.unschedulable"));
}

void push_unique(Value &items, Arg item) {
    if (!items.contains(item)) {
        items.push(item);
    }
}

} // namespace kube32::api
