#include "kube32/controllers/checkpoint/whereabouts.hpp"

#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/generated/messages.hpp"

namespace kube32::controllers {

using namespace api;

namespace {

const Value &state_message(const Value &pod, const char *state, const Text<0> &reason) {
    for (const Value &status : pod.at("status.containerStatuses")) {
        if (const Value &found = status["state"][state]; found.is("reason", reason)) {
            return found[found["message"] ? "message" : "reason"];
        }
    }
    return Value::none();
}

} // namespace

Whereabouts whereabouts(const Value &pod, const Value &checkpoint) {
    if (phase_of(checkpoint) == "Pending") {
        return Whereabouts::not_replaced;
    }
    if (!pod || is_deleting(pod)) {
        return Whereabouts::gone;
    }
    if (restore_from(pod) == name_of(checkpoint)) {
        return has_started(pod) ? Whereabouts::started : Whereabouts::in_transit;
    }
    return checkpoint.is("status.phase", "Saving") && checkpoint.is("status.nodeName", node_of(pod))
               ? Whereabouts::not_replaced
               : Whereabouts::gone;
}

bool is_in_transit(const Cluster &cluster, const Value &pod) {
    return is_open(awaited_checkpoint(cluster, pod));
}

bool is_still_to_evict(const Value &pod, const Value &checkpoint) {
    return pod && has_failed_eviction(checkpoint) && checkpoint.is("spec.podUID", uid_of(pod)) &&
           !is_deleting(pod);
}

const Value &waiting_message(const Value &pod, const Text<0> &reason) {
    return state_message(pod, "waiting", reason);
}

const Value &memory_missing(const Value &pod) {
    return waiting_message(pod, text::reasons::no_memory);
}

const Value &restore_error(const Value &pod) {
    return state_message(pod, "terminated", text::reasons::restore_error);
}

bool has_lost_run(const Value &pod) {
    return bool(waiting_message(pod, text::reasons::run_lost));
}

} // namespace kube32::controllers
