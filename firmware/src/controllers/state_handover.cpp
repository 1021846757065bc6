#include "kube32/controllers/state_handover.hpp"

#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/homes.hpp"
#include "kube32/controllers/checkpoint/replacement.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/saved_states.hpp"
#include "kube32/formats/crc32.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::controllers {

using namespace api;
using saved_states::is_reachable;
using saved_states::workload_of;

namespace {

constexpr uint32_t handover_poll_ms = 250, handover_node_poll_ms = 2000;
// A copy that no pod has used by then is made again.
constexpr uint32_t handover_valid_ms = 5000;

bool is_live_pod(const Value &pod) {
    return has_started(pod) && !is_deleting(pod) && !is_finished(pod);
}

// Null if there is no record.
Value checksum_of_value(std::string_view record) {
    const bool has_header = !consume_until(record, '\n').empty();
    return has_header ? Value(crc32(as_bytes(record))) : Value();
}

void move_to_front(Value &nodes, const Value &node) {
    nodes.remove(node);
    nodes.insert(0, node);
}

} // namespace

StateHandover::StateHandover(Cluster &in) : Controller(in) {
    cluster.subscribe(Kind::Node, *this);
    cluster.subscribe(Kind::Pod, *this);
}

void StateHandover::changed(Kind kind, const Value &old, const Value &now) {
    if (kind == Kind::Node) {
        for (const Member &history : histories_.edit_each()) {
            const bool was_listed = saved_states::generation(old, history.key()) >= 0;
            if (was_listed && !history["copying"] && !generations(history.key())) {
                histories_.erase_member(history);
            }
        }
        return;
    }
    if (is_live_pod(old) && !is_live_pod(now) && generations(workload_of(old))) {
        Value &history = history_of(old);
        history.set("last", node_of(old));
        if (is_away(old)) {
            history.set("waived", node_of(old));
        } else if (history["waived"] == node_of(old)) {
            history.erase("waived");
        }
        // A failover restores the checkpoint's value, without the saves that followed it.
        if (now && uid_of(now) != uid_of(old) && is_lost(cluster.get(Kind::Node, node_of(old)))) {
            warnings_.set(key_of(now), node_of(old));
            add(key_of(now));
        }
    }
    const bool is_newly_bound = !node_of(now).empty() && node_of(old).empty();
    if (is_newly_bound && restore_from(now).is_null()) {
        if (const std::string node = node_with_newer_state(now, bool(old)); !node.empty()) {
            warnings_.set(key_of(now), node);
            add(key_of(now));
        }
    }
}

std::string StateHandover::node_with_newer_state(const Value &pod, bool was_scheduled) const {
    if (was_scheduled || deployment_of(cluster, pod)) {
        return cat(annotation(pod, names::ann_newer_state_on));
    }
    // A pod that a user or a Job creates with a nodeName starts before anything can be copied.
    const Value listed = generations(workload_of(pod));
    const bool is_stale = listed && (*listed.begin()).integer() > listed[node_of(pod)].integer(-1);
    return is_stale && is_single(pod) ? cat((*listed.begin()).key()) : std::string();
}

Failure StateHandover::reconcile(std::string_view key) {
    const Value node = warnings_.take(key);
    if (const Value pod = cluster.get(Kind::Pod, key)) {
        cluster.event(pod, names::event_component_controller, events::StaleState, node);
    }
    return {};
}

bool StateHandover::must_stop_first(const Value &deployment, const Value &old_pod) const {
    const std::string workload = workload_of(old_pod);
    std::string_view target = deployment.str("spec.template.spec.nodeName");
    if (target.empty()) {
        target = histories_[workload].str("next");
    }
    if (deployment.at("spec.replicas").integer(1) != 1 || !is_reachable(cluster, target)) {
        return false;
    }
    return node_of(old_pod) != target && is_reachable(cluster, node_of(old_pod)) && generations(workload);
}

