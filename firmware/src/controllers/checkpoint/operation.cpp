#include "kube32/controllers/checkpoint/operation.hpp"

#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/subresources/checkpoint_data.hpp"
#include "kube32/controllers/checkpoint/snapshot.hpp"
#include "kube32/controllers/placer.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

constexpr uint64_t call_attempts = limits::pod_call_wait_ms / limits::pod_freeze_timeout_ms;

} // namespace

Operation::Operation(CheckpointController &controller, const Value &checkpoint)
    : uid(uid_of(checkpoint)), key(key_of(checkpoint)), pod_key(pod_key_of(checkpoint)),
      controller_(controller), cluster_(controller.cluster),
      is_in_line_(is_move(checkpoint) || !is_deleting(checkpoint)) {}

Operation::~Operation() = default;

Failure Operation::advance(NodeQueries &queries, bool &is_done) {
    queries_ = &queries;
    checkpoint_ = cluster_.get(Kind::Checkpoint, key);
    pod_ = cluster_.get(Kind::Pod, pod_key);
    is_done = uid_of(checkpoint_) != uid;
    Failure failure = is_done ? Failure() : carry_out(is_done);
    if (is_done) {
        end_transfer();
        book({});
    }
    checkpoint_ = pod_ = Value();
    return failure;
}

Failure Operation::carry_out(bool &is_done) {
    const bool is_held = has_finalizer(checkpoint_, names::finalizer_checkpoint);
    if (is_open(checkpoint_)) {
        return move();
    }
    if (!is_move(checkpoint_) && is_held && is_deleting(checkpoint_)) {
        // A saved state stays until no pod has yet to be restored from it.
        for (const Value &pod : cluster_.list(Kind::Pod, namespace_of(checkpoint_))) {
            if (awaits(pod, checkpoint_)) {
                end_transfer();
                return controller_.poll(uid, 2000);
            }
        }
    } else if (!is_final(checkpoint_)) {
        return checkpoint_.is("spec.action", "Check") ? check_move(cluster_, *queries_, checkpoint_) : save();
    }
    is_done = true;
    if (!is_held) {
        return {};
    }
    Value finalizers = checkpoint_.at("metadata.finalizers");
    finalizers.remove(names::finalizer_checkpoint);
    return cluster_.patch(checkpoint_,
                          make_json("{metadata:{finalizers:$}}", finalizers ? finalizers : Value::none()));
}

Failure Operation::write(const Value &status) {
    return cluster_.patch_status(checkpoint_, status, &checkpoint_);
}

bool Operation::is_first() const {
    for (const auto &other : controller_.operations_) {
        if (other->is_in_line_ && other->pod_key == pod_key) {
            return other.get() == this;
        }
    }
    return true;
}

// Without the turn, the operation is woken when it is given up. A node that hangs delays only its own pods.
bool Operation::take_turn(std::string_view node) {
    if (turn_ != node) {
        end_transfer();
    }
    turn_ = node;
    for (const auto &other : controller_.operations_) {
        if (other->has_turn_ && other->turn_ == node) {
            return has_turn_;
        }
    }
    return has_turn_ = true;
}

// Counts the failure if an outbound call has caused it. Returns whether the node is to be asked again.
bool Operation::waits_for_call(const Failure &failure) {
    if (failure.code() != step::calling || call_waits_ + 1u == call_attempts) {
        return false;
    }
    call_waits_++;
    return true;
}

// A drain and a periodic checkpoint must not fail for an outbound call, so their last attempt is forced.
void Operation::begin_transfer(uint32_t wait_ms) {
    transfer_ = Transfer::running;
    std::string path = snapshot_target(checkpoint_, pod_);
    if (call_waits_ + 1u == call_attempts && (is_eviction(checkpoint_) || is_periodic(checkpoint_))) {
        path += "&force=true";
    }
    task_ = run_transfer(store_snapshot(cluster_, checkpoint_, std::move(path), wait_ms));
    task_.start();
}

async::Task<void> Operation::run_transfer(async::Task<Failure> transfer) {
    co_await cluster_.loop.turn_of_others(); // not within the pass
    transfer_failure_ = co_await transfer;
    transfer_ = Transfer::ended;
    wake();
}

// Cancels a transfer that is still running, and gives up the node's turn.
void Operation::end_transfer() {
    transfer_ = Transfer::none;
    task_ = {};
    transfer_failure_ = {};
    plan_ = {};
    if (std::exchange(has_turn_, false)) {
        for (const auto &other : controller_.operations_) {
            if (other.get() != this && other->turn_ == turn_) {
                other->wake();
            }
        }
    }
    turn_.clear();
}

// Replaces this operation's bookings.
void Operation::book(std::string_view source, std::string_view target) {
    if (std::exchange(has_booked_, !source.empty()) || has_booked_) {
        cluster_.placer->bookings.set_or_erase(pod_key, make_json("[?,?]", source, target));
    }
}

} // namespace kube32::controllers
