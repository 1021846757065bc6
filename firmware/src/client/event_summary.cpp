#include "kube32/client/event_summary.hpp"

#include "kube32/formats/strings.hpp"

namespace kube32::client {

namespace {

constexpr std::string_view summary_names =
    R"("type" "object" "metadata" "name" "namespace" "uid" "resourceVersion" "deletionTimestamp" )"
    R"("deletionGracePeriodSeconds" "status" "phase")";
// Valid names and times need less. A summary that is cut here does not parse.
constexpr size_t most_summary_bytes = 900;

} // namespace

void EventSummary::append(std::string_view piece) {
    event_bytes_ += piece.size();
    for (const char c : piece) {
        if (text_.size() >= most_summary_bytes) {
            return;
        }
        if (is_in_string_ || c == '"') {
            is_in_string_ = !is_in_string_ || is_escaped_ || c != '"';
            is_escaped_ = !is_escaped_ && c == '\\';
            text_.append(is_skipping_ ? 0 : 1, c);
        } else if (c != ' ' && !skips(c)) {
            keep(c);
        }
    }
}

// Whether this character, which is outside strings, belongs to an omitted member or is the comma after it.
bool EventSummary::skips(char c) {
    if (!is_skipping_) {
        return false;
    }
    if (skipped_depth_ == 0 && (c == ',' || c == '}')) {
        is_skipping_ = false;
        return c == ',';
    }
    if (c == '{' || c == '[') {
        skipped_depth_++;
    } else if (c == '}' || c == ']') {
        skipped_depth_--;
    }
    return true;
}

void EventSummary::keep(char c) {
    if (c == ':' && !contains(summary_names, std::string_view(text_).substr(member_at_))) {
        text_.resize(member_at_);
        is_skipping_ = true;
        return;
    }
    if (c == '}' && text_.ends_with(',')) {
        text_.pop_back();
    }
    text_ += c;
    if (c == '{' || c == ',') {
        member_at_ = text_.size();
    }
}

} // namespace kube32::client
