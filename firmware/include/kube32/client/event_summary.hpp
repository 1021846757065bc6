// Reduces a watch event of any size, while it arrives, to its type and to its object's identity, deletion and
// phase.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace kube32::client {

class EventSummary {
  public:
    void append(std::string_view piece);
    // The event without its other members. The parser must still check it.
    const std::string &text() const { return text_; }
    // The size of the whole event.
    size_t event_bytes() const { return event_bytes_; }

  private:
    bool skips(char c);
    void keep(char c);

    std::string text_;
    size_t event_bytes_ = 0;
    size_t member_at_ = 0; // where the last name begins in `text_`
    uint32_t skipped_depth_ = 0;
    bool is_skipping_ = false;
    bool is_in_string_ = false;
    bool is_escaped_ = false;
};

} // namespace kube32::client
