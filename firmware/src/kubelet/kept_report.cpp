#include "kept_report.hpp"

#include <utility>

namespace kube32::kubelet {

uint64_t digest_of_report(std::string_view json, uint64_t digest) {
    bool is_time = false;
    for (size_t at = 0; at < json.size(); at++) {
        const char c = json[at];
        if (is_time && c >= '0' && c <= '9') {
            continue;
        }
        const std::string_view before = json.substr(0, at);
        is_time = c == ':' && (before.ends_with(R"("at")") || before.ends_with(R"("uptime_ms")"));
        digest = (digest ^ uint8_t(c)) * 1099511628211U; // FNV-1a
    }
    return digest;
}

bool KeptReport::note_event(std::string_view payload, bool is_in_tick) {
    const uint64_t digest = digest_of_report(payload);
    const bool is_repeat = is_kept_ && is_in_tick && digest == event_digest_;
    event_digest_ = digest;
    if (is_repeat) {
        has_repeated_ = true;
    } else {
        note_change();
    }
    return is_repeat;
}

void KeptReport::note_change() {
    is_changing_ = true;
    response_digest_ = 0;
}

void KeptReport::note_response(uint64_t digest) {
    are_events_whole_ = digest == event_digest_;
    is_changing_ = is_changing_ || (!are_events_whole_ && digest != response_digest_);
    response_digest_ = digest;
}

KeptReport::News KeptReport::end_call() {
    const bool has_repeated = std::exchange(has_repeated_, false);
    const bool has_changed = std::exchange(is_changing_, false);
    if (!has_changed || !is_kept_) {
        return News::none;
    }
    serial_ = serial_ % INT32_MAX + 1;
    return has_repeated ? News::event : News::tick;
}

void KeptReport::keep(int32_t first_serial) {
    if (!std::exchange(is_kept_, true)) {
        serial_ = serial_ == 0 ? first_serial : serial_ % INT32_MAX + 1;
        response_digest_ = 0;
    }
}

bool KeptReport::drop() {
    return std::exchange(is_kept_, false);
}

} // namespace kube32::kubelet
