// ESP-IDF slows the flash while it probes for PSRAM. The wrappers here correct two faults of that probe:
// - Before 5.5.5, the clock can change while a cache line is being filled, which corrupts that line.
// - If there is no PSRAM, the flash stays at 20 MHz.
// They run on one core, before interrupts and the heap exist.
#include "flash_clock.hpp"

#include "switches.hpp"

#include <sdkconfig.h>

#if CONFIG_IDF_TARGET_ESP32S3

#include <esp_attr.h>
#include <esp_err.h>
#include <esp_private/cache_utils.h>
#include <soc/spi_mem_reg.h>

#include <array>

std::optional<unsigned> kube32::board::flash_clock_mhz() {
    constexpr std::array<unsigned, 4> source_mhz{80, 120, 160, 240};
    const uint32_t source = REG_READ(SPI_MEM_CORE_CLK_SEL_REG(0)) & SPI_MEM_CORE_CLK_SEL;
    const uint32_t clock = REG_READ(SPI_MEM_CLOCK_REG(0));
    const uint32_t divider = (clock >> SPI_MEM_CLKCNT_N_S & SPI_MEM_CLKCNT_N) + 1;
    return source_mhz[source] / ((clock & SPI_MEM_CLK_EQU_SYSCLK) != 0 ? 1 : divider);
}

#if CONFIG_SPIRAM
// NOLINTBEGIN(bugprone-reserved-identifier): the linker sets the names
extern "C" {

void __real_mspi_timing_enter_low_speed_mode(bool with_spi1);
void __real_mspi_timing_enter_high_speed_mode(bool with_spi1);
void __real_mspi_timing_psram_tuning();
esp_err_t __real_esp_psram_impl_enable();

IRAM_ATTR void __wrap_mspi_timing_enter_low_speed_mode(bool with_spi1) {
    uint32_t state = 0;
    spi_flash_disable_cache(0, &state);
    __real_mspi_timing_enter_low_speed_mode(with_spi1);
    spi_flash_restore_cache(0, state);
}

// It must not be inlined into its caller below, which is in flash.
[[gnu::noinline]] IRAM_ATTR void __wrap_mspi_timing_enter_high_speed_mode(bool with_spi1) {
    uint32_t state = 0;
    spi_flash_disable_cache(0, &state);
    __real_mspi_timing_enter_high_speed_mode(with_spi1);
    spi_flash_restore_cache(0, state);
}

// The linker cannot wrap its clock changes. It runs from IRAM, so it suffices that the caches are idle first.
IRAM_ATTR void __wrap_mspi_timing_psram_tuning() {
    uint32_t state = 0;
    spi_flash_disable_cache(0, &state);
    spi_flash_restore_cache(0, state);
    __real_mspi_timing_psram_tuning();
}

esp_err_t __wrap_esp_psram_impl_enable() {
    const esp_err_t error = __real_esp_psram_impl_enable();
    if (error != ESP_OK && kube32::board::may_use_early(kube32::node::technique::fast_flash)) {
        __wrap_mspi_timing_enter_high_speed_mode(true);
    }
    return error;
}
}
// NOLINTEND(bugprone-reserved-identifier)
#endif

#else

std::optional<unsigned> kube32::board::flash_clock_mhz() {
    return std::nullopt;
}

#endif
