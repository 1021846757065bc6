// Kubernetes quantities ("32Ki", "0.5", "100m", "1e3"), exactly, and in canonical form.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kube32 {

// The value is whole + nanos / 10^9. As in Kubernetes, it is rounded up to nano-units and capped at 2^63-1.
struct Quantity {
    enum class Format : uint8_t { decimal, binary, exponent };

    int64_t whole = 0;
    uint32_t nanos = 0;

    // `format` receives the family of the suffix.
    static std::optional<Quantity> parse(std::string_view text, Format *format = nullptr);
    // Zero if the text is malformed or empty. For stored objects, which were validated.
    static Quantity of(std::string_view text);

    // Rounded up: bytes of memory.
    int64_t to_int() const { return whole + (nanos != 0); }
    // Rounded up and saturated: millicores.
    int64_t to_millis() const;
    // With the largest suffix of the family that leaves a whole number.
    std::string text(Format format = Format::decimal) const;

    Quantity &operator+=(const Quantity &other); // saturates
    auto operator<=>(const Quantity &) const = default;
};

// What a kube-apiserver stores for a quantity; empty if the text is malformed.
std::string canonical_quantity(std::string_view text);
// "512", "64Ki", "65.2Ki", "1.5Mi".
std::string human_bytes(int64_t bytes);

} // namespace kube32
