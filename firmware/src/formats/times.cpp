#include "kube32/formats/times.hpp"

#include "kube32/formats/strings.hpp"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <numeric>

namespace kube32 {
namespace {

constexpr int64_t micros_per_second = 1'000'000;
constexpr size_t duration_chars = 64;

// Reads a number of exactly `width` digits and the separator after it; -1 if either is missing.
int timestamp_field(std::string_view &text, size_t width, const char *separator) {
    const std::string_view digits = consume_digits(text);
    return digits.size() == width && consume(text, separator) ? int(*parse_integer(digits)) : -1;
}

// The digits after a decimal point, times `scale`, rounded down.
int64_t scaled_fraction(std::string_view digits, int64_t scale) {
    int64_t value = 0;
    for (size_t at = digits.size(); at--;) {
        value = (value + (digits[at] - '0') * scale) / 10;
    }
    return value;
}

std::optional<int> zone_offset_s(std::string_view zone) {
    if (zone == "Z") {
        return 0;
    }
    const int sign = consume(zone, "+") ? 1 : consume(zone, "-") ? -1 : 0;
    const int hours = timestamp_field(zone, 2, ":"), minutes = timestamp_field(zone, 2, "");
    if (!sign || hours < 0 || minutes < 0 || hours * 60 + minutes >= 24 * 60 || !zone.empty()) {
        return std::nullopt;
    }
    return sign * (hours * 60 + minutes) * 60;
}

// Reads the unit of a duration; 0 if there is none.
int64_t duration_unit_ns(std::string_view &text) {
    static constexpr struct {
        const char *name;
        int64_t ns;
    } units[] = {{"ns", 1},
                 {"us", 1000},
                 {"µs", 1000},
                 {"ms", 1'000'000},
                 {"s", 1'000'000'000},
                 {"m", 60'000'000'000},
                 {"h", 3'600'000'000'000}};
    for (const auto &unit : units) {
        if (consume(text, unit.name)) {
            return unit.ns;
        }
    }
    return 0;
}

} // namespace

// This avoids std::chrono::year, whose ok() compares an int16_t with -32768. Espressif's GCC 14.2 can compile
// such a comparison to a 16-bit load from the instruction bus, which crashes.
std::optional<int32_t> unix_days(int year, int month, int day) {
    if (year < 1 || year > 9999 || month < 1 || month > 12 || day < 1) {
        return std::nullopt;
    }
    const bool is_leap_year = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    const int february = is_leap_year ? 29 : 28;
    const int month_days[] = {31, february, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    if (day > month_days[month - 1]) {
        return std::nullopt;
    }
    constexpr int days_before_1970 = 719'162;
    const int past_years = year - 1;
    const int leap_days = past_years / 4 - past_years / 100 + past_years / 400;
    const int days_in_year = std::accumulate(month_days, month_days + month - 1, day - 1);
    return past_years * 365 + leap_days + days_in_year - days_before_1970;
}

std::optional<int64_t> unix_micros(std::string_view text) {
    const int year = timestamp_field(text, 4, "-"), month = timestamp_field(text, 2, "-"),
              day = timestamp_field(text, 2, "T"), hour = timestamp_field(text, 2, ":"),
              minute = timestamp_field(text, 2, ":"), second = timestamp_field(text, 2, "");
    const std::string_view fraction = consume(text, ".") ? consume_digits(text) : "0";
    const auto offset_s = zone_offset_s(text);
    const auto days = unix_days(year, month, day);
    if (!days || unsigned(hour) > 23 || unsigned(minute) > 59 || unsigned(second) > 59 || fraction.empty() ||
        fraction.size() > 9 || !offset_s) {
        return std::nullopt;
    }
    const int64_t seconds = int64_t(*days) * 86400 + (hour * 3600 + minute * 60 + second - *offset_s);
    if (!fits_rfc3339(seconds)) {
        return std::nullopt;
    }
    return seconds * micros_per_second + scaled_fraction(fraction, micros_per_second);
}

std::optional<int64_t> unix_seconds(std::string_view timestamp) {
    const auto micros = unix_micros(timestamp);
    return micros ? std::optional(*micros / micros_per_second - (*micros % micros_per_second < 0)) : micros;
}

Timestamp::Timestamp(int64_t unix_s) {
    using namespace std::chrono;
    constexpr int64_t day_s = 86400;
    const int64_t in_day = (unix_s % day_s + day_s) % day_s;
    const year_month_day date(sys_days(days((unix_s - in_day) / day_s)));
    append(int(date.year()), 4);
    const int64_t parts[] = {unsigned(date.month()), unsigned(date.day()), in_day / 3600, in_day / 60 % 60,
                             in_day % 60};
    static constexpr char before[] = "--T::";
    for (size_t i = 0; i < std::size(parts); i++) {
        text_[size_++] = before[i];
        append(parts[i], 2);
    }
}

void Timestamp::append(int64_t value, int width) {
    char digits[20];
    const auto end = std::to_chars(digits, digits + sizeof digits, value);
    for (auto size = int(end.ptr - digits); size < width; size++) {
        text_[size_++] = '0';
    }
    size_ = size_t(std::copy(digits, end.ptr, text_ + size_) - text_);
}

Timestamp Timestamp::of_seconds(int64_t unix_s) {
    Timestamp made(unix_s);
    made.text_[made.size_++] = 'Z';
    return made;
}

Timestamp Timestamp::of_micros(int64_t unix_us) {
    const int64_t fraction = (unix_us % micros_per_second + micros_per_second) % micros_per_second;
    Timestamp made((unix_us - fraction) / micros_per_second);
    made.text_[made.size_++] = '.';
    made.append(fraction, 6);
    made.text_[made.size_++] = 'Z';
    return made;
}

std::string rfc3339(int64_t unix_s) {
    return std::string(Timestamp::of_seconds(unix_s).text());
}

std::string rfc3339_micro(int64_t unix_us) {
    return std::string(Timestamp::of_micros(unix_us).text());
}

std::optional<int64_t> parse_duration_ms(std::string_view text) {
    if (text == "0") {
        return 0;
    }
    if (text.empty() || text.size() > duration_chars) {
        return std::nullopt;
    }
    constexpr int64_t longest_ns = int64_t(1) << 61;
    int64_t total_ns = 0;
    while (!text.empty()) {
        const std::string_view whole = consume_digits(text);
        const std::string_view fraction = consume(text, ".") ? consume_digits(text) : "";
        const int64_t unit_ns = duration_unit_ns(text);
        if (!unit_ns || (whole.empty() && fraction.empty())) {
            return std::nullopt;
        }
        const int64_t count = whole.empty() ? 0 : parse_integer(whole).value_or(longest_ns);
        total_ns += std::min(count, longest_ns / unit_ns) * unit_ns + scaled_fraction(fraction, unit_ns);
        total_ns = std::min(total_ns, longest_ns);
    }
    return total_ns / 1'000'000;
}

std::string human_duration(int64_t seconds) {
    if (seconds < 0) {
        return seconds < -1 ? "<invalid>" : "0s";
    }
    constexpr int32_t minute = 60, hour = 3600, day = 86400, year = 365 * day;
    // Each unit is used from `from_s` on, together with the next smaller one below `alone_from_s`.
    static constexpr struct {
        char name;
        int32_t size_s, from_s, alone_from_s;
    } units[] = {{'y', year, 2 * year, 8 * year},
                 {'d', day, 2 * day, 8 * day},
                 {'h', hour, 3 * hour, 8 * hour},
                 {'m', minute, 2 * minute, 10 * minute},
                 {'s', 1, 0, 0}};
    const auto *unit = units;
    while (seconds < unit->from_s) {
        unit++;
    }
    std::string age = decimal(seconds / unit->size_s);
    age += unit->name;
    if (seconds < unit->alone_from_s && seconds % unit->size_s >= unit[1].size_s) {
        age += decimal(seconds % unit->size_s / unit[1].size_s);
        age += unit[1].name;
    }
    return age;
}

} // namespace kube32
