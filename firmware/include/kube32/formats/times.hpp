// Timestamps in RFC 3339, durations as users write them ("1m30s"), and ages as kubectl prints them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kube32 {

// Days since 1970-01-01; nothing if there is no such date in the years 1 to 9999.
std::optional<int32_t> unix_days(int year, int month, int day);
// Unix time, rounded down; nothing if the text is not a timestamp of the years 1 to 9999.
std::optional<int64_t> unix_micros(std::string_view timestamp);
std::optional<int64_t> unix_seconds(std::string_view timestamp);
// Whether a Unix time lies in those years.
constexpr bool fits_rfc3339(int64_t unix_s) {
    return unix_s >= -62'135'596'800 && unix_s <= 253'402'300'799;
}
// A Time of the API, "2026-01-02T03:04:05Z", and a MicroTime.
std::string rfc3339(int64_t unix_s);
std::string rfc3339_micro(int64_t unix_us);

// The same two forms, without a heap allocation.
class Timestamp {
  public:
    static Timestamp of_seconds(int64_t unix_s);
    static Timestamp of_micros(int64_t unix_us);
    std::string_view text() const { return {text_, size_}; }

  private:
    explicit Timestamp(int64_t unix_s);
    // Appends a number with at least `width` digits.
    void append(int64_t value, int width);

    char text_[40]; // the longest is "-292277-01-01T00:00:00.000000Z"
    size_t size_ = 0;
};

// A Go duration without a sign, rounded down and capped at 73 years; nothing if it is malformed.
std::optional<int64_t> parse_duration_ms(std::string_view text);
// "3m10s", "2d4h". One second in the future is "0s", more is "<invalid>".
std::string human_duration(int64_t seconds);

} // namespace kube32
