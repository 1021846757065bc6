// The annotation kube32.io/event-stream: PATH=TOPIC,TOPIC;PATH=...
#pragma once

#include <string>
#include <string_view>

namespace kube32::event_streams {

bool is_valid(std::string_view annotation);
// The topics of a path, or of all paths for "", each followed by a comma. Empty if the path is no stream.
std::string topics_at(std::string_view annotation, std::string_view path);
// `topics` is a result of `topics_at`.
bool has_topic(std::string_view topics, std::string_view topic);

} // namespace kube32::event_streams
