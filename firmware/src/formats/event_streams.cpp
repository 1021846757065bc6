// Reads the annotation as model/event_streams.py does.
#include "kube32/formats/event_streams.hpp"

#include "kube32/formats/strings.hpp"
#include "kube32/generated/limits.hpp"

namespace kube32::event_streams {

bool is_valid(std::string_view annotation) {
    bool is_ok = annotation.size() <= limits::event_stream_annotation_bytes;
    while (is_ok && !annotation.empty()) {
        std::string_view entry = stripped(consume_until(annotation, ';'));
        if (entry.empty()) {
            continue;
        }
        const std::string_view path = consume_until(entry, '=');
        is_ok = path.starts_with('/') && !contains(path, "?") && !entry.empty() && !entry.ends_with(',');
        while (is_ok && !entry.empty()) {
            const std::string_view topic = stripped(consume_until(entry, ','));
            is_ok = !topic.empty() && topic.size() <= limits::pod_topic_bytes && !topic.starts_with("mqtt.");
        }
    }
    return is_ok;
}

std::string topics_at(std::string_view annotation, std::string_view path) {
    std::string topics;
    while (!annotation.empty()) {
        std::string_view entry = consume_until(annotation, ';');
        const bool is_wanted = stripped(consume_until(entry, '=')) == path || path.empty();
        if (is_wanted && !entry.empty()) {
            topics.append(entry).append(",");
        }
    }
    return topics;
}

bool has_topic(std::string_view topics, std::string_view topic) {
    while (!topics.empty()) {
        if (stripped(consume_until(topics, ',')) == topic) {
            return true;
        }
    }
    return false;
}

} // namespace kube32::event_streams
