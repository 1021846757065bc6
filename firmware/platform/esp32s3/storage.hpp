// Work on the flash, for tasks whose stack is in external RAM.
//
// While flash is written or erased the caches are off, and external RAM is gone with them. So whoever calls
// esp_partition_*, esp_ota_* or nvs_* does it in here: a caller with an internal stack goes on at once,
// others wait while a task that has one works for them.
#pragma once

#include <type_traits>

namespace kube32::board {

// Before the first task with a stack in external RAM.
void start_storage();

void in_storage(void (*work)(void *), void *argument);

// Makes `in_storage` wait while a driver needs an interrupt that flash operations disable.
void postpone_storage_while(bool (*is_busy)());

template <class Work> void in_storage(Work &&work) {
    using Plain = std::remove_reference_t<Work>;
    in_storage([](void *argument) { (*static_cast<Plain *>(argument))(); }, &work);
}

} // namespace kube32::board
