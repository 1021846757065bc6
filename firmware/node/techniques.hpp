// Techniques of a chip's firmware that the console setting DISABLE turns off, to isolate a hardware fault.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kube32::node {

// A set of the following bits. Different versions share them through RTC memory, so they never change.
using Techniques = uint32_t;

namespace technique {
inline constexpr Techniques rtc_buffers = 1;
inline constexpr Techniques cache_resize = 2;
inline constexpr Techniques fast_flash = 4;
inline constexpr Techniques wpa3 = 8;
inline constexpr Techniques native_code = 16;

// These run before the settings can be read.
inline constexpr Techniques early = cache_resize | fast_flash;
// A safe boot keeps WPA3, which its network may require.
inline constexpr Techniques dispensable = early | rtc_buffers;
inline constexpr Techniques all = dispensable | wpa3 | native_code;
} // namespace technique

inline constexpr std::string_view disable_setting = "disable";
// Its value is the build in which native code crashed. An empty DISABLE clears it.
inline constexpr std::string_view native_crash_setting = "native-crashed";

// Reads names that are separated by commas. Returns nothing if one is unknown.
std::optional<Techniques> parse_techniques(std::string_view names);
std::string technique_names(Techniques techniques);

} // namespace kube32::node
