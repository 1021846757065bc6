// A migration: "The controller's rule" and the writes W1 to W4 of docs/internals/moves.md.
//
// Each write wakes the operation, so a pass ends after one step.
#include "kube32/api/formats/blockers.hpp"
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/homes.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/nodes/kubelets.hpp"
#include "kube32/controllers/checkpoint/operation.hpp"
#include "kube32/controllers/checkpoint/replacement.hpp"
#include "kube32/controllers/checkpoint/snapshot.hpp"
#include "kube32/controllers/checkpoint/whereabouts.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/controllers/placer.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

#include <algorithm>

namespace kube32::controllers {

using namespace api;

namespace {

constexpr uint64_t move_attempts = 3;
constexpr uint32_t attempt_pause_ms = 1000;

// How often the source is asked for the state of an evicted pod. A call may take long, but it ends.
uint64_t eviction_attempts(uint32_t code) {
    if (code == step::busy || code == step::calling) {
        return std::max(move_attempts, 1 + limits::pod_call_timeout_ms / limits::pod_freeze_timeout_ms);
    }
    return code == step::no_answer ? move_attempts : 0;
}

bool exceeds(const Value &saved, const Value &planned) {
    for (const Member &size : saved) {
        if (size.integer() > planned[size.key()].integer()) {
            return true;
        }
    }
    return false;
}

Value or_null(std::string_view text) {
    return text.empty() ? Value() : Value(text);
}

} // namespace

Failure Operation::move() {
    const Whereabouts where = whereabouts(pod_, checkpoint_);
    if (where == Whereabouts::not_replaced) {
        return send();
    }
    if (where == Whereabouts::gone) {
        const Value &message = checkpoint_.at("status.message");
        const bool was_deleted = !pod_ || node_of(pod_) == source();
        return fail(Failure(step::failed, message ? cat(message)
                                                  : say(was_deleted ? text::failures::pod_deleted
                                                                    : text::failures::pod_replaced,
                                                        pod_name_of(checkpoint_))));
    }
    // The copy at the source counts, unless the pod left for lack of a node and may return there.
    book(has_target() ? source() : "");
    if (checkpoint_.is("status.phase", "Saving")) {
        return announce_departure();
    }
    return where == Whereabouts::started ? arrive() : see_through();
}

Failure Operation::send() {
    if (is_cancelled(checkpoint_)) {
        return fail(Failure(step::failed, text::failures::cancelled));
    }
    if (!is_first()) {
        return is_unschedulable(pod_)
                   ? fail(Failure(step::failed, say(text::failures::pod_unbound, name_of(pod_))))
                   : Failure();
    }
    if (transfer_ == Transfer::running || controller_.waits_until(uid, retry_ms_)) {
        return {};
    }
    Failure failure = transfer_ == Transfer::none ? freeze() : hand_over();
    if (!failure || failure.code() == NodeQueries::pending) {
        return failure;
    }
    end_transfer();
    if (is_temporary(failure)) {
        return failure;
    }
    if (waits_for_call(failure)) {
        return controller_.poll(uid, 0);
    }
    // If an eviction's migration fails, the pod is deleted. A moment of trouble is no reason for that.
    if (is_eviction(checkpoint_) && silences_ + 1u < eviction_attempts(failure.code())) {
        silences_++;
        retry_ms_ = controller_.now_ms() + attempt_pause_ms;
        return controller_.poll(uid, attempt_pause_ms);
    }
    // The target was cordoned or the container has restarted, so the migration is planned again.
    if (is_outdated(failure) &&
        (is_cordoned(cluster_.get(Kind::Node, target())) || ++denials_ < move_attempts)) {
        return controller_.poll(uid, 0);
    }
    return fail(failure);
}

Failure Operation::freeze() {
    const std::string_view node = node_of(pod_);
    if (!take_turn(node)) {
        return {};
    }
    book({});
    plan_.pod = pod_;
    K32_TRY(prepare(cluster_, *queries_, checkpoint_, plan_));
    book(plan_.target.empty() ? "" : node, plan_.target);
    if (!plan_.target.empty() && plan_.target != preloaded_) {
        preloaded_ = plan_.target;
        transfer_ = Transfer::running;
        const std::string program = net::escaped(stored_program(pod_));
        std::string path =
            cat("/preload?image=", net::escaped(first_container(pod_).str("image")),
                "&digest=", net::escaped(pinned_digest(pod_)), program.empty() ? "" : "&program=", program);
        if (const int64_t limit = memory_limit(first_container(pod_)); limit >= 0) {
            path += cat("&memoryLimit=", limit);
        }
        task_ = preload(std::move(path));
        task_.start();
        return {};
    }
    was_cordoned_ = is_cordoned(cluster_.get(Kind::Node, node));
    // W1: the source may hold the pod frozen.
    K32_TRY(write(make_json("{phase:'Saving',footprint:?,nodeName:$,targetNode:$,message:null,blockers:null}",
                            plan_.footprint, node, or_null(plan_.target))));
    frozen_ms_ = controller_.now_ms();
    begin_transfer(plan_.target.empty() ? 0 : uint32_t(limits::snapshot_room_ms));
    return {};
}

// The target translates the module while the pod still serves. If that fails, the restore reports the cause.
// The migration is planned again afterwards.
async::Task<void> Operation::preload(std::string path) {
    co_await cluster_.loop.turn_of_others(); // not within the pass
    co_await cluster_.kubelets->ask(preloaded_, "POST", path, uint32_t(limits::module_preload_ms));
    transfer_ = Transfer::none;
    wake();
}

Failure Operation::hand_over() {
    // Without space in the pool, the target streams the snapshot from the source.
    K32_TRY(std::move(transfer_failure_).unless(step::no_space));
    if (!plan_.target.empty() && exceeds(checkpoint_.at("status.footprint"), plan_.footprint)) {
        Plan larger{plan_.pod, checkpoint_.at("status.footprint"), {}};
        cluster_.placer->note_snapshot(larger.pod, larger.footprint);
        K32_TRY(pick_target(cluster_, *queries_, checkpoint_, larger));
        plan_ = std::move(larger);
        book(plan_.target.empty() ? "" : source(), plan_.target);
        if (plan_.target != target()) {
            return write(make_json("{targetNode:$}", or_null(plan_.target)));
        }
    }
    // W2, which is refused if the pod is in another run than before the snapshot.
    K32_TRY(replace(cluster_, plan_.pod, plan_.target, name_of(checkpoint_), Require::schedulable_target));
    end_transfer();
    return {};
}

// Ends a migration whose pod stays where it is, or is gone.
Failure Operation::fail(const Failure &failure) {
    Value status = failed_status(failure);
    if (failure.code() == step::no_target) {
        status.set("reason", "NoRoom");
    }
    K32_TRY(end(status));
    if (failure.code() != step::other_pod) {
        cluster_.event(pod_ ? pod_ : checkpoint_, names::event_component_controller, events::MoveFailed,
                       name_of(checkpoint_), status["message"]);
    }
    return {};
}

Failure Operation::announce_departure() {
    const bool is_saved = has_data(checkpoint_), waits = target().empty();
    const std::string message =
        is_saved ? say(text::failures::waits_for_node) : say(text::failures::waits_with_source, source());
    K32_TRY(write(
        make_json("{phase:'Moving',takenAt:?,message:?}", now_rfc3339(), waits ? message.c_str() : "")));
    const std::string_view by = names::event_component_controller, name = name_of(checkpoint_);
    if (!waits && is_saved) {
        cluster_.event(pod_, by, events::Moving, source(), target(), name);
    } else if (!waits) {
        cluster_.event(pod_, by, events::MovesFromSource, source(), target());
    } else if (is_saved) {
        cluster_.event(pod_, by, events::WaitsForNode, source(), name);
    } else {
        cluster_.event(pod_, by, events::WaitsWithSource, source());
    }
    return {};
}

// The pod has started, so every other copy of its state is obsolete.
Failure Operation::arrive() {
    const std::string_view node = node_of(pod_);
    if (has_target() && node != target()) { // the rollback has recorded its cause
        return end(make_json("{phase:'Failed',message:?}",
                             checkpoint_.at("status.message") ? "" : text::failures::resumed_rollback.text));
    }
    if (is_away(pod_) && trigger_of(checkpoint_).empty()) { // a user has chosen its node
        K32_TRY(
            cluster_.patch(pod_, make_json("{metadata:{annotations:{$:$}}}", names::ann_away, away_moved)));
    }
    const int64_t age_ms = std::max<int64_t>(0, millis_since(checkpoint_.str("status.takenAt")).value_or(0));
    const auto &event = has_target() ? events::Moved : events::Restored;
    const std::string message =
        has_target()
            ? say(event.message, source(), node, frozen_ms_ != 0 ? controller_.now_ms() - frozen_ms_ : age_ms)
            : say(event.message, node, name_of(checkpoint_), human_duration(age_ms / 1000));
    K32_TRY(end(make_json("{phase:'Completed',targetNode:$,newPodName:$,message:$,blockers:null}", node,
                          name_of(pod_), message)));
    cluster_.record(pod_, names::event_component_controller, event.type, event.reason, message);
    return {};
}

// W4: copies may be discarded. Admission refuses it while the pod is in transit.
Failure Operation::end(const Value &status) {
    end_transfer();
    K32_TRY(write(status));
    book({});
    if (pod_ && !source().empty()) {
        notify_source(cluster_, pod_, source());
    }
    return {};
}

} // namespace kube32::controllers
