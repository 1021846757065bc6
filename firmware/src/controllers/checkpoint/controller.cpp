#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/controllers/checkpoint/operation.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/node_match.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

bool has_work(const Value &checkpoint) {
    const bool is_held = has_finalizer(checkpoint, names::finalizer_checkpoint);
    return is_deleting(checkpoint) ? is_held : !is_import(checkpoint) && (is_held || !is_final(checkpoint));
}

} // namespace

CheckpointController::CheckpointController(Cluster &in) : PlacementController(in) {
    // The queue of each pod forms as it was before a restart: first what is half done.
    Value unfinished;
    for (const Value &checkpoint : cluster.list(Kind::Checkpoint)) {
        if (has_work(checkpoint)) {
            const int rank = phase_of(checkpoint) == "Pending" ? 2 : phase_of(checkpoint) == "Saving";
            unfinished.set(cat(rank, checkpoint.at("metadata.creationTimestamp"), key_of(checkpoint)),
                           checkpoint);
        }
    }
    unfinished.sort();
    for (const Value &checkpoint : unfinished) {
        changed(Kind::Checkpoint, Value::none(), Value(checkpoint));
    }
    for (const Kind kind : {Kind::Checkpoint, Kind::Pod, Kind::Node}) {
        cluster.subscribe(kind, *this);
    }
}

CheckpointController::~CheckpointController() = default;

void CheckpointController::changed(Kind kind, const Value &old, const Value &now) {
    const Value &object = now ? now : old;
    if (kind != Kind::Checkpoint) {
        for (const auto &operation : operations_) {
            if (kind == Kind::Pod ? operation->pod_key == key_of(object) : offer_changed(old, now)) {
                operation->wake();
            }
        }
        return;
    }
    for (const auto &operation : operations_) {
        if (operation->uid == uid_of(object)) {
            operation->wake();
            return;
        }
    }
    if (now && has_work(now)) {
        operations_.emplace_back(new Operation(*this, now))->wake();
    }
}

Failure CheckpointController::sync(std::string_view uid, NodeQueries &queries) {
    for (size_t index = 0; index < operations_.size(); index++) {
        Operation &operation = *operations_[index];
        if (operation.uid != uid) {
            continue;
        }
        bool is_done = false;
        K32_TRY(operation.advance(queries, is_done));
        if (is_done) {
            for (const auto &other : operations_) {
                if (other->pod_key == operation.pod_key) {
                    other->wake();
                }
            }
            operations_.erase(operations_.begin() + ptrdiff_t(index));
        }
        break;
    }
    return {};
}

void install_checkpoints(Cluster &cluster) {
    cluster.add<CheckpointController>(cluster);
}

} // namespace kube32::controllers
