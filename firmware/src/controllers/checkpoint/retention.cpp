// Deletes finished Checkpoints after checkpoint_retention_ms, and the oldest beyond finished_moves.
//
// Time counts on the monotonic clock from when they were seen finished; status.expiresAt only informs users.
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/controllers/checkpoint/whereabouts.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/placement_controller.hpp"
#include "kube32/formats/times.hpp"
#include "kube32/generated/limits.hpp"

#include <cstdlib>

namespace kube32::controllers {

using namespace api;

namespace {

bool expires(const Value &checkpoint) {
    if (is_kept(checkpoint)) {
        return false;
    }
    // An import without data was abandoned.
    return checkpoint.is("status.phase", "Saved") ? is_backup(checkpoint)
                                                  : is_over(checkpoint) || is_import(checkpoint);
}

class Retention final : public PlacementController {
  public:
    explicit Retention(Cluster &in) : PlacementController(in) { watch(Kind::Checkpoint); }

  private:
    static constexpr uint32_t held_recheck_ms = 60'000;
    static constexpr int64_t expiry_tolerance_s = 90;

    void changed(Kind, const Value &old, const Value &now) override {
        const std::string key = key_of(now ? now : old);
        Value &finished = (now ? now : old).is("spec.action", "Check") ? dry_runs_ : finished_;
        if (!expires(now)) {
            due_.erase(key);
            finished.remove(key);
            drop(key);
        } else if (!due_.has(key)) {
            due_.set(key, now_ms() + int64_t(limits::checkpoint_retention_ms));
            add(key);
            if (is_over(now)) {
                finished.push(key);
            }
            if (finished.size() > limits::finished_moves) {
                due_.set(finished.item(0), 0);
                add(finished.item(0));
                finished.erase_item(0);
            }
        }
        if (is_backup(now)) {
            add(key);
        }
    }

    Failure sync(std::string_view key, NodeQueries &) override {
        const Value checkpoint = cluster.get(Kind::Checkpoint, key);
        if (!checkpoint || is_deleting(checkpoint)) {
            return {};
        }
        if (!due_.has(key) || waits_until(key, due_[key].integer())) {
            return is_backup(checkpoint) && now_s() != 0 ? correct_expiry(checkpoint, due_[key]) : Failure();
        }
        if (is_referenced(cluster, checkpoint) ||
            is_still_to_evict(cluster.get(Kind::Pod, pod_key_of(checkpoint)), checkpoint)) {
            return poll(key, held_recheck_ms);
        }
        return cluster.remove(checkpoint);
    }

    // A restart resets the timer, and a user may have set or removed kube32.io/keep.
    Failure correct_expiry(const Value &checkpoint, const Value &due_ms) {
        const int64_t due_s = due_ms ? now_s() + (due_ms.integer() - now_ms()) / 1000 : 0;
        if (std::llabs(unix_seconds(checkpoint.str("status.expiresAt")).value_or(0) - due_s) <
            expiry_tolerance_s) {
            return {};
        }
        return cluster.patch_status(checkpoint,
                                    make_json("{expiresAt:$}", due_s != 0 ? Value(rfc3339(due_s)) : Value()));
    }

    Value due_;      // by key
    Value finished_; // the keys of Completed and Failed ones, the oldest first
    Value dry_runs_; // the same of Checks, which must not displace the others
};

} // namespace

void install_retention(Cluster &cluster) {
    cluster.add<Retention>(cluster);
}

} // namespace kube32::controllers
