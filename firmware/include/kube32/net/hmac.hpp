// HMAC-SHA256, with which two that share a key prove texts to each other.
#pragma once

#include "kube32/formats/sha256.hpp"

#include <string>
#include <string_view>

namespace kube32::net {

// Nothing if memory is short.
std::optional<Digest> hmac_sha256_digest(std::string_view key, std::string_view text);
// In hex. If memory is short it is random, and so matches nothing.
std::string hmac_sha256(std::string_view key, std::string_view text);

// Whether two secrets are the same; it takes as long for each wrong one.
bool same_secret(std::string_view one, std::string_view other);

} // namespace kube32::net
