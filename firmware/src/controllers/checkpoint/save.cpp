// A save: the pod's state becomes the Checkpoint's data, and the pod keeps running.
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/controllers/checkpoint/operation.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/generated/events.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

Failure Operation::save() {
    // Behind the migration of a pod that no node takes, it fails instead of waiting.
    if (!is_first() && !is_unschedulable(pod_)) {
        return {};
    }
    Failure failure = try_save();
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
    // A periodic one waits for a long call, such as a streamed response, unless that would delay another.
    if (failure.code() == step::busy && is_periodic(checkpoint_) && is_last() &&
        silences_++ < limits::pod_call_timeout_ms / limits::pod_freeze_timeout_ms) {
        return controller_.poll(uid, 0);
    }
    K32_TRY(write(failed_status(failure)));
    cluster_.event(pod_ ? pod_ : checkpoint_, names::event_component_controller, events::CheckpointFailed,
                   name_of(checkpoint_), checkpoint_.at("status.message"));
    return {};
}

bool Operation::is_last() const {
    const Operation *last = nullptr;
    for (const auto &other : controller_.operations_) {
        last = other->pod_key == pod_key ? other.get() : last;
    }
    return last == this;
}

Failure Operation::try_save() {
    if (transfer_ == Transfer::none && take_turn(node_of(pod_))) {
        plan_.pod = pod_;
        K32_TRY(prepare(cluster_, *queries_, checkpoint_, plan_));
        K32_TRY(write(make_json("{phase:'Saving',nodeName:$,footprint:?,program:?}", node_of(pod_),
                                plan_.footprint, stored_program(pod_))));
        taken_at_ = now_rfc3339(); // before the freeze: the snapshot is at least this new
        begin_transfer(0);
    }
    if (transfer_ != Transfer::ended) {
        return {};
    }
    K32_TRY(std::move(transfer_failure_));
    const bool expires = now_s() != 0 && !is_kept(checkpoint_) && !is_periodic(checkpoint_);
    K32_TRY(write(make_json("{phase:'Saved',takenAt:?,order:$,expiresAt:?,message:null,blockers:null}",
                            taken_at_, version_of(checkpoint_),
                            expires ? rfc3339(now_s() + int64_t(limits::checkpoint_retention_ms / 1000))
                                    : std::string())));
    cluster_.event(plan_.pod, names::event_component_controller, events::Checkpointed, name_of(checkpoint_),
                   checkpoint_.at("status.sizeBytes"));
    return {};
}

} // namespace kube32::controllers
