// An image that may find PSRAM starts with a data cache of 64 KiB. If it finds none, half of that SRAM
// returns to the heap, where pods need it.
#include "heap.hpp"
#include "switches.hpp"

#include <sdkconfig.h>

#if CONFIG_SPIRAM && CONFIG_ESP32S3_DATA_CACHE_64KB

#include <esp32s3/rom/cache.h>
#include <esp_attr.h>
#include <esp_heap_caps.h>
#include <esp_heap_caps_init.h>

namespace {

constexpr uint32_t bank_bytes = kube32::board::cache_bank_bytes;
constexpr intptr_t lower_bank = 0x3FCF0000; // the smaller cache uses only the upper one

bool is_lower_bank_free;

} // namespace

extern "C" void rom_config_data_cache_mode(uint32_t bytes, uint8_t ways, uint8_t line_bytes);
extern "C" esp_err_t __real_esp_psram_init();

// ESP-IDF calls this on one core, before interrupts and the heap exist. Without PSRAM no cache line is dirty.
extern "C" IRAM_ATTR esp_err_t __wrap_esp_psram_init() {
    const esp_err_t error = __real_esp_psram_init();
    if (error != ESP_OK && kube32::board::may_use_early(kube32::node::technique::cache_resize)) {
        const uint32_t autoload = Cache_Suspend_DCache();
        rom_config_data_cache_mode(bank_bytes, CONFIG_ESP32S3_DCACHE_ASSOCIATED_WAYS,
                                   CONFIG_ESP32S3_DATA_CACHE_LINE_SIZE);
        Cache_Resume_DCache(autoload);
        is_lower_bank_free = true;
    }
    return error;
}

void kube32::board::add_unused_cache_to_heap() {
    constexpr uint32_t capabilities =
        MALLOC_CAP_DEFAULT | MALLOC_CAP_8BIT | MALLOC_CAP_32BIT | MALLOC_CAP_INTERNAL | MALLOC_CAP_DMA;
    // Second choice, as in an image with the smaller cache.
    constexpr uint32_t by_priority[] = {0, capabilities, 0};
    if (is_lower_bank_free) {
        heap_caps_add_region_with_caps(by_priority, lower_bank, lower_bank + bank_bytes);
    }
}

#else

void kube32::board::add_unused_cache_to_heap() {}

#endif
