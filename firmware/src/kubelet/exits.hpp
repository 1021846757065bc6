// How runs of containers end, for their status.
#pragma once

#include "pod.hpp"
#include "words.hpp"

#include "kube32/generated/messages.hpp"
#include "kube32/json/text.hpp"

namespace kube32::kubelet {

inline std::string terminated(const Exit &exit, const Record &record) {
    JsonText text;
    const std::string now = now_text();
    text.json.begin_object();
    text.put("reason", exit.reason);
    text.put("startedAt", record.started_at.empty() ? now : record.started_at);
    text.put("finishedAt", now);
    if (!record.container_id.empty()) {
        text.put("containerID", record.container_id);
    }
    if (!exit.message.empty()) {
        text.put("message", exit.message);
    }
    text.json.name("exitCode");
    text.json.number(int64_t(exit.code));
    text.json.end_object();
    return text.take();
}

inline Exit stopped() {
    return {std::string(text::reasons::completed.text)};
}

inline Exit lost() {
    return {std::string(text::reasons::error.text), int32_t(limits::pod_exit_killed),
            std::string(text::statuses::lost.text)};
}

// Without a cause, the snapshot is at fault.
inline Exit not_restored(std::string_view why, ErrorCause cause = ErrorCause::none) {
    return {std::string(text::reasons::restore_error.text), int32_t(limits::pod_exit_restore),
            words(text::refusals::prefix, why), true,
            cause == ErrorCause::none ? ErrorCause::invalid_snapshot : cause};
}

} // namespace kube32::kubelet
