#include "kube32/api/subresources/eviction.hpp"

#include "kube32/api/admission/metadata.hpp"
#include "kube32/api/formats/blockers.hpp"
#include "kube32/api/formats/budgets.hpp"
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/homes.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/policies.hpp"
#include "kube32/api/nodes/drains.hpp"
#include "kube32/api/nodes/inputs.hpp"
#include "kube32/api/schema/bodies.hpp"
#include "kube32/api/subresources/binding.hpp"
#include "kube32/api/verbs/writes.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_migration.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::api {

namespace {

constexpr uint64_t refusal_remembered_ms = 60'000;

std::string refusal_key(const Call &call) {
    return cat(call.ns, "/", call.name, " ", call.user.name);
}

Failure about_pod(const Call &call, uint32_t code, Arg message) {
    return Failure(code, message).with_details(object_details(*call.resource, call.name));
}

// Whether the pod's worker is stopping. Only then does it evict its own pods, and its mark is lost if the
// Node is deleted meanwhile.
bool is_leaving(const Call &call, const Value &node) {
    return !call.user.node().empty() || is_marked(node, names::ann_left);
}

// Whether the pod has yet to start, and would be missed if it were deleted.
bool can_start_elsewhere(const Call &call, const Value &pod, const Value &node, const Value &awaited) {
    if (is_open(awaited) && !is_stored(awaited)) {
        return false;
    }
    if (has_data(awaited)) {
        return !is_daemon_pod(pod);
    }
    return !has_started(pod) && !is_deleting(pod) && !is_finished(pod) && !controller_of(pod) &&
           is_leaving(call, node);
}

// 409 if no other node would start the pod, and its worker was stopped: it returns with the worker.
Failure check_evicted_owner(const Call &call, const Value &pod, const Value &node, std::string_view why,
                            bool is_tied = false) {
    return (!is_tied && controller_of(pod) && !is_rules_pod(pod)) || !is_leaving(call, node)
               ? Failure()
               : about_pod(call, 409, say(text::answers::stays_with_node, call.name, why, node_of(pod)));
}

// 409 if a stopping worker evicts a program whose home it is: the worker saves that pod.
Failure check_home(const Call &call, const Value &pod) {
    const std::string_view home = home_of(call.cluster, pod);
    const bool is_own_eviction = !home.empty() && home == node_of(pod) && home == call.user.node();
    return is_own_eviction && !has_open_move(call.cluster, pod)
               ? about_pod(call, 409, say(text::answers::stays_at_home, call.name))
               : Failure();
}

bool was_evicted(const Cluster &cluster, const Value &pod) {
    for (const Value &checkpoint : checkpoints_of(cluster, key_of(pod))) {
        if (is_open(checkpoint) && checkpoint.is("spec.podUID", uid_of(pod))) {
            return true;
        }
    }
    return false;
}

// The message of the first budget that forbids a disruption of the pod; "" if none does.
std::string budget_refusal(const Cluster &cluster, const Value &pod) {
    Value leaving;
    for (const Value &checkpoint : cluster.list(Kind::Checkpoint, namespace_of(pod))) {
        if (is_open(checkpoint) && may_wait(checkpoint)) {
            leaving.push(checkpoint.at("spec.podUID"));
        }
    }
    for (const Value &budget : cluster.list(Kind::PodDisruptionBudget, namespace_of(pod))) {
        if (!budgets::covers(budget, pod)) {
            continue;
        }
        const budgets::Count count = budgets::count(cluster, budget, leaving);
        const bool spares_unhealthy = budget.is("spec.unhealthyPodEvictionPolicy", "AlwaysAllow") ||
                                      (count.healthy >= count.desired && count.desired > 0);
        if (count.allowed == 0 && (budgets::is_healthy(pod) || !spares_unhealthy)) {
            return say(text::answers::budget_refuses, name_of(budget), count.desired, count.healthy);
        }
    }
    return {};
}

// The condition tells Job controllers and users an eviction from a failure of the pod.
Failure delete_evicted(Call &call, const Value &current, DeleteOptions options) {
    Value pod = current;
    if (!call.dry_run) {
        set_condition(pod.edit_at("status.conditions"), "DisruptionTarget", "True",
                      text::nodes::eviction_reason, text::nodes::eviction_message);
        K32_TRY(writes::put(call, current, pod));
        options.resource_version = {};
    }
    return writes::remove(call, pod, options);
}

// `first_node` is where the pod was when the request arrived.
Failure try_eviction(Call &call, NodeQueries &queries, std::string &first_node) {
    Value body, pod;
    DeleteOptions options;
    call.warnings = Value();
    K32_TRY(decode_body(call, "Eviction", "policy/v1", body));
    K32_TRY(metadata::place(*call.resource, body.edit("metadata"), call.ns, call.name));
    K32_TRY(writes::delete_options_of(call, body.set_default("deleteOptions", Value::object()), options));
    K32_TRY(call.existing(pod));
    K32_TRY(check_home(call, pod));
    if (first_node.empty()) {
        first_node = node_of(pod);
    } else if (options.uid.empty() && first_node != node_of(pod)) { // it has just left
        if (!call.dry_run) {
            mark_drained(call.cluster, first_node);
        }
        return {};
    }
    return call.cluster.evictor->evict(call, queries, options, !never_moves(body));
}

} // namespace

async::Task<Answer> serve_eviction(Call &call) {
    K32_CO_TRY(co_await call.read_body(size_t(limits::api_body_bytes)));
    NodeQueries queries(call.cluster);
    std::string first_node;
    while (true) {
        co_await call.cluster.ready();
        Failure failure = try_eviction(call, queries, first_node);
        if (failure.code() != NodeQueries::pending) {
            co_return failure ? Answer(std::move(failure)) : Answer(201, success());
        }
        co_await queries.fetch();
    }
}

