// What the controllers of Deployments, DaemonSets and Jobs share: they create, delete, adopt and release
// pods.
//
// A pass changes at most one pod. That change queues the owner again, so other work gets its turn in between.
#pragma once

#include "kube32/controllers/controller.hpp"

#include <algorithm>
#include <utility>

namespace kube32::controllers {

using namespace api;

// The properties of a pod that its controller needs. Reading a Value splits it, which takes kilobytes for
// each pod, so the pod itself is only handed out as a copy.
class OwnedPod {
  public:
    OwnedPod(const Value &pod, const char *hash_label, bool is_checkpointing);
    OwnedPod(OwnedPod &&) noexcept;
    ~OwnedPod();

    Value object() const { return object_; }
    bool is_older_than(const OwnedPod &other) const;

    Value name, uid, node, hash;
    int64_t created_s;
    bool is_terminating, is_finished, has_succeeded, is_ready;
    bool is_frozen;            // or a Checkpoint works on it
    bool is_held;              // frozen, or waiting to be restored
    bool is_active;            // not finished, or about to restart after a failed restore
    bool is_available = false; // Ready for minReadySeconds, or it would be if it were not migrating

  private:
    Value object_;
};

using OwnedPods = std::vector<OwnedPod>;
using PodList = std::vector<const OwnedPod *>;

// The pod that Kubernetes' ReplicaSet controller would delete first. Pods on nodes with many `related` ones
// go earlier. Held pods go last, because they carry state.
const OwnedPod &first_to_delete(const PodList &pods, const PodList &related);
// An array of the statuses of init containers and containers.
Value container_statuses(const Value &pod);
int restart_count(const Value &pod);
int count_unscheduled(const PodList &pods);
// False while workload_waiting_pods have no node, so that a mistyped replica count does not fill the store.
bool may_create_more(const PodList &pods);
// An empty selector matches nothing.
bool owner_selects(const Value &owner, const Value &pod);
// Whether a create was refused because the namespace is being deleted.
bool is_namespace_closing(const Failure &failure);

class WorkloadController : public Controller {
  public:
    Failure reconcile(std::string_view key) final;
    void changed(Kind kind, const Value &old, const Value &now) override;

  protected:
    WorkloadController(Cluster &in, Kind kind, std::string_view component, const char *hash_label);
    void watch_pods_and_owners();

    // One pass for `owner`.
    virtual Failure sync() = 0;

    // Lists the owner's pods by name. If a pod has to be adopted or released, it does that instead and
    // sets `has_written`. Unless `hashes` is null, only pods with one of them belong to the owner.
    Failure claim(OwnedPods &into, const Value &hashes = Value::none());
    Value new_pod(const Value &pod_template, Arg prefix) const;
    Failure create_pod(Value pod);
    Failure delete_pod(const OwnedPod &pod);
    // Writes nothing if the status is unchanged.
    Failure write_status(const Value &status);
    // What is remembered about the owner until it is deleted. Times are on the monotonic clock.
    Value &state();
    // Whether the time has come. If not, the owner is queued for then.
    bool is_due(int64_t at_ms);
    // The monotonic time of a timestamp; now if it is missing or in the future.
    int64_t monotonic(std::string_view stamp) const;
    // Records a failure. The delay doubles each time, and starts over after a long time without one.
    void back_off(Value &backoff, int64_t first_ms, int64_t most_ms) const;
    bool is_backing_off(const Value &backoff);

    template <class Words, class... Args> void event(const Words &words, const Args &...args) {
        cluster.event(owner, component, words, args...);
    }

    const std::string_view component;
    // Valid during a pass.
    Value owner;
    int64_t now_ms = 0;
    bool has_written = false; // a pod

  private:
    void queue_owner_of(const Value &pod);
    bool is_available(const OwnedPod &pod, const Value &object);
    Failure set_owned(const Value &pod, bool is_owned);

    const Kind kind_;
    const char *const hash_label_;
    Value states_;      // by the owner's key
    Value ready_since_; // by the pod's key, which a migration does not change
};

} // namespace kube32::controllers
