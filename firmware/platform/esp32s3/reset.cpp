// Translates ESP-IDF's reset reasons, and remembers a brownout.
#include "reset.hpp"

#include <esp_app_desc.h>
#include <esp_attr.h>
#include <esp_system.h>

#include <cstring>
#include <utility>

namespace kube32::board {

namespace {

RTC_NOINIT_ATTR uint32_t last_image; // survives a reset, and is random after a power cut
RTC_NOINIT_ATTR uint32_t supply;
constexpr uint32_t weak_supply = 0x4B333242;    // "K32B": there has been a brownout since power-on
constexpr uint32_t retried_supply = 0x4B333252; // "K32R": full power again, because the lower gave no link
constexpr uint32_t failed_supply = 0x4B333246;  // "K32F": that ended in another brownout

} // namespace

bool has_reduced_power() {
    return supply == weak_supply || supply == failed_supply;
}

bool request_full_power() {
    const bool may_try = supply == weak_supply;
    supply = may_try ? retried_supply : supply;
    return may_try;
}

extern "C" esp_reset_reason_t __real_esp_reset_reason();

// ESP-IDF lowers the transmit power only in the boot after a brownout. This keeps it low in later
// boots, or each restart would repeat the brownout, and so roll back every OTA update.
extern "C" esp_reset_reason_t __wrap_esp_reset_reason() {
    return has_reduced_power() ? ESP_RST_BROWNOUT : __real_esp_reset_reason();
}

node::Reset read_reset() {
    uint32_t image = 0;
    std::memcpy(&image, esp_app_get_description()->app_elf_sha256, sizeof image);
    const bool is_new_image = std::exchange(last_image, image) != image;
    switch (__real_esp_reset_reason()) {
    case ESP_RST_POWERON:
        supply = 0;
        return node::Reset::power_on;
    case ESP_RST_SW:
        return node::Reset::software;
    case ESP_RST_USB:
        return node::Reset::usb;
    case ESP_RST_PANIC:
    case ESP_RST_CPU_LOCKUP:
        return node::Reset::panic;
    case ESP_RST_WDT: // also the RTC watchdog, with which a flash over the chip's USB port ends
        return is_new_image ? node::Reset::flash : node::Reset::watchdog;
    case ESP_RST_INT_WDT:
    case ESP_RST_TASK_WDT:
        return node::Reset::watchdog;
    case ESP_RST_BROWNOUT:
    case ESP_RST_PWR_GLITCH:
        supply = supply == retried_supply || supply == failed_supply ? failed_supply : weak_supply;
        return node::Reset::brownout;
    default:
        return node::Reset::other;
    }
}

} // namespace kube32::board
