#include "kube32/formats/mqtt_filters.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/formats/utf8.hpp"

#include <algorithm>

namespace kube32::mqtt {

namespace {

// The remaining levels of a filter. "a/" has two.
struct Levels {
    std::optional<std::string_view> take() {
        if (is_done) {
            return std::nullopt;
        }
        is_done = !contains(rest, "/");
        return consume_until(rest, '/');
    }
    std::string_view rest;
    bool is_done = false;
};

bool is_plain_text(std::string_view text) {
    if (!is_utf8(text)) {
        return false;
    }
    for (size_t at = 0; at < text.size();) {
        uint32_t code = uint8_t(text[at++]);
        const int more = (code >= 0xC0) + (code >= 0xE0) + (code >= 0xF0);
        code &= more == 0 ? 0x7F : 0x3F >> more;
        for (int i = 0; i < more; i++) {
            code = code << 6 | (text[at++] & 0x3F);
        }
        if (code < 0x20 || (code >= 0x7F && code <= 0x9F) || (code >= 0xFDD0 && code <= 0xFDEF) ||
            (code & 0xFFFE) == 0xFFFE) {
            return false;
        }
    }
    return true;
}

// A leading wildcard does not match a topic that starts with $ (4.7.2).
bool misses_system_topic(std::string_view filter, std::string_view other) {
    return starts_with_wildcard(filter) && other.starts_with('$');
}

} // namespace

bool is_filter(std::string_view text) {
    Levels levels{text};
    while (const auto level = levels.take()) {
        const bool has_wildcard = contains(*level, "+") || contains(*level, "#");
        if (has_wildcard && *level != "+" && (*level != "#" || !levels.is_done)) {
            return false;
        }
    }
    return !text.empty() && is_plain_text(text);
}

bool is_topic(std::string_view text) {
    return is_filter(text) && !contains(text, "+") && !contains(text, "#");
}

bool starts_with_wildcard(std::string_view filter) {
    return filter.starts_with('+') || filter.starts_with('#');
}

bool covers(std::string_view filter, std::string_view other) {
    Levels wide{filter}, narrow{other};
    while (!misses_system_topic(filter, other)) {
        const auto mine = wide.take(), theirs = narrow.take();
        if (mine == "#" || !mine || !theirs) {
            return mine == "#" || mine == theirs;
        }
        if (theirs == "#" || (mine != "+" && mine != theirs)) {
            break;
        }
    }
    return false;
}

bool is_listed(std::string_view grants, std::string_view topic) {
    while (!grants.empty()) {
        const std::string_view entry = grants.substr(0, grants.find_first_of(",\t\n\v\f\r"));
        if (is_filter(stripped(entry)) && covers(stripped(entry), topic)) {
            return is_topic(topic);
        }
        grants.remove_prefix(std::min(entry.size() + 1, grants.size()));
    }
    return false;
}

std::optional<std::string> merged(std::string_view one, std::string_view other) {
    if (misses_system_topic(one, other) || misses_system_topic(other, one)) {
        return std::nullopt;
    }
    Levels left{one}, right{other};
    std::string both;
    while (true) {
        const auto a = left.take(), b = right.take();
        if (a == "#" || b == "#") {
            return both += '#';
        }
        if (!a && !b) {
            both.pop_back();
            return both;
        }
        if (!a || !b || (a != b && a != "+" && b != "+")) {
            return std::nullopt;
        }
        both += a == b ? *a : "+";
        both += '/';
    }
}

} // namespace kube32::mqtt
