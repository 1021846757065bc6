// A pod's status as a kubelet reports it.
#pragma once

#include "kube32/client/api.hpp"

#include <array>
#include <memory>
#include <string>
#include <vector>

namespace kube32::kubelet {

// What the node knows of one container.
struct Record {
    std::string container; // its name
    std::string image;
    std::string image_id;
    std::string container_id;
    uint32_t restarts = 0;
    uint32_t started_boot_s = 0; // `started_at`, in seconds since boot
    std::string waiting;         // the reason; empty when it runs or has ended
    std::string message;
    std::string started_at; // while it runs
    std::string terminated; // JSON: how the last run ended, if none follows
    std::string last_terminated;
    int32_t exit_code = 0;
    ErrorCause cause = ErrorCause::none; // why it waits, or why its restore failed
    bool is_init = false;
    bool is_frozen = false;
    bool is_starting : 1 = false; // its startup probe has not passed
    bool is_unready : 1 = false;  // its readiness probe has not, or no longer

    bool is_running() const { return !started_at.empty(); }
    // Of an init container: whether it has ended well.
    bool is_ready() const {
        return is_init ? !terminated.empty() && exit_code == 0 : is_running() && !is_starting && !is_unready;
    }
    void wait(std::string reason, std::string why = {});
    void run(const std::string &now);
    // Corrects the start time of a run that began before the clock was set. Returns whether it did.
    bool date_start();
    void end(std::string how, int32_t code);
    // The identity of a run: the pod's uid, and the number of runs before it.
    void name_run(const std::string &uid, const std::string &digest, uint32_t count);

  private:
    void remember();
};

// A condition's last change as this node sent it, which the watched object may not show yet.
struct Transition {
    uint32_t unix_s = 0; // 0: unknown
    bool is_true = false;
};

// The condition NativeCode, on a board that compiles its pods.
struct EngineRecord {
    bool is_native = false;
    std::string_view reason;
    std::string message;
    Transition transition;
};

// What the node knows of a pod, beside its object.
struct PodRecord {
    std::vector<const Record *> containers;
    std::vector<const Record *> init_containers;
    std::string start_time;
    std::string reason; // of a pod that was ended
    std::string message;
    bool is_failed = false;   // whatever its containers say
    bool has_volumes = false; // they and its address are there

    std::array<Transition, 5> transitions; // of the conditions that a kubelet writes
    std::unique_ptr<EngineRecord> engine;

    // Whether a container has run under the pod's uid.
    bool is_named() const;
};

// {"metadata": ..., "status": ...}, a merge patch. `version`: only if the pod has not changed since.
// It updates the record's transitions. Empty if memory is short.
std::string status_patch(const client::Object &pod, PodRecord &record, const std::string &node_ip,
                         bool with_version);

// Whether the object shows what the record says: phase, readiness, addresses, and the state of each
// container. A container that is being created needs no entry.
bool is_reported(const client::Object &pod, const PodRecord &record, const std::string &node_ip);

// Whether the record makes the pod Succeeded or Failed.
bool has_ended(const client::Object &pod, const PodRecord &record);

// The address that a pod has as long as its uid (model/pod_address.py).
std::string pod_address(const std::string &uid);

std::string now_text();
// An age as kubectl shows it, coarser as it grows.
std::string age_text(uint64_t ms);

} // namespace kube32::kubelet
