// A pod that stands still: for a Checkpoint, or because its node cannot renew its Lease.
#include "pod.hpp"

#include "kube32/base/node_log.hpp"
#include "kube32/json/text.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>

namespace kube32::kubelet {

void PodWorker::hold_for(Hold checkpoint) {
    hold = std::move(checkpoint);
    if (is_silent_) {
        if (const Error error = note_hold()) {
            node_log::print(error.text());
        }
    }
}

Error PodWorker::hold_on_disk(Hold checkpoint) {
    if (hold) {
        return {};
    }
    hold = std::move(checkpoint);
    Error error = note_hold();
    if (error) {
        hold.reset();
    }
    return error;
}

// The pod may be bound elsewhere by now, or come back under another uid: the next life of the node looks
// before it does anything with the state.
Error PodWorker::note_hold() {
    JsonText text(JsonText::checked);
    text.json.begin_object();
    text.put("checkpoint", hold->checkpoint);
    text.put("uid", hold->uid);
    text.json.name("pod");
    text.put_value(pod_->whole());
    text.json.end_object();
    const std::string note = text.take();
    if (note.empty()) {
        return Error::of(ErrorKind::memory, text::statuses::no_memory_now);
    }
    Error error = platform::keep_file(hold_file(), as_bytes(note));
    if (error && node_.modules.make_room()) {
        error = platform::keep_file(hold_file(), as_bytes(note));
    }
    return error;
}

client::ObjectPtr PodWorker::held_in(const std::string &folder) {
    const client::ObjectPtr note =
        client::Object::read_in_place(as_text(platform::KeptFile(folder + "/held.json").content()));
    return note == nullptr ? nullptr : client::Object::read((*note)["pod"].json());
}

void PodWorker::refresh() {
    for (const auto &container : containers_) {
        container->refresh();
    }
}

bool PodWorker::thaw(Run::Holder holder) {
    if (is_silent_) {
        return false;
    }
    bool thawed = false;
    for (const auto &container : containers_) {
        thawed = (container->run() != nullptr && container->run()->thaw(holder)) || thawed;
    }
    refresh();
    return thawed;
}

// --- a node that cannot renew its Lease

void PodWorker::guard() {
    has_checkpoint_ = true;
    store_spec();
    tell_guarded();
}

// One that a move has just brought may go back until it is known to run.
bool PodWorker::is_guarded() const {
    return has_checkpoint_ || pod_->has_annotation(names::ann_checkpoint_interval) ||
           pod_->has_annotation(names::ann_restore_from);
}

void PodWorker::tell_guarded() {
    for (const auto &container : containers_) {
        if (container->run() != nullptr) {
            container->run()->set_guarded(is_guarded());
        }
    }
}

void PodWorker::fence(bool is_overdue) {
    for (const auto &container : containers_) {
        if (Run *run = container->run(); run != nullptr && !run->has_ended()) {
            run->hold_back();
            if (is_overdue && !run->running_call().empty()) {
                run->interrupt();
            }
        }
    }
    refresh();
}

bool PodWorker::is_fenced() const {
    return std::any_of(containers_.begin(), containers_.end(), [](const auto &container) {
        return container->run() != nullptr && container->run()->holds(Run::fence);
    });
}

async::Task<bool> PodWorker::is_still_ours() {
    is_doubted_ = true;
    const bool is_ours = co_await settle();
    co_return is_ours;
}

// The Checkpoint first and the pod second: in the other order a pod that moves between the two would go on
// here, too.
async::Task<PodWorker::Look> PodWorker::look() {
    if (!hold || !node_.surroundings.lease_is_fresh()) {
        co_return Look::unknown;
    }
    const client::Answer checkpoint =
        co_await node_.api.get(client::path_of("kube32.io/v1", space_, "checkpoints", hold->checkpoint));
    if (!is_gone(checkpoint) && (!checkpoint.ok() || checkpoint.object == nullptr)) {
        co_return Look::unknown;
    }
    const client::Answer owner = co_await node_.api.get(client::path_of("v1", space_, "pods", name_));
    if ((!is_gone(owner) && (!owner.ok() || owner.object == nullptr)) ||
        !node_.surroundings.lease_is_fresh() || is_silent_) {
        co_return Look::unknown;
    }
    // Saved: the control plane has the state for good, and the pod waits for a node.
    const bool is_over = !checkpoint.ok() || checkpoint.object->uid() != hold->uid ||
                         (*checkpoint.object)["status"]["phase"].is("Saved") ||
                         (*checkpoint.object)["status"]["phase"].is("Completed") ||
                         (*checkpoint.object)["status"]["phase"].is("Failed");
    const bool is_here = owner.ok() && (*owner.object)["spec"]["nodeName"].is(node_.facts.name);
    if (!is_here) {
        co_return is_over ? Look::dropped : Look::stays;
    }
    if (owner.object->uid() != uid_) {
        const bool has_started =
            bool((*(*owner.object)["status"]["containerStatuses"].begin())["containerID"]);
        if (is_over || has_started || owner.object->annotation(names::ann_restore_from) != hold->checkpoint) {
            co_return Look::dropped; // the pod that is here now starts like any other
        }
        become(owner.object);
    }
    const bool has_served = std::any_of(containers_.begin(), containers_.end(),
                                        [](const auto &container) { return container->has_served(); });
    if (!is_started_ || containers_.front()->is_on_disk()) {
        if (has_served && !is_over) {
            co_return Look::stays;
        }
        hold.reset();
        is_away = false;
        platform::remove_file(hold_file());
        if (is_started_) {
            containers_.front()->nudge();
            changed();
        } else {
            start();
        }
        co_return Look::goes_on;
    }
    if (!has_served) {
        const bool is_ours = co_await come_back();
        if (!is_ours) {
            co_return Look::stays;
        }
    } else if (!is_over) {
        co_return Look::stays;
    }
    hold.reset();
    is_away = false;
    thaw();
    co_return Look::goes_on;
}

// The pod came back under another uid: the copy here is that pod from now on, which has not started yet.
void PodWorker::become(client::ObjectPtr pod) {
    const std::string before = folder();
    replace_object(std::move(pod));
    uid_ = pod_->uid();
    returned_version = pod_->version();
    platform::move_folder(before, folder()); // there is none unless the node's last life has saved the pod
    sent_.reset();
    for (const auto &container : containers_) {
        container->become();
    }
}

async::Task<bool> PodWorker::come_back() {
    bool is_ours = true;
    for (const auto &container : containers_) {
        const bool is_back = co_await container->come_back();
        is_ours = is_ours && is_back;
    }
    co_return is_ours;
}

} // namespace kube32::kubelet
