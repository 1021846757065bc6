// Keeps mapped flash correct in Espressif's QEMU. Only emulated ESP32-S3 images have this file.
//
// QEMU's esp32s3 machine has one copy of each 64 KiB flash page. It loads the copy when an MMU entry changes
// to that page, and overwrites it with garbage when an entry for that page becomes invalid.
//
// ESP-IDF calls both functions with the cache off and the other core stopped.
#include <esp_attr.h>
#include <soc/ext_mem_defs.h>
#include <soc/soc.h>

#include <cstddef>
#include <cstdint>

namespace {

constexpr uint32_t mmu_page_bytes = 65536;

} // namespace

// NOLINTBEGIN(bugprone-reserved-identifier): the linker sets the names
extern "C" {

void __real_mmu_hal_unmap_region(uint32_t mmu, uint32_t address, uint32_t size);
bool __real_spi_flash_check_and_flush_cache(size_t offset, size_t size);

// Another entry may still map the page, as when the running image is hashed or verified. QEMU leaves the copy
// alone if the entry refers to PSRAM when it becomes invalid.
IRAM_ATTR void __wrap_mmu_hal_unmap_region(uint32_t mmu, uint32_t address, uint32_t size) {
    const uint32_t start = address & SOC_MMU_VADDR_MASK;
    for (uint32_t index = start / mmu_page_bytes; index * mmu_page_bytes < start + size; index++) {
        REG_WRITE(DR_REG_MMU_TABLE + 4 * index, SOC_MMU_ACCESS_SPIRAM);
    }
    __real_mmu_hal_unmap_region(mmu, address, size);
}

// This follows every write and erase. QEMU ignores cache invalidation, so change each affected entry and
// restore it.
IRAM_ATTR bool __wrap_spi_flash_check_and_flush_cache(size_t offset, size_t size) {
    for (uint32_t index = 0; index < SOC_MMU_ENTRY_NUM; index++) {
        const uint32_t entry = REG_READ(DR_REG_MMU_TABLE + 4 * index);
        const uint32_t page_start = (entry & SOC_MMU_VALID_VAL_MASK) * mmu_page_bytes;
        const bool maps_flash = (entry & (SOC_MMU_INVALID | SOC_MMU_ACCESS_SPIRAM)) == 0;
        if (maps_flash && page_start < offset + size && offset < page_start + mmu_page_bytes) {
            REG_WRITE(DR_REG_MMU_TABLE + 4 * index, SOC_MMU_ACCESS_SPIRAM);
            REG_WRITE(DR_REG_MMU_TABLE + 4 * index, entry);
        }
    }
    return __real_spi_flash_check_and_flush_cache(offset, size);
}

} // extern "C"
// NOLINTEND(bugprone-reserved-identifier)
