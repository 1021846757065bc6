#include "kube32/formats/base64.hpp"

#include <algorithm>
#include <cstdint>

namespace kube32::base64 {
namespace {

constexpr std::string_view alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

} // namespace

std::string encode(std::string_view bytes) {
    std::string encoded((bytes.size() + 2) / 3 * 4, '=');
    for (size_t bit = 0; bit < bytes.size() * 8; bit += 6) {
        const size_t at = bit / 8;
        const int pair = uint8_t(bytes[at]) << 8 | (at + 1 < bytes.size() ? uint8_t(bytes[at + 1]) : 0);
        encoded[bit / 6] = alphabet[pair >> (10 - bit % 8) & 63];
    }
    return encoded;
}

size_t count_digits(std::string_view text) {
    return std::min(text.find_first_not_of(alphabet), text.size());
}

bool is_valid(std::string_view text) {
    return text.size() % 4 == 0 && std::string_view("==").starts_with(text.substr(count_digits(text)));
}

std::optional<std::string> decode(std::string_view text) {
    if (!is_valid(text)) {
        return std::nullopt;
    }
    std::string bytes(count_digits(text) * 6 / 8, '\0');
    for (size_t bit = 0; bit < bytes.size() * 8; bit += 8) {
        const size_t pair = alphabet.find(text[bit / 6]) << 6 | alphabet.find(text[bit / 6 + 1]);
        bytes[bit / 8] = char(pair >> (4 - bit % 6));
    }
    return bytes;
}

} // namespace kube32::base64
