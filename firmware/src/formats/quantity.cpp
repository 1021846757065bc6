#include "kube32/formats/quantity.hpp"

#include "kube32/formats/strings.hpp"

namespace kube32 {
namespace {

constexpr size_t quantity_chars = 64;
constexpr uint32_t nanos_per_unit = 1'000'000'000;
constexpr std::string_view binary_prefixes = "KMGTPE";
constexpr std::string_view decimal_prefixes = "num kMGTPE"; // from 10^-9, in steps of 1000

// digits * 10^exponent
struct ExactDecimal {
    std::string digits;
    int exponent = 0;
};

void multiply_by_1024(std::string &digits) {
    unsigned carry = 0;
    for (size_t at = digits.size(); at--; carry /= 10) {
        carry += unsigned(digits[at] - '0') * 1024;
        digits[at] = char('0' + carry % 10);
    }
    digits.insert(0, decimal(carry));
}

std::optional<Quantity::Format> apply_suffix(std::string_view suffix, ExactDecimal &number) {
    if (suffix.empty()) {
        return Quantity::Format::decimal;
    }
    if (suffix.size() == 1 && suffix != " " && contains(decimal_prefixes, suffix)) {
        number.exponent += 3 * int(decimal_prefixes.find(suffix)) - 9;
        return Quantity::Format::decimal;
    }
    if (const size_t power = binary_prefixes.find(suffix[0]);
        power != suffix.npos && suffix.substr(1) == "i") {
        for (size_t step = 0; step <= power; step++) {
            multiply_by_1024(number.digits);
        }
        return Quantity::Format::binary;
    }
    if (!consume(suffix, "e") && !consume(suffix, "E")) {
        return std::nullopt;
    }
    const bool is_negative = !consume(suffix, "+") && consume(suffix, "-");
    if (!is_digits(suffix) || suffix.size() > 4) {
        return std::nullopt;
    }
    number.exponent += (is_negative ? -1 : 1) * int(*parse_integer(suffix));
    return Quantity::Format::exponent;
}

Quantity negated(const Quantity &value) {
    return value.nanos ? Quantity{-1 - value.whole, nanos_per_unit - value.nanos} : Quantity{-value.whole, 0};
}

// Rounds to nano-units, up or down.
Quantity rounded_to_nanos(const ExactDecimal &number, bool up) {
    const int count = int(number.digits.size()), point = count + number.exponent;
    const auto digit = [&](int at) { return at >= 0 && at < count ? number.digits[size_t(at)] - '0' : 0; };
    Quantity value;
    for (int at = 0; at < point && (at < count || value.whole); at++) {
        if (value.whole > (INT64_MAX - 1 - digit(at)) / 10) {
            return {INT64_MAX, 0};
        }
        value.whole = value.whole * 10 + digit(at);
    }
    for (int at = point; at < point + 9; at++) {
        value.nanos = value.nanos * 10 + uint32_t(digit(at));
    }
    if (up && number.digits.find_first_not_of('0', size_t(std::max(point + 9, 0))) != std::string::npos) {
        value += Quantity{0, 1};
    }
    return value;
}

std::string with_binary_suffix(std::string number, size_t power) {
    if (power) {
        number += binary_prefixes[power - 1];
        number += 'i';
    }
    return number;
}

} // namespace

std::optional<Quantity> Quantity::parse(std::string_view text, Format *format) {
    if (text.size() > quantity_chars) {
        return std::nullopt;
    }
    const bool is_negative = !consume(text, "+") && consume(text, "-");
    ExactDecimal number{std::string(consume_digits(text))};
    if (consume(text, ".")) {
        const std::string_view fraction = consume_digits(text);
        number.digits += fraction;
        number.exponent = -int(fraction.size());
    }
    const auto family = number.digits.empty() ? std::nullopt : apply_suffix(text, number);
    if (!family) {
        return std::nullopt;
    }
    if (format) {
        *format = *family;
    }
    const Quantity magnitude = rounded_to_nanos(number, !is_negative);
    return is_negative ? negated(magnitude) : magnitude;
}

Quantity Quantity::of(std::string_view text) {
    return parse(text).value_or(Quantity{});
}

int64_t Quantity::to_millis() const {
    constexpr int64_t largest = INT64_MAX / 1000 - 1;
    if (whole > largest || whole < -largest) {
        return whole > 0 ? INT64_MAX : -INT64_MAX;
    }
    return whole * 1000 + (nanos + 999'999) / 1'000'000;
}

Quantity &Quantity::operator+=(const Quantity &other) {
    nanos += other.nanos;
    int64_t sum = 0;
    if (__builtin_add_overflow(whole, other.whole + nanos / nanos_per_unit, &sum) || sum == INT64_MAX ||
        sum == INT64_MIN) {
        return *this = {other.whole < 0 ? -INT64_MAX : INT64_MAX, 0};
    }
    return *this = {sum, nanos % nanos_per_unit};
}

std::string Quantity::text(Format format) const {
    const Quantity magnitude = whole < 0 ? negated(*this) : *this;
    if (format == Format::binary && magnitude.whole >= 1024) {
        int64_t number = to_int();
        size_t power = 0;
        for (; number % 1024 == 0; power++) {
            number /= 1024;
        }
        return with_binary_suffix(decimal(number), power);
    }
    if (!whole && !nanos) {
        return "0";
    }
    std::string digits = decimal(magnitude.whole);
    digits.append(decimal(nanos_per_unit + magnitude.nanos), 1);
    digits.replace(0, digits.find_first_not_of('0'), whole < 0 ? "-" : "");
    int exponent = -9;
    for (; digits.ends_with("000"); exponent += 3) {
        digits.resize(digits.size() - 3);
    }
    if (exponent && format == Format::exponent) {
        digits += 'e';
        digits += decimal(exponent);
    } else if (exponent) {
        digits += decimal_prefixes[size_t(exponent + 9) / 3];
    }
    return digits;
}

std::string canonical_quantity(std::string_view text) {
    Quantity::Format format{};
    const auto value = Quantity::parse(text, &format);
    return value ? value->text(format) : std::string();
}

std::string human_bytes(int64_t bytes) {
    if (bytes < 1024) {
        return decimal(bytes);
    }
    size_t power = 0;
    uint64_t unit = 1;
    for (; uint64_t(bytes) / unit >= 1024; power++) {
        unit *= 1024;
    }
    const uint64_t scaled = uint64_t(bytes) % unit * 10;
    auto tenths = uint32_t(uint64_t(bytes) / unit * 10 + scaled / unit);
    tenths += scaled % unit + tenths % 2 > unit / 2; // half to even
    std::string number = decimal(tenths / 10);
    if (tenths % 10) {
        number += '.';
        number += char('0' + tenths % 10);
    }
    return with_binary_suffix(std::move(number), power);
}

} // namespace kube32
