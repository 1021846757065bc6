// Boots with PSRAM if there is an argument, and prints what happens to the data cache and the heap.
#include <idf.h>

#include <cstdio>

namespace kube32::board {
void add_unused_cache_to_heap();
}

namespace {
bool has_psram;
}

extern "C" esp_err_t __wrap_esp_psram_init();
extern "C" esp_err_t __real_esp_psram_init() {
    return has_psram ? ESP_OK : ESP_FAIL;
}
extern "C" void rom_config_data_cache_mode(uint32_t bytes, uint8_t, uint8_t) {
    std::printf("cache %u\n", bytes);
}
uint32_t Cache_Suspend_DCache() {
    std::puts("suspend");
    return 0;
}
void Cache_Resume_DCache(uint32_t) {
    std::puts("resume");
}
esp_err_t heap_caps_add_region_with_caps(const uint32_t[], intptr_t start, intptr_t end) {
    std::printf("heap %lx %lx\n", long(start), long(end));
    return ESP_OK;
}

int main(int count, char **) {
    has_psram = count > 1;
    __wrap_esp_psram_init();
    kube32::board::add_unused_cache_to_heap();
}
