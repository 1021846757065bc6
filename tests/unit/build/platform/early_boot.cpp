// Boots once for each argument, and prints a line with what happens to the flash clock, the cache and the
// heap. An argument names the reset, and may add "psram", "safe", "hang" and "=TECHNIQUES" for the setting
// DISABLE.
#include "platform/esp32s3/flash_clock.hpp"
#include "platform/esp32s3/rtc_memory.hpp"
#include "platform/esp32s3/switches.hpp"

#include <idf.h>

#include <cstdio>
#include <cstring>

#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

using namespace kube32;

namespace {

constexpr uint32_t divided_by_4 = 0x00030103;

const char *conditions;
board::Retained *rtc;
uint32_t clock_register = SPI_MEM_CLK_EQU_SYSCLK;
bool is_suspended;

bool has(const char *condition) {
    return std::strstr(conditions, condition) != nullptr;
}

void need_suspended_cache() {
    std::printf("%s", is_suspended ? "" : "corrupt, ");
}

} // namespace

namespace kube32::board {
void add_unused_cache_to_heap();
Retained &retained() {
    return *rtc;
}
} // namespace kube32::board

// NOLINTBEGIN(bugprone-reserved-identifier): the linker sets the names
extern "C" {
esp_err_t __wrap_esp_psram_init();
esp_err_t __wrap_esp_psram_impl_enable();
void __wrap_mspi_timing_enter_low_speed_mode(bool);
void __wrap_mspi_timing_enter_high_speed_mode(bool);

esp_err_t __real_esp_psram_init() {
    return __wrap_esp_psram_impl_enable();
}
esp_err_t __real_esp_psram_impl_enable() {
    __wrap_mspi_timing_enter_low_speed_mode(true);
    if (!has("psram")) {
        return ESP_FAIL;
    }
    __wrap_mspi_timing_enter_high_speed_mode(true);
    return ESP_OK;
}
void __real_mspi_timing_enter_low_speed_mode(bool) {
    need_suspended_cache();
    clock_register = divided_by_4;
}
void __real_mspi_timing_enter_high_speed_mode(bool) {
    need_suspended_cache();
    clock_register = SPI_MEM_CLK_EQU_SYSCLK;
}
void rom_config_data_cache_mode(uint32_t bytes, uint8_t, uint8_t) {
    need_suspended_cache();
    std::printf("cache %u, ", bytes);
}
}
// NOLINTEND(bugprone-reserved-identifier)

uint32_t REG_READ(uint32_t address) {
    return address == SPI_MEM_CLOCK_REG(0) ? clock_register : 0;
}
void spi_flash_disable_cache(uint32_t, uint32_t *) {
    is_suspended = true;
}
void spi_flash_restore_cache(uint32_t, uint32_t) {
    is_suspended = false;
}
uint32_t Cache_Suspend_DCache() {
    is_suspended = true;
    return 0;
}
void Cache_Resume_DCache(uint32_t) {
    is_suspended = false;
}
esp_err_t heap_caps_add_region_with_caps(const uint32_t[], intptr_t start, intptr_t end) {
    std::printf("heap %lx %lx, ", long(start), long(end));
    return ESP_OK;
}

static std::string boot() {
    if (has("power")) {
        std::memset(rtc, 0xA7, sizeof *rtc);
    }
    __wrap_esp_psram_init();
    board::add_unused_cache_to_heap();
    std::printf("%u MHz, ", board::flash_clock_mhz().value_or(0));
    if (has("hang") || is_suspended) {
        return "hangs";
    }
    const auto configured = node::parse_techniques(has("=") ? std::strchr(conditions, '=') + 1 : "");
    const auto reset = has("power")      ? node::Reset::power_on
                       : has("watchdog") ? node::Reset::watchdog
                                         : node::Reset::software;
    if (!board::apply_switches(configured.value_or(0), has("safe"), reset)) {
        return "restarts";
    }
    return "disabled=" + node::technique_names(board::disabled_techniques());
}

int main(int count, char **arguments) {
    void *shared = mmap(nullptr, sizeof *rtc, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    rtc = static_cast<board::Retained *>(shared);
    for (int i = 1; i < count; i++) {
        if (fork() == 0) { // only RTC memory survives
            conditions = arguments[i];
            std::puts(boot().c_str());
            return 0;
        }
        wait(nullptr);
    }
}
