#include "kube32/api/nodes/liveness.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/platform/steady_cluster.hpp"

namespace kube32::api {

NodeLiveness::NodeLiveness(Cluster &cluster) : loop_(cluster.loop), started_ms_(loop_.now_ms()) {
    cluster.subscribe(Kind::Lease, *this);
}

bool NodeLiveness::has_expired(const Value &time_ms) const {
    const uint64_t age_ms = loop_.now_ms() - uint64_t(time_ms.integer(int64_t(started_ms_)));
    return age_ms >= platform::tolerated_silence(limits::node_lost_ms);
}

bool NodeLiveness::alive(std::string_view name, bool known) const {
    return (known || seen_.has(name)) && !has_expired(seen_[name]);
}

void NodeLiveness::saw(std::string_view name) {
    for (Member &time : heard_.edit_each()) {
        if (has_expired(time)) { // the same as never having heard of it
            seen_.erase(time.key());
            heard_.erase_member(time);
        }
    }
    seen_.set(name, heard_.set(name, loop_.now_ms()));
}

bool NodeLiveness::is_lost(std::string_view name) const {
    return has_expired(heard_[name]);
}

void NodeLiveness::changed(Kind, const Value &old, const Value &now) {
    if (namespace_of(now) == names::lease_namespace) {
        saw(name_of(now));
    } else if (namespace_of(old) == names::lease_namespace) {
        seen_.erase(name_of(old));
    }
}

} // namespace kube32::api
