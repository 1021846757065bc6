#include "rtc_memory.hpp"

#include "frame_memory.hpp"

#include <sdkconfig.h>
#include <soc/soc.h>

// NOLINTBEGIN(bugprone-reserved-identifier,performance-no-int-to-ptr): the linker script sets the addresses
extern "C" uint8_t _rtc_force_slow_end[], _rtc_force_fast_end[], _rtc_reserved_start[];

namespace kube32::board {

namespace {

// ESP-IDF uses the last bytes of an ESP32's slow memory, and earlier firmware may have left data in the first
// 7,440.
constexpr uintptr_t retained_address = SOC_RTC_DATA_HIGH - 512;
static_assert(sizeof(Retained) <= 256);

std::span<uint8_t> between(uint8_t *start, uintptr_t end) {
    const auto address = reinterpret_cast<uintptr_t>(start);
    return {start, end > address ? end - address : 0};
}

} // namespace

Retained &retained() {
    return *reinterpret_cast<Retained *>(retained_address);
}

std::span<uint8_t> free_slow_rtc_memory() {
    return between(_rtc_force_slow_end, retained_address);
}

std::span<uint8_t> free_fast_rtc_memory() {
#if CONFIG_IDF_TARGET_ESP32 || CONFIG_ESP_SYSTEM_ALLOW_RTC_FAST_MEM_AS_HEAP ||                               \
    CONFIG_ESP32S3_RTCDATA_IN_FAST_MEM
    // Only one core can reach that memory, or the board file has given it to ESP-IDF.
    alignas(4) static std::array<uint8_t, driver_memory_bytes> substitute;
    return substitute;
#else
    return between(_rtc_force_fast_end, reinterpret_cast<uintptr_t>(_rtc_reserved_start));
#endif
}

} // namespace kube32::board
// NOLINTEND(bugprone-reserved-identifier,performance-no-int-to-ptr)