uint32_t StateHandover::prepare(const Value &pod, std::string_view target, Value &annotations,
                                std::string *cause) {
    if (!restore_from(pod).is_null() || !generations(workload_of(pod)) || !is_single(pod)) {
        return 0;
    }
    Value &history = history_of(pod);
    if (history["copying"] || has_predecessor(pod)) {
        return handover_poll_ms;
    }
    history.erase("next");
    const std::string live = live_node(pod);
    const Value deployment = deployment_of(cluster, pod);
    if (deployment && live != target && is_reachable(cluster, live) && is_reachable(cluster, target)) {
        history.set("next", target);
        rollouts->add_after(key_of(deployment), handover_poll_ms);
        return handover_poll_ms;
    }
    const bool is_fresh = int64_t(cluster.loop.now_ms()) < history["until"].integer();
    // Two revisions for different nodes would otherwise discard each other's copy forever.
    if (is_fresh && history["prepared"] && history["prepared"] != target) {
        return handover_poll_ms;
    }
    const Value prepared = history.take("prepared");
    const Value missed = history["missed"];
    if (must_wait_for(missed.str(), pod, target) &&
        (prepared == target || !is_reachable(cluster, missed.str()))) {
        const std::string why = say(text::scheduling::state_elsewhere, missed);
        if (cause != nullptr) {
            *cause = why;
        } else if (!history["reported"]) {
            history.set("reported", true);
            cluster.event(deployment, names::event_component_controller, events::FailedScheduling, why);
        }
        return handover_node_poll_ms;
    }
    if (prepared == target && is_fresh) {
        history.set("waived", missed);
        history.erase("reported");
        annotations.set_or_erase(names::ann_newer_state_on, missed);
        return 0;
    }
    const Value nodes = sources(pod, target);
    const bool is_in_place = (!nodes || nodes.item(0) == target) && !missed;
    if (is_in_place && !needs_promotion(pod, target)) {
        return 0;
    }
    if (!is_ready(cluster, target)) {
        if (!history["reported"]) {
            history.set("reported", true);
            cluster.event(deployment, names::event_component_controller, events::WaitsForState, target);
        }
        return handover_node_poll_ms;
    }
    history.set("copying", true);
    cluster.tasks.spawn(hand_over(pod, std::string(target)));
    return handover_poll_ms;
}

// --- what the objects tell ---

Value &StateHandover::history_of(const Value &pod) {
    return histories_.edit(workload_of(pod));
}

// An array of the workload's other pods that have not finished.
Value StateHandover::siblings(const Value &pod) const {
    Value found;
    for (const Value &other : cluster.list(Kind::Pod, namespace_of(pod))) {
        if (uid_of(other) != uid_of(pod) && workload_of(other) == workload_of(pod) && !is_finished(other)) {
            found.push(other);
        }
    }
    return found;
}

// Whether the pod of a deleted workload of the same name may still save a value as it stops.
bool StateHandover::has_predecessor(const Value &pod) const {
    bool may_write = false;
    for (const Value &other : siblings(pod)) {
        may_write |=
            controller_of(other)["uid"] != controller_of(pod)["uid"] && is_reachable(cluster, node_of(other));
    }
    return may_write;
}

// Whether a user has moved the pod's workload away from `source`, and has not given up the state there. Any
// other pod is failing over, and starts with the newest copy within reach.
bool StateHandover::must_wait_for(std::string_view source, const Value &pod, std::string_view target) {
    bool is_waived = source == target || history_of(pod)["waived"] == source;
    for (const Value &other : siblings(pod)) {
        is_waived |= is_away(other);
    }
    const Value &reference = controller_of(pod);
    const bool is_driver = reference.is("kind", "Device");
    const Value owner = is_driver ? cluster.get(Kind::Device, namespace_of(pod), reference.str("name"))
                                  : deployment_of(cluster, pod);
    if (is_waived || !owner || (!is_driver && node_of(pod).empty()) ||
        !generations(workload_of(pod)).has(source)) {
        return false;
    }
    return !contains(cat(",", annotation(owner, names::ann_newer_state_on).str(), "="),
                     cat(",", source, "="));
}

// Replicas on several nodes have a value on each, and none of those replaces another.
bool StateHandover::is_single(const Value &pod) const {
    if (const Value deployment = deployment_of(cluster, pod)) {
        return deployment.at("spec.replicas").integer(1) == 1;
    }
    bool is_alone = true;
    for (const Value &other : siblings(pod)) {
        is_alone &= is_deleting(other);
    }
    return is_alone;
}

// Whether another pod of the workload may yet write saved state, as it stops or is restored.
bool StateHandover::is_unsettled(const Value &pod) const {
    bool may_write = false;
    for (const Value &other : siblings(pod)) {
        const bool is_changing = is_deleting(other) || !restore_from(other).is_null();
        may_write |= is_changing && is_reachable(cluster, node_of(other));
    }
    return may_write;
}

// The node on which another pod of the workload runs, preferably a Ready pod; "" if none runs.
std::string StateHandover::live_node(const Value &pod) const {
    std::string node;
    for (const Value &other : siblings(pod)) {
        if (is_live_pod(other) && (node.empty() || is_true(other, "Ready"))) {
            node = node_of(other);
        }
    }
    return node;
}

