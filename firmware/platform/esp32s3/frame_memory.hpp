// Memory for received Wi-Fi frames and the driver's tables on a board without PSRAM.
//
// A request frees its memory only when its response arrives, so receiving must not depend on the heap. Frames
// have fixed slots in RTC memory, which is not part of it. Those that find no slot use the heap.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace kube32::board {

// A full segment, with its headers and its pbuf.
inline constexpr size_t frame_slot_bytes = 616;
inline constexpr size_t frame_slots = 12;
// The driver of ESP-IDF 5.5 asks for this size for every frame above 500 bytes.
inline constexpr size_t driver_buffer_bytes = 1700;
// That buffer, the driver's settings, and three of its buffers for management frames.
inline constexpr size_t driver_memory_bytes = driver_buffer_bytes + 4368 + 3 * 600;

// Before the first allocation. Without this call, every block comes from the heap.
void use_frame_memory(std::span<uint8_t> for_frames, std::span<uint8_t> for_driver);

// For the copy that lwIP holds. nullptr without memory.
void *allocate_frame(size_t bytes);
// The driver's allocator. Only its buffer for a large frame has a slot.
void *allocate_for_driver(size_t bytes);
// The driver's allocator while it is initialized. Blocks are zeroed, and their RTC memory is never reused.
void *allocate_driver_table(size_t bytes);
// Frees a block of these functions or of `malloc`, on any task.
void free_frame(void *block);

} // namespace kube32::board
