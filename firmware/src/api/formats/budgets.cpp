#include "kube32/api/formats/budgets.hpp"

#include "kube32/api/formats/shares.hpp"

#include <algorithm>

namespace kube32::api::budgets {

namespace {

// How many pods an owner wants; negative if it is gone or does not say.
int64_t scale_of(const Cluster &cluster, std::string_view ns, const Value &reference) {
    const Resource *resource = find_kind(reference.str("kind"));
    const Value owner = resource == nullptr ? Value() : cluster.get(resource->id, ns, reference.str("name"));
    return owner.at("spec.replicas")
        .integer(owner.at("status.desiredNumberScheduled").integer(owner.at("spec.parallelism").integer(-1)));
}

} // namespace

bool covers(const Value &budget, const Value &pod) {
    return selects(budget.at("spec.selector"), labels_of(pod));
}

bool is_healthy(const Value &pod) {
    return is_true(pod, "Ready") && !is_deleting(pod) && !is_finished(pod);
}

Count count(const Cluster &cluster, const Value &budget, const Value &leaving) {
    const Value &least = budget.at("spec.minAvailable");
    Count found;
    Value owners;
    for (const Value &pod : cluster.list(Kind::Pod, namespace_of(budget))) {
        if (!covers(budget, pod) || is_finished(pod)) {
            continue;
        }
        found.healthy += is_healthy(pod) && !leaving.contains(uid_of(pod));
        const Value &owner = controller_of(pod);
        const int64_t scale = least.is_number() ? -1 : scale_of(cluster, namespace_of(pod), owner);
        if (scale < 0) {
            found.expected++;
        } else if (!owners.contains(owner["uid"])) {
            owners.push(owner["uid"]);
            found.expected += scale;
        }
    }
    found.desired =
        least.is_null()
            ? std::max<int64_t>(
                  found.expected - resolve_share(budget.at("spec.maxUnavailable"), found.expected, true), 0)
            : resolve_share(least, found.expected, true);
    found.allowed = found.expected == 0 ? 0 : std::max<int64_t>(found.healthy - found.desired, 0);
    return found;
}

} // namespace kube32::api::budgets
