// The wrappers for QEMU on a model of its esp32s3 MMU, in which a page holds one number. Prints what is read
// through the mappings, first without the wrappers and then with them.
#include <idf.h>

#include <array>
#include <cstdio>

namespace {
constexpr int garbage = -1;
std::array<uint32_t, SOC_MMU_ENTRY_NUM> entries;
std::array<int, 8> flash, copies;

void map(uint32_t index, uint32_t page) {
    REG_WRITE(DR_REG_MMU_TABLE + 4 * index, page);
}

int read(uint32_t index) {
    return copies.at(entries.at(index));
}

void run(void (*unmap)(uint32_t, uint32_t, uint32_t), bool (*flush)(size_t, size_t)) {
    entries.fill(SOC_MMU_INVALID);
    flash = {10, 11, 12, 13, 14, 15, 16, 17};
    map(0, 1); // the running image
    map(1, 2);
    map(20, 1); // its second mapping, which is removed again
    map(21, 2);
    unmap(0, 0x3C000000 + 20 * 65536, 2 * 65536);
    std::printf("image %d %d, unmapped %d; ", read(0), read(1),
                (entries[20] & entries[21]) == SOC_MMU_INVALID);
    map(30, 4); // a data partition, with a write that crosses a page boundary
    map(31, 5);
    map(32, 6);
    flash[4] = 24;
    flash[5] = 25;
    flush(5 * 65536 - 1, 2);
    std::printf("data %d %d %d\n", read(30), read(31), read(32));
}
} // namespace

uint32_t REG_READ(uint32_t address) {
    return entries.at((address - DR_REG_MMU_TABLE) / 4);
}

void REG_WRITE(uint32_t address, uint32_t value) {
    uint32_t &entry = entries.at((address - DR_REG_MMU_TABLE) / 4);
    if (value == entry) {
        return;
    }
    if ((value & SOC_MMU_INVALID) != 0 && (entry & SOC_MMU_ACCESS_SPIRAM) == 0) {
        copies.at(entry & SOC_MMU_VALID_VAL_MASK) = garbage;
    }
    if ((value & (SOC_MMU_INVALID | SOC_MMU_ACCESS_SPIRAM)) == 0) {
        copies.at(value) = flash.at(value);
    }
    entry = value;
}

// NOLINTBEGIN(bugprone-reserved-identifier): the linker sets the names
extern "C" void __wrap_mmu_hal_unmap_region(uint32_t mmu, uint32_t address, uint32_t size);
extern "C" bool __wrap_spi_flash_check_and_flush_cache(size_t offset, size_t size);

extern "C" void __real_mmu_hal_unmap_region(uint32_t, uint32_t address, uint32_t size) {
    for (uint32_t at = 0; at < size; at += 65536) {
        map(((address + at) & SOC_MMU_VADDR_MASK) / 65536, SOC_MMU_INVALID);
    }
}

extern "C" bool __real_spi_flash_check_and_flush_cache(size_t, size_t) {
    return true;
}
// NOLINTEND(bugprone-reserved-identifier)

int main() {
    run(__real_mmu_hal_unmap_region, __real_spi_flash_check_and_flush_cache);
    run(__wrap_mmu_hal_unmap_region, __wrap_spi_flash_check_and_flush_cache);
}
