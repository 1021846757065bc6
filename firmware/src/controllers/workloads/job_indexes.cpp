// Parses, merges and prints ranges of indexes.
#include "job_indexes.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/json/value.hpp"

namespace kube32::controllers {

void IndexSet::parse(std::string_view text, int end) {
    while (!text.empty()) {
        std::string_view part = consume_until(text, ',');
        const int64_t first = parse_integer(consume_until(part, '-')).value_or(end);
        const int64_t last = part.empty() ? first : parse_integer(part).value_or(-1);
        if (first < end && first <= last) {
            add(int(first), last < end ? int(last) + 1 : end);
        }
    }
}

void IndexSet::add(int first, int end) {
    auto at = ranges_.begin();
    while (at != ranges_.end() && at->first <= end) {
        if (at->end < first) {
            ++at;
        } else {
            first = std::min(first, at->first);
            end = std::max(end, at->end);
            at = ranges_.erase(at);
        }
    }
    ranges_.insert(at, {first, end});
}

int IndexSet::next_missing(int index) const {
    for (const Range &range : ranges_) {
        if (range.first <= index && index < range.end) {
            return range.end;
        }
    }
    return index;
}

int IndexSet::size() const {
    int count = 0;
    for (const Range &range : ranges_) {
        count += range.end - range.first;
    }
    return count;
}

int IndexSet::count_common(const IndexSet &other) const {
    int count = 0;
    for (const Range &a : ranges_) {
        for (const Range &b : other.ranges_) {
            count += std::max(std::min(a.end, b.end) - std::max(a.first, b.first), 0);
        }
    }
    return count;
}

std::string IndexSet::text() const {
    std::string written;
    for (const Range &range : ranges_) {
        written += cat(written.empty() ? "" : ",", range.first);
        if (range.end - range.first > 1) {
            written += cat("-", range.end - 1);
        }
    }
    return written;
}

} // namespace kube32::controllers
