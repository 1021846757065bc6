// Logs of containers.
#include "log.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/json/writer.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>
#include <array>

namespace kube32::kubelet {

namespace {

constexpr size_t line_overhead = 32; // so that empty lines fill the ring too

} // namespace

bool Bucket::take(uint64_t now_ms) {
    tokens_ = std::min(burst_ * 1000, tokens_ + (now_ms - filled_ms_) * per_second_);
    filled_ms_ = now_ms;
    if (tokens_ < 1000) {
        return false;
    }
    tokens_ -= 1000;
    return true;
}

Log::Log(async::Loop &loop, std::string id)
    : news(loop), container_id(std::move(id)), loop_(loop),
      bucket_(limits::pod_log_lines_per_s, limits::pod_log_burst_lines) {}

void Log::write(std::string_view text) {
    while (!text.empty() && text.back() == '\n') {
        text.remove_suffix(1);
    }
    while (true) {
        const size_t end = text.find('\n');
        if (bucket_.take(loop_.now_ms())) {
            note(text.substr(0, end));
        } else {
            dropped_++;
        }
        if (end == text.npos) {
            return;
        }
        text.remove_prefix(end + 1);
    }
}

void Log::note(std::string_view line) {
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

void Log::add(std::string_view text, uint64_t unix_us) {
    lines_.push_back({next_++, unix_us, std::string(text.substr(0, limits::pod_log_line_bytes))});
    bytes_ += lines_.back().text.size() + line_overhead;
    while (bytes_ > limits::pod_log_ring_bytes && !lines_.empty()) {
        bytes_ -= lines_.front().text.size() + line_overhead;
        lines_.pop_front();
    }
}

void Log::close() {
    tell_dropped();
    closed_ = true;
    news.set();
}

std::vector<LogLine> Log::last(size_t bytes) const {
    size_t first = lines_.size();
    while (first > 0 && lines_[first - 1].text.size() + line_overhead <= bytes) {
        first--;
        bytes -= lines_[first].text.size() + line_overhead;
    }
    return {lines_.begin() + long(first), lines_.end()};
}

void Log::take_over(const std::vector<LogLine> &lines) {
    for (const LogLine &line : lines) {
        add(line.text, line.unix_us);
    }
    first_own_ = next_;
}

std::string Log::tail(size_t lines, size_t bytes) const {
    std::string text;
    for (size_t i = lines_.size() - std::min(lines, lines_.size()); i < lines_.size(); i++) {
        text += text.empty() ? "" : "\n";
        text += lines_[i].text;
    }
    return text.size() > bytes ? text.substr(text.size() - bytes) : text;
}

Log::Reader::Reader(const Log &log, const LogQuery &query)
    : log_(log), query_(query), left_(query.limit_bytes.value_or(UINT64_MAX)) {
    const auto &lines = log.lines_;
    size_t first = 0;
    while (query.since_unix_us && first < lines.size() && lines[first].unix_us < *query.since_unix_us) {
        first++;
    }
    if (query.tail_lines && lines.size() - first > *query.tail_lines) {
        first = lines.size() - size_t(*query.tail_lines);
    }
    next_ = first < lines.size() ? lines[first].number : log.next_;
    if (query.since_restore) {
        next_ = std::max(next_, log.first_own_);
    }
}

bool Log::Reader::next(std::string &text) {
    text.clear();
    if (ended_) {
        return false;
    }
    for (const LogLine &line : log_.lines_) {
        if (line.number < next_) {
            continue;
        }
        next_ = line.number + 1;
        if (query_.timestamps) {
            text += time_text(line.unix_us, true);
            text += ' ';
        }
        text += line.text;
        text += '\n';
    }
    text.resize(size_t(std::min<uint64_t>(text.size(), left_)));
    left_ -= text.size();
    ended_ = !query_.follow || log_.closed_ || left_ == 0;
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