Failure Evictor::evict(Call &call, NodeQueries &queries, const DeleteOptions &options, bool moves) {
    Cluster &cluster = call.cluster;
    Value pod;
    K32_TRY(call.existing(pod));
    K32_TRY(metadata::check_preconditions(*call.resource, pod, options.uid, options.resource_version));
    const Value node = cluster.get(Kind::Node, node_of(pod));
    const Value awaited = awaited_checkpoint(cluster, pod);
    const bool in_transit = is_open(awaited) && awaited.is("spec.podName", call.name);
    if (in_transit && !call.dry_run) {
        mark_drained(cluster, awaited.str("status.nodeName"));
    }
    if (!is_cordoned(node) && options.uid.empty()) {
        K32_TRY(check_meant(call, pod));
    }
    if (was_evicted(cluster, pod) || (in_transit && !is_cordoned(node))) {
        return {};
    }
    if (moves && can_start_elsewhere(call, pod, node, awaited)) {
        Value unbound = replacement_of(pod, {});
        return call.dry_run || node_of(pod).empty() ? Failure() : writes::put(call, pod, unbound);
    }
    if (!in_transit && (is_deleting(pod) || is_finished(pod) || !has_started(pod))) {
        return writes::remove(call, pod, options);
    }
    const std::string why = !moves               ? say(text::blockers::migration_never)
                            : is_daemon_pod(pod) ? say(text::answers::daemon_pod)
                                                 : join(blockers_of(pod, &cluster), ", ");
    if (why.empty()) {
        return migrate(call, queries, pod, node);
    }
    K32_TRY(check_evicted_owner(call, pod, node, why, can_only_return(cluster, pod)));
    K32_TRY(check_disruption(call, pod, why, moves));
    if (moves && !never_moves(pod)) {
        call.warnings.push(say(text::answers::evicted_without_state, call.name, why));
    }
    return delete_evicted(call, pod, options);
}

Failure Evictor::migrate(Call &call, NodeQueries &queries, const Value &pod, const Value &node) {
    Value missing;
    K32_TRY(missing_inputs(call.cluster, queries, pod, missing));
    if (missing) { // no other node could start the pod; kubectl prints the reason and retries
        const std::string why = join(missing, ", ");
        K32_TRY(check_evicted_owner(call, pod, node, why));
        note_refusal(call, pod);
        return Failure(429, say(text::migration::eviction_waits, call.name, why));
    }
    std::string obstacle = say(text::answers::no_other_node);
    for (const Value &other : call.cluster.list(Kind::Node)) {
        if (name_of(other) != node_of(pod) && is_true(other, "Ready") && !is_cordoned(other)) {
            K32_TRY(find_obstacle_(call.cluster, queries, pod, obstacle));
            break;
        }
    }
    Value server_annotations;
    if (!obstacle.empty()) {
        K32_TRY(check_evicted_owner(call, pod, node, obstacle));
        K32_TRY(check_disruption(call, pod, obstacle, true));
        server_annotations.set(names::ann_may_wait, "true");
        if (is_true(node, "Ready")) { // else there may be no state left to save
            call.warnings.push(say(text::answers::evicted_to_wait, call.name, obstacle));
        }
    }
    if (call.dry_run) {
        return {};
    }
    Value checkpoint = new_checkpoint(pod, "eviction", make_json("{podUID:$,action:'Move'}", uid_of(pod)));
    // With these marks, the eviction is withdrawn when the node is back or uncordoned.
    checkpoint.set_at("metadata.annotations",
                      make_json("{$:?,$:?}", names::ann_left, is_leaving(call, node) ? "true" : "",
                                names::ann_drained, is_cordoned(node) ? "true" : ""));
    // Not authorized again: whoever may evict a pod need not be allowed to save it.
    Call creation(call.cluster, Kind::Checkpoint, "create", call.ns, {});
    creation.user = call.user;
    return writes::create(creation, checkpoint, server_annotations);
}

Failure Evictor::check_disruption(Call &call, const Value &pod, std::string_view why, bool moves) {
    const std::string refusal = budget_refusal(call.cluster, pod);
    if (refusal.empty()) {
        return {};
    }
    note_refusal(call, pod);
    // No Retry-After, with which clients wait in silence: kubectl prints the reason and retries.
    return Failure(429, moves ? cat(refusal, say(text::answers::cannot_move, why)) : refusal)
        .with_details(make_json("{causes:[{reason:'DisruptionBudget',message:$}]}", refusal));
}

void Evictor::note_refusal(const Call &call, const Value &pod) {
    refused_.erase(refusal_key(call));
    if (refused_.size() >= call.cluster.capacity.pods) {
        refused_.erase_member(*refused_.begin());
    }
    refused_.set(refusal_key(call), make_json("{uid:$,node:$,until:$}", uid_of(pod), node_of(pod),
                                              call.cluster.loop.now_ms() + refusal_remembered_ms));
}

// After a 429 kubectl retries by name for minutes, and would follow a pod that has moved to its next node.
Failure Evictor::check_meant(Call &call, const Value &pod) {
    const Value meant = refused_.take(refusal_key(call));
    if (int64_t(call.cluster.loop.now_ms()) < meant["until"].integer() && !meant.is("uid", uid_of(pod)) &&
        !meant.is("node", node_of(pod))) {
        return about_pod(call, 404, say(text::answers::pod_has_left, call.name, node_of(pod)));
    }
    return {};
}

} // namespace kube32::api
