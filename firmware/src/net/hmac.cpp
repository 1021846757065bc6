// By mbedTLS.
#include "kube32/net/hmac.hpp"

#include "kube32/platform/system.hpp"

#include <mbedtls/md.h>

#include <algorithm>

namespace kube32::net {

std::optional<Digest> hmac_sha256_digest(std::string_view key, std::string_view text) {
    Digest digest{};
    const auto bytes = [](std::string_view of) { return reinterpret_cast<const uint8_t *>(of.data()); };
    const int code = mbedtls_md_hmac(mbedtls_md_info_from_type(MBEDTLS_MD_SHA256), bytes(key), key.size(),
                                     bytes(text), text.size(), digest.data());
    return code == 0 ? std::optional(digest) : std::nullopt;
}

std::string hmac_sha256(std::string_view key, std::string_view text) {
    auto digest = hmac_sha256_digest(key, text);
    if (!digest) {
        platform::random(digest.emplace());
    }
    return hex(*digest);
}

bool same_secret(std::string_view one, std::string_view other) {
    uint8_t differs = one.size() != other.size();
    for (size_t at = 0; at < std::min(one.size(), other.size()); at++) {
        differs = uint8_t(differs | uint8_t(one[at] ^ other[at]));
    }
    return differs == 0;
}

} // namespace kube32::net
