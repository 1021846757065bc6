// Response heads of servers outside the cluster. Headers that neither frame the body nor go to a pod are
// skipped as they arrive, and take no memory.
#include "kube32/net/message.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/names.hpp"

namespace kube32::net {

namespace {

constexpr size_t kept_line_bytes = 128, kept_head_bytes = 512;

bool frames_body(std::string_view line) {
    const std::string_view name = stripped(before_first(line, ':'));
    return same_name(name, "content-length") || same_name(name, "transfer-encoding");
}

// Collects a head for a pod, if there is a `text`.
class WholeHead {
  public:
    explicit WholeHead(std::string *text) : text_(text) {
        if (text_ != nullptr) {
            text_->clear();
        }
    }
    // Of one line.
    size_t wanted_bytes() const { return text_ != nullptr ? abi::open_response_bytes : kept_line_bytes; }

    // `line` is only its beginning if it has fewer than `bytes`, of which one may be a carriage return.
    void add(std::string_view line, size_t bytes, bool is_folded) {
        if (text_ == nullptr || line.empty() || (is_folded && !has_last_)) {
            return;
        }
        const size_t more = line.size() + line_end.size();
        const bool is_whole = line.size() + 1 >= bytes;
        const bool fits = is_whole && text_->size() + more <= abi::open_response_bytes;
        has_last_ = text_->empty() || (fits && memory::has_room_for(*text_, more));
        if (!has_last_) {
            omitted_++;
        } else if (is_folded) {
            text_->insert(text_->size() - line_end.size(), line);
        } else {
            text_->append(text_->empty() ? line.substr(0, kept_line_bytes) : line).append(line_end);
        }
    }

    void end() {
        if (omitted_ != 0) {
            text_->append(names::header_omitted)
                .append(": ")
                .append(kube32::decimal(omitted_))
                .append(line_end);
        }
        if (text_ != nullptr) {
            text_->append(line_end);
        }
    }

  private:
    std::string *const text_;
    uint32_t omitted_ = 0;
    bool has_last_ = false;
};

} // namespace

async::Task<Reader::Found> Reader::lenient_head(std::string &text, std::string *whole) {
    text.clear();
    WholeHead for_pod(whole);
    std::string line; // its beginning
    size_t line_bytes = 0, lines = 0;
    bool is_kept = false; // the last header
    while (true) {
        if (!has_more()) {
            const bool more = co_await fill();
            if (!more) {
                co_return Found::broken;
            }
        }
        const size_t end = buffered().find('\n');
        const std::string_view part = buffered().substr(0, end);
        const std::string_view wanted = part.substr(0, for_pod.wanted_bytes() - line.size());
        if (line.size() + wanted.size() > kept_line_bytes && !memory::has_room_for(line, wanted.size())) {
            co_return Found::too_large;
        }
        line += wanted;
        line_bytes += part.size();
        begin_ += part.size() + (end != part.npos);
        if (line_bytes > limits::pod_call_header_bytes || lines > limits::pod_call_header_count + 1) {
            co_return Found::too_large;
        }
        if (end == part.npos) {
            continue;
        }
        if (line.ends_with('\r')) {
            line.pop_back();
        }
        if (line.empty() && !text.empty()) {
            text += line_end;
            for_pod.end();
            co_return Found::head;
        }
        const bool is_folded = !text.empty() && (line[0] == ' ' || line[0] == '\t');
        for_pod.add(line, line_bytes, is_folded);
        line.resize(std::min(line.size(), kept_line_bytes));
        is_kept = is_folded ? is_kept : !text.empty() && frames_body(line);
        if (is_kept && (line_bytes > kept_line_bytes || text.size() > kept_head_bytes)) {
            co_return Found::too_large;
        }
        if (is_kept && is_folded) {
            text.insert(text.size() - line_end.size(), line);
        } else if (is_kept || (text.empty() && !line.empty())) {
            text.append(line).append(line_end);
        }
        line.clear();
        line_bytes = 0;
        lines++;
    }
}

} // namespace kube32::net
