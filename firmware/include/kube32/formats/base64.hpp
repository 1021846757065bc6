// Base64 with padding and without white space (RFC 4648, section 4).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kube32::base64 {

std::string encode(std::string_view bytes);
// The number of leading characters that belong to the alphabet.
size_t count_digits(std::string_view text);
bool is_valid(std::string_view text);
std::optional<std::string> decode(std::string_view text);

} // namespace kube32::base64
