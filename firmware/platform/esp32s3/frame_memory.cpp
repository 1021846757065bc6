#include "frame_memory.hpp"

#include <esp_attr.h>
#include <sdkconfig.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <cstring>

#ifdef CONFIG_IDF_TARGET_ESP32 // only one of its cores can reach the fast RTC memory
#define KUBE32_FAST_RTC
#else
#define KUBE32_FAST_RTC RTC_FAST_ATTR
#endif

namespace kube32::board {

namespace {

// The driver of ESP-IDF 5.5 asks for this size for every frame above 500 bytes.
constexpr size_t driver_buffer_bytes = 1700;
// Its settings, and three of its buffers for management frames.
constexpr size_t driver_table_bytes = 4368 + 3 * 600;
constexpr size_t least_table_bytes = 512;
constexpr size_t driver_slot = frame_slots;

// Not RTC_NOINIT_ATTR, which could move the record that reset.cpp shares with other versions.
alignas(4) RTC_SLOW_ATTR uint8_t frame_memory[frame_slots][frame_slot_bytes];
alignas(4) KUBE32_FAST_RTC uint8_t driver_memory[driver_buffer_bytes + driver_table_bytes];
std::atomic<uint32_t> taken_slots;
std::atomic<size_t> next_table = driver_buffer_bytes;

bool take_slot(size_t slot) {
    const uint32_t bit = 1U << slot;
    return (taken_slots.fetch_or(bit) & bit) == 0;
}

void *take_table(size_t bytes) {
    size_t offset = next_table;
    if (bytes < least_table_bytes || bytes > sizeof driver_memory - offset) {
        return nullptr;
    }
    const bool is_taken = next_table.compare_exchange_strong(offset, offset + (bytes + 3) / 4 * 4);
    return is_taken ? &driver_memory[offset] : nullptr;
}

size_t offset_in(const void *memory, const void *block) {
    return reinterpret_cast<uintptr_t>(block) - reinterpret_cast<uintptr_t>(memory);
}

} // namespace

void *allocate_frame(size_t bytes) {
    for (size_t slot = 0; slot < frame_slots && bytes <= frame_slot_bytes; slot++) {
        if (take_slot(slot)) {
            return frame_memory[slot];
        }
    }
    return std::malloc(bytes);
}

void *allocate_for_driver(size_t bytes) {
    return bytes == driver_buffer_bytes && take_slot(driver_slot) ? driver_memory : std::malloc(bytes);
}

void *allocate_driver_table(size_t bytes) {
    void *block = take_table(bytes);
    return block != nullptr ? std::memset(block, 0, bytes) : std::calloc(1, bytes);
}

void free_frame(void *block) {
    if (const size_t offset = offset_in(frame_memory, block); offset < sizeof frame_memory) {
        taken_slots &= ~(1U << offset / frame_slot_bytes);
    } else if (block == driver_memory) {
        taken_slots &= ~(1U << driver_slot);
    } else if (offset_in(driver_memory, block) >= sizeof driver_memory) {
        std::free(block);
    }
}

} // namespace kube32::board
