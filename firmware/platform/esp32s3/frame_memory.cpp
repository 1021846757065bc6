#include "frame_memory.hpp"

#include <atomic>
#include <cstdlib>
#include <cstring>

namespace kube32::board {

namespace {

// Small blocks must stay in the heap: the driver releases one of them, a key, with plain `free`.
constexpr size_t least_table_bytes = 512;
constexpr size_t driver_slot = frame_slots;

// Each has its full size, or is empty.
std::span<uint8_t> frame_memory;
std::span<uint8_t> driver_memory;
std::atomic<uint32_t> taken_slots;
std::atomic<size_t> next_table = driver_buffer_bytes;

bool take_slot(size_t slot) {
    const uint32_t bit = 1U << slot;
    return (taken_slots.fetch_or(bit) & bit) == 0;
}

void *take_table(size_t bytes) {
    size_t offset = next_table;
    if (bytes < least_table_bytes || offset + bytes > driver_memory.size()) {
        return nullptr;
    }
    const bool is_taken = next_table.compare_exchange_strong(offset, offset + (bytes + 3) / 4 * 4);
    return is_taken ? &driver_memory[offset] : nullptr;
}

size_t offset_in(std::span<uint8_t> memory, const void *block) {
    return reinterpret_cast<uintptr_t>(block) - reinterpret_cast<uintptr_t>(memory.data());
}

} // namespace

void use_frame_memory(std::span<uint8_t> for_frames, std::span<uint8_t> for_driver) {
    const auto first = [](std::span<uint8_t> memory, size_t bytes) {
        return memory.first(memory.size() >= bytes ? bytes : 0);
    };
    frame_memory = first(for_frames, frame_slots * frame_slot_bytes);
    driver_memory = first(for_driver, driver_memory_bytes);
}

void *allocate_frame(size_t bytes) {
    const bool fits = bytes <= frame_slot_bytes && !frame_memory.empty();
    for (size_t slot = 0; slot < frame_slots && fits; slot++) {
        if (take_slot(slot)) {
            return &frame_memory[slot * frame_slot_bytes];
        }
    }
    return std::malloc(bytes);
}

void *allocate_for_driver(size_t bytes) {
    const bool fits = bytes == driver_buffer_bytes && !driver_memory.empty();
    return fits && take_slot(driver_slot) ? driver_memory.data() : std::malloc(bytes);
}

void *allocate_driver_table(size_t bytes) {
    void *block = take_table(bytes);
    return block != nullptr ? std::memset(block, 0, bytes) : std::calloc(1, bytes);
}

void free_frame(void *block) {
    if (const size_t offset = offset_in(frame_memory, block); offset < frame_memory.size()) {
        taken_slots &= ~(1U << offset / frame_slot_bytes);
    } else if (block == driver_memory.data()) {
        taken_slots &= ~(1U << driver_slot);
    } else if (offset_in(driver_memory, block) >= driver_memory.size()) {
        std::free(block);
    }
}

} // namespace kube32::board
