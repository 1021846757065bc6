// Topic names and filters (MQTT 3.1.1, section 4.7), as in formats/mqtt_filters.py. A name is a filter
// without wildcards.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kube32::mqtt {

// Also refuses control characters and noncharacters, for which a broker may close the connection (1.5.3).
bool is_filter(std::string_view text);
bool is_topic(std::string_view text);
bool starts_with_wildcard(std::string_view filter);
// Whether `filter` matches every topic that `other` matches.
bool covers(std::string_view filter, std::string_view other);
// Whether one of the filters in `grants` covers a valid topic. Commas or control characters separate them.
bool is_listed(std::string_view grants, std::string_view topic);
// A filter that covers both, if some topic matches both.
std::optional<std::string> merged(std::string_view one, std::string_view other);

} // namespace kube32::mqtt
