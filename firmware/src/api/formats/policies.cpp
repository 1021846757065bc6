#include "kube32/api/formats/policies.hpp"

#include "kube32/formats/quantity.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::api {

bool is_rules_pod(const Value &pod) {
    return has_finalizer(pod, names::finalizer_rules);
}

bool awaits_restart(const Value &pod) {
    return is_rules_pod(pod) && is_deleting(pod) && pod.at("metadata.finalizers").size() == 1 &&
           pod.at("metadata.deletionGracePeriodSeconds").integer() == 0;
}

bool never_moves(const Value &pod) {
    return annotation(pod, names::ann_migration) == "Never";
}

bool moves_by_itself(const Value &pod) {
    return annotation(pod, names::ann_migration) == "Auto";
}

bool wants_fastest(const Value &pod) {
    return annotation(pod, names::ann_placement) == "fastest";
}

int64_t checkpoint_interval_ms(const Value &pod) {
    return never_moves(pod)
               ? 0
               : parse_duration_ms(annotation(pod, names::ann_checkpoint_interval).str()).value_or(0);
}

int64_t speed_of(const Value &node) {
    return std::max<int64_t>(0, Quantity::of(annotation(node, names::ann_interp_mops).str()).to_millis());
}

} // namespace kube32::api
