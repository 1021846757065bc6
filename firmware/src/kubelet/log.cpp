// Logs of containers.
#include "log.hpp"

#include "kube32/base/bytes.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/formats/utf8.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/names.hpp"
#include "kube32/json/writer.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/platform/virtual_time.hpp"

#include <algorithm>
#include <array>

namespace kube32::kubelet {

namespace {

constexpr size_t line_overhead = 32; // so that empty lines fill the ring too
constexpr size_t line_head_bytes = sizeof(uint64_t) + sizeof(uint16_t);
// So much of the buffer may be unused, so that most lines need no allocation.
constexpr size_t spare_log_bytes = 128;

// A log grows beyond this only while the heap has its reserve.
constexpr size_t least_log_bytes = 512;

Log *all_logs = nullptr;
size_t all_logs_bytes = 0;

} // namespace

bool Bucket::take(uint64_t now_ms) {
    tokens_ = std::min(uint64_t(burst_) * 1000, tokens_ + (now_ms - filled_ms_) * per_second_);
    filled_ms_ = now_ms;
    if (tokens_ < 1000) {
        return false;
    }
    tokens_ -= 1000;
    return true;
}

Log::Log(async::Loop &loop, std::string id)
    : news(loop), container_id(std::move(id)), loop_(loop), next_log_(std::exchange(all_logs, this)),
      bucket_(limits::pod_log_lines_per_s, limits::pod_log_burst_lines) {}

Log::~Log() {
    Log **link = &all_logs;
    while (*link != this) {
        link = &(*link)->next_log_;
    }
    *link = next_log_;
    all_logs_bytes -= bytes_;
}

void Log::write(std::string_view text) {
    const bool is_failure = text.starts_with(names::handler_failed_prefix) && is_utf8(text);
    if (is_failure && on_notice && loop_.now_ms() >= failure_due_ms_) {
        failure_due_ms_ = loop_.now_ms() + limits::pod_failure_event_ms;
        on_notice(Notice::handler_failed, text.substr(names::handler_failed_prefix.size()));
    }
    while (!text.empty() && text.back() == '\n') {
        text.remove_suffix(1);
    }
    while (true) {
        const size_t end = text.find('\n');
        if (bucket_.take(loop_.now_ms())) {
            note(text.substr(0, end));
        } else {
            tell_test(text.substr(0, end));
            dropped_++;
        }
        if (end == text.npos) {
            return;
        }
        text.remove_prefix(end + 1);
    }
}

inline void Log::tell_test(std::string_view line) const {
    if (platform::virtual_time() != nullptr && on_notice) {
        on_notice(Notice::line, line);
    }
}

void Log::note(std::string_view line) {
    tell_test(line);
    tell_dropped();
    add(line, platform::unix_us());
    news.set();
}

void Log::tell_dropped() {
    if (dropped_ != 0) {
        const std::array<Field, 2> fields{
            Field(static_cast<unsigned long long>(std::exchange(dropped_, 0))),
            Field(static_cast<unsigned long long>(limits::pod_log_lines_per_s))};
        add(filled(text::statuses::log_dropped, fields), platform::unix_us());
    }
}

Log::Line Log::read(size_t &at) const {
    const auto *head = reinterpret_cast<const uint8_t *>(&lines_[at]);
    const size_t length = load_le<uint16_t>(head + sizeof(uint64_t));
    at += line_head_bytes + length;
    return {load_le<uint64_t>(head), {lines_.data() + at - length, length}};
}

void Log::drop_oldest() {
    size_t end = 0;
    const size_t bytes = read(end).text.size() + line_overhead;
    std::memmove(lines_.data(), lines_.data() + end, lines_.size() - end);
    lines_.truncate(lines_.size() - end);
    bytes_ -= bytes;
    all_logs_bytes -= bytes;
    first_++;
}

void Log::add(std::string_view text, uint64_t unix_us) {
    text = text.substr(0, limits::pod_log_line_bytes);
    const size_t bytes = text.size() + line_overhead;
    while (bytes_ + bytes > limits::pod_log_ring_bytes && !lines_.empty()) {
        drop_oldest();
    }
    while (all_logs_bytes + bytes > limits::node_log_bytes && all_logs_bytes != 0) {
        Log *longest = this;
        for (Log *log = all_logs; log != nullptr; log = log->next_log_) {
            longest = log->bytes_ > longest->bytes_ ? log : longest;
        }
        longest->drop_oldest();
        longest->lines_.shrink();
    }
    const auto needed = [&] { return lines_.size() + line_head_bytes + text.size(); };
    const auto capacity = [&] {
        return (needed() + spare_log_bytes - 1) / spare_log_bytes * spare_log_bytes;
    };
    while (needed() > std::max(least_log_bytes, lines_.capacity()) && !lines_.empty() &&
           !memory::has_free(memory::Work::grows, 0)) {
        drop_oldest();
    }
    while (!lines_.reserve(capacity()) && !lines_.reserve(needed())) {
        if (lines_.empty()) {
            dropped_++;
            return;
        }
        drop_oldest();
    }
    auto *head = reinterpret_cast<uint8_t *>(lines_.end());
    store_le<uint64_t>(head, unix_us);
    store_le<uint16_t>(head + sizeof(uint64_t), uint16_t(text.size()));
    std::copy(text.begin(), text.end(), lines_.end() + line_head_bytes);
    lines_.truncate(needed());
    bytes_ += bytes;
    all_logs_bytes += bytes;
    next_++;
}

void Log::close() {
    tell_dropped();
    closed_ = true;
    news.set();
}

std::vector<LogLine> Log::last(size_t bytes) const {
    std::vector<LogLine> found;
    size_t rest = bytes_;
    uint64_t number = first_;
    for (size_t at = 0; at < lines_.size(); number++) {
        const Line line = read(at);
        if (rest <= bytes) {
            found.push_back({number, line.unix_us, std::string(line.text)});
        }
        rest -= line.text.size() + line_overhead;
    }
    return found;
}

void Log::take_over(const std::vector<LogLine> &lines) {
    for (const LogLine &line : lines) {
        add(line.text, line.unix_us);
    }
    first_own_ = next_;
}

std::string Log::tail(size_t lines, size_t bytes) const {
    std::string text;
    uint64_t rest = next_ - first_;
    for (size_t at = 0; at < lines_.size(); rest--) {
        if (const Line line = read(at); rest <= lines) {
            if (memory::has_room_for(text, 1 + line.text.size())) {
                text.append(text.empty() ? "" : "\n").append(line.text);
                text.erase(0, text.size() - std::min(text.size(), bytes));
            }
        }
    }
    return text;
}

Log::Reader::Reader(const Log &log, const LogQuery &query)
    : log_(log), query_(query), left_(query.limit_bytes.value_or(UINT64_MAX)) {
    next_ = log.first_;
    for (size_t at = 0;
         query.since_unix_us && at < log.lines_.size() && log.read(at).unix_us < *query.since_unix_us;) {
        next_++;
    }
    if (query.tail_lines && log.next_ - next_ > *query.tail_lines) {
        next_ = log.next_ - *query.tail_lines;
    }
    if (query.since_restore) {
        next_ = std::max(next_, log.first_own_);
    }
}

bool Log::Reader::next(std::string &text) {
    const size_t piece_bytes = limits::pod_response_ahead_bytes / 4;
    bool has_more = false;
    text.clear();
    if (ended_) {
        return false;
    }
    uint64_t number = log_.first_;
    for (size_t at = 0; at < log_.lines_.size(); number++) {
        const Line line = log_.read(at);
        if (number < next_) {
            continue;
        }
        has_more = !text.empty() && text.size() + line.text.size() > piece_bytes;
        if (has_more) {
            break;
        }
        next_ = number + 1;
        if (query_.timestamps) {
            text += time_text(line.unix_us, true);
            text += ' ';
        }
        text += line.text;
        text += '\n';
    }
    text.resize(size_t(std::min<uint64_t>(text.size(), left_)));
    left_ -= text.size();
    ended_ = (!has_more && (!query_.follow || log_.closed_)) || left_ == 0;
    return true;
}

std::string time_text(uint64_t unix_us, bool us) {
    std::string text;
    StringSink sink(text);
    JsonWriter writer(sink);
    if (us) {
        writer.micro_time(int64_t(unix_us));
    } else {
        writer.time(int64_t(unix_us / 1000000));
    }
    return text.substr(1, text.size() - 2); // without its quotes
}

std::optional<uint64_t> read_time(std::string_view text) {
    constexpr std::string_view form = "0000-00-00T00:00:00";
    std::array<int64_t, 6> parts{};
    size_t part = 0;
    for (size_t i = 0; i < form.size(); i++) {
        const char c = i < text.size() ? text[i] : '\0';
        if (form[i] != '0') {
            part++;
        }
        if (form[i] != '0' ? c != form[i] : c < '0' || c > '9') {
            return std::nullopt;
        }
        parts[part] = form[i] == '0' ? parts[part] * 10 + (c - '0') : parts[part];
    }
    uint64_t us = 0;
    size_t at = form.size();
    if (at < text.size() && text[at] == '.') {
        at++;
        for (uint64_t unit = 100000; at < text.size() && text[at] >= '0' && text[at] <= '9';
             at++, unit /= 10) {
            us += uint64_t(text[at] - '0') * unit;
        }
    }
    if (text.substr(at) != "Z" || parts[1] < 1 || parts[1] > 12 || parts[0] < 1970) {
        return std::nullopt;
    }
    // Days since 1970, with years that begin in March.
    const int64_t year = parts[0] - (parts[1] <= 2 ? 1 : 0);
    const int64_t month = (parts[1] + 9) % 12;
    const int64_t days =
        365 * year + year / 4 - year / 100 + year / 400 + (month * 306 + 5) / 10 + parts[2] - 1 - 719468;
    return uint64_t(((days * 24 + parts[3]) * 60 + parts[4]) * 60 + parts[5]) * 1000000 + us;
}

} // namespace kube32::kubelet
