// The node's limit of pods, for pods that name their node and so bypass the scheduler.
// host/kube32/kubelet/pods/slots.py is the same in Python.
#include "pod.hpp"

#include "roster.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/messages.hpp"

namespace kube32::kubelet {

// The control plane has counted the pods that it schedules or restores. PodScheduled is also set by this
// node's first status, so a pod that has been admitted stays so after a restart or an upgrade.
bool PodWorker::is_admitted(const client::Object &pod) {
    for (const JsonView container : pod["status"]["containerStatuses"]) {
        if (container["state"]["waiting"]["reason"].is(text::reasons::no_slot.text)) {
            return false;
        }
    }
    for (const JsonView condition : pod["status"]["conditions"]) {
        if (condition["type"].is("PodScheduled") && condition["status"].is("True")) {
            return true;
        }
    }
    return pod.has_annotation(names::ann_restore_from);
}

async::Task<bool> PodWorker::claim_slot() {
    const auto show = [this](std::string_view reason, const std::string &message) {
        for (const auto &container : containers_) {
            container->wait(reason, message);
        }
        changed();
    };
    if (!is_resumed_offline && node_.roster != nullptr && !node_.roster->has_free_slot()) {
        const std::string message = words(text::statuses::no_slot, node_.facts.name, node_.max_pods);
        show(text::reasons::no_slot.text, message);
        tell(std::string(), events::Failed, message);
        // A slot must be free at two checks, because the replacement of a driver may be about to take it.
        for (int free_checks = 0; free_checks < 2;) {
            co_await node_.loop.sleep(limits::pod_place_kept_ms);
            if (is_stopping()) {
                co_return false;
            }
            free_checks = node_.roster->has_free_slot() ? free_checks + 1 : 0;
        }
        show(text::reasons::container_creating.text, {});
    }
    needs_slot_ = false;
    co_return true;
}

} // namespace kube32::kubelet
