// A file holds "HOLDER VALUE". hardware/saved_outputs.py uses the same format.
#include "saved_outputs.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/hardware.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>

namespace kube32::hardware {

std::string SavedOutputs::path_of(uint32_t pin) const {
    return folder + "/" + decimal(pin);
}

std::string SavedOutputs::content_of(uint32_t pin) const {
    const platform::KeptFile file(path_of(pin));
    std::string_view content = as_text(file.content());
    for (const Pending &newer : pending_) {
        content = newer.pin == pin ? newer.content : content;
    }
    return std::string(content);
}

std::string SavedOutputs::lines() const {
    std::string text;
    for (uint32_t pin = 0; pin < pin_count; pin++) {
        if (const std::string content = content_of(pin); !content.empty()) {
            text.append(decimal(pin)).append(" ").append(content).append("\n");
        }
    }
    return text;
}

int32_t SavedOutputs::put(std::string_view line) {
    const bool is_plain = line.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.- ") == line.npos;
    const int64_t pin = parse_integer(consume_until(line, ' ')).value_or(-1);
    const std::string_view holder = consume_until(line, ' ');
    const int64_t value = parse_integer(line).value_or(-1);
    if (!is_plain || uint64_t(pin) >= pin_count || holder.empty() || uint64_t(value) > INT32_MAX) {
        return abi::K32_ERR_INVAL;
    }
    save(uint32_t(pin), holder, int32_t(value));
    flush();
    return has_failed_ ? int32_t(abi::K32_ERR_IO) : 0;
}

int32_t SavedOutputs::load(uint32_t pin, std::string_view holder) const {
    const std::string stored = content_of(pin);
    std::string_view content = stored;
    const int64_t value = consume_until(content, ' ') == holder ? parse_integer(content).value_or(-1) : -1;
    return value < 0 || value > INT32_MAX ? int32_t(abi::K32_ERR_NOENT) : int32_t(value);
}

int32_t SavedOutputs::save(uint32_t pin, std::string_view holder, int32_t value) {
    if (value < 0) {
        return abi::K32_ERR_INVAL;
    }
    auto entry = std::ranges::find(pending_, pin, &Pending::pin);
    if (load(pin, holder) == value) {
        return has_failed_ && entry != pending_.end() ? int32_t(abi::K32_ERR_IO) : 0;
    }
    if (entry == pending_.end()) {
        entry = pending_.insert(entry, {pin, {}});
    }
    entry->content.assign(holder).append(" ").append(decimal(value));
    if (wait_ms() == 0) {
        flush();
    }
    if (!pending_.empty() && !has_timer_) {
        has_timer_ = true;
        timer_.spawn(flush_later());
    }
    return has_failed_ ? int32_t(abi::K32_ERR_IO) : 0;
}

uint64_t SavedOutputs::wait_ms() const {
    const uint64_t covered_ms = loop_.now_ms() + uint64_t(save_burst - 1) * save_interval_ms;
    return budget_full_ms_ - std::min(budget_full_ms_, covered_ms);
}

void SavedOutputs::flush() {
    budget_full_ms_ = std::max(budget_full_ms_, loop_.now_ms()) + save_interval_ms;
    while (!pending_.empty() &&
           !platform::keep_file(path_of(pending_.back().pin), as_bytes(pending_.back().content))) {
        pending_.pop_back();
    }
    has_failed_ = !pending_.empty();
}

async::Task<void> SavedOutputs::flush_later() {
    while (!pending_.empty()) {
        co_await loop_.sleep(wait_ms() != 0 ? uint32_t(wait_ms()) : save_interval_ms);
        if (wait_ms() == 0 && !pending_.empty()) {
            flush(); // a failed write is repeated
        }
    }
    has_timer_ = false;
}

} // namespace kube32::hardware
