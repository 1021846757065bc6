// kube32.io/checkpoint-interval: a Save of the pod at that interval, the first as soon as it runs.
//
// A pod that is frozen because its worker shuts down is saved at once.
#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/policies.hpp"
#include "kube32/controllers/migration.hpp"
#include "kube32/controllers/placement_controller.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

class PeriodicSaves final : public PlacementController {
  public:
    explicit PeriodicSaves(Cluster &in) : PlacementController(in) { watch(Kind::Pod); }

  private:
    static constexpr uint32_t busy_retry_ms = 1000;

    void changed(Kind, const Value &old, const Value &pod) override {
        const std::string key = key_of(pod ? pod : old);
        const int64_t interval_ms = checkpoint_interval_ms(pod);
        if (interval_ms == 0 || !pod.is("status.phase", "Running") || is_deleting(pod) || !has_started(pod)) {
            if (runs_.erase(key)) {
                drop(key);
            }
            return;
        }
        const bool is_parked = condition(pod, "Ready").is("reason", text::reasons::frozen) &&
                               is_marked(cluster.get(Kind::Node, node_of(pod)), names::ann_left);
        Value &run = runs_.edit(key);
        if (container_id(old) != container_id(pod)) {
            run = Value();
        }
        if (!run || checkpoint_interval_ms(old) != interval_ms || (is_parked && !run["parked"])) {
            run.set("due", 0);
            add(key);
        }
        run.set("parked", is_parked);
    }

    Failure sync(std::string_view key, NodeQueries &) override {
        if (!runs_.has(key) || waits_until(key, runs_[key]["due"].integer())) {
            return {};
        }
        const Value pod = cluster.get(Kind::Pod, key);
        if (const Value unfinished = unfinished_checkpoints(cluster, pod)) {
            // That of an earlier run is abandoned: its node may hang, and this run has not been saved yet.
            for (const Value &checkpoint : unfinished) {
                if (is_periodic(checkpoint) && !runs_[key]["asked"]) {
                    K32_TRY(cluster.remove(checkpoint));
                }
            }
            return poll(key, busy_retry_ms);
        }
        K32_TRY(
            cluster.create(Kind::Checkpoint, new_checkpoint(pod, "periodic", make_json("{action:'Save'}"))));
        Value &run = runs_.edit(key);
        run.set("asked", true);
        waits_until(key, run.set("due", now_ms() + checkpoint_interval_ms(pod)).integer());
        return {};
    }

    Value runs_; // {due, parked, asked} by pod key
};

} // namespace

void install_periodic_saves(Cluster &cluster) {
    cluster.add<PeriodicSaves>(cluster);
}

} // namespace kube32::controllers
