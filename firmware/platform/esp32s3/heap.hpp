// Facts about the chip's memory, for the console and the log of a boot.
#pragma once

#include "kube32/kubelet/kubelet.hpp"

namespace kube32::board {

inline constexpr uint32_t cache_bank_bytes = 32 * 1024;

// Once, at boot (data_cache.cpp).
void add_unused_cache_to_heap();
size_t psram_bytes();
size_t free_external_bytes();
// The size of the pool for pods. kube32-sim gives a simulated board the same (sim/boards.py).
size_t pod_memory_bytes();
size_t largest_internal_bytes();
kubelet::Facts heap_facts();
// Each task with what its stack has left at the least, and its processor time.
kubelet::Facts task_facts();
// Prints what is free at a stage of the boot.
void tell_heap(std::string_view stage);

} // namespace kube32::board