// By node, the highest first.
Value StateHandover::generations(std::string_view workload) const {
    Value found = Value::object();
    for (const Value &node : cluster.list(Kind::Node)) {
        if (const int64_t generation = saved_states::generation(node, workload); generation >= 0) {
            found.set(name_of(node), generation);
        }
    }
    found.sort([](const Member &a, const Member &b) { return a.integer() > b.integer(); });
    return found;
}

// An array of the nodes that may have a copy, the newest first.
Value StateHandover::sources(const Value &pod, std::string_view target) {
    const std::string live = live_node(pod);
    const Value last = live.empty() ? history_of(pod)["last"] : Value(live);
    const Value listed = generations(workload_of(pod));
    Value nodes = Value::array();
    size_t newer_than_target = 0;
    for (const Member &holder : listed) {
        nodes.insert(holder.key() == target ? newer_than_target : nodes.size(), holder.key());
        newer_than_target += holder.integer() > listed[target].integer() ? 1U : 0U;
    }
    if (last) {
        move_to_front(nodes, last);
    }
    return nodes;
}

// Whether the target's own copy lacks the highest generation, and can be rewritten without losing a save.
bool StateHandover::needs_promotion(const Value &pod, std::string_view target) const {
    Value listed = generations(workload_of(pod));
    const int64_t own = listed.take(target).integer(-1);
    const bool is_outranked = listed && (*listed.begin()).integer() >= own;
    return is_outranked && is_reachable(cluster, target) && live_node(pod).empty();
}

// --- copying ---

// Gives the record a higher generation than any other copy has. It keeps the uid of the object that saved it.
void StateHandover::promote(std::string_view workload, std::string &record) const {
    std::string_view value = record;
    std::string_view header = consume_until(value, '\n');
    const std::string_view number = after_last(header, ' ');
    header.remove_suffix(number.size());
    int64_t highest = parse_integer(number).value_or(0);
    for (const Value &generation : generations(workload)) {
        highest = std::max(highest, generation.integer());
    }
    record = cat(header, std::min<int64_t>(highest, UINT32_MAX - 1) + 1, "\n", value);
}

async::Task<void> StateHandover::hand_over(Value pod, std::string target) {
    const uint64_t deadline_ms = cluster.loop.now_ms() + 2 * uint64_t(limits::node_lost_ms);
    co_await cluster.loop.turn_of_others(); // not on the stack of the pass
    while (is_unsettled(pod) && cluster.loop.now_ms() < deadline_ms) {
        co_await cluster.loop.sleep(handover_poll_ms);
    }
    const std::string workload = workload_of(pod);
    const Value before = history_of(pod);
    Value nodes = sources(pod, target);
    // A copy that was out of reach is still the newest, unless the workload has saved another value since.
    if (nodes && cluster.get(Kind::Node, before.str("missed"))) {
        std::string record;
        const bool is_read = co_await saved_states::read(cluster, nodes.item(0).str(), workload, record);
        if (is_read && checksum_of_value(record) == before["substitute"]) {
            move_to_front(nodes, before["missed"]);
        }
    }
    Value history = co_await copy_newest(pod, target, nodes);
    history.update(make_json("{last:$,waived:$,reported:$,prepared:$,until:$}", before["last"],
                             before["waived"], before["reported"], target,
                             cluster.loop.now_ms() + handover_valid_ms));
    if (!must_wait_for(history.str("missed"), pod, target)) {
        history.set("last", target);
    }
    history_of(pod) = std::move(history);
}

// Returns {missed, substitute}.
async::Task<Value> StateHandover::copy_newest(const Value &pod, std::string_view target, const Value &nodes) {
    const std::string workload = workload_of(pod);
    Value outcome;
    std::string record;
    for (const Value &source : nodes) {
        bool is_copied = co_await saved_states::read(cluster, source.str(), workload, record);
        if (is_copied && record.empty()) {
            continue;
        }
        const bool is_newest = !outcome["missed"];
        const bool needs_write = source != target || (is_newest && needs_promotion(pod, target));
        if (is_copied && needs_write) {
            if (is_newest) {
                promote(workload, record);
            }
            is_copied = co_await saved_states::write(cluster, target, record);
        }
        if (is_copied || source == target) { // the pod reads the target's copy itself
            outcome.set("substitute", checksum_of_value(record));
            break;
        }
        outcome.set_default("missed", source);
    }
    co_return outcome;
}

} // namespace kube32::controllers
