// What is free of the chip's memory.
#include "heap.hpp"

#include "frame_memory.hpp"
#include "switches.hpp"

#include "kube32/generated/board.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/platform/files.hpp"

#include <esp_heap_caps.h>
#include <freertos/FreeRTOS.h>
#include <freertos/task.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <vector>

namespace kube32 {

namespace {

constexpr uint32_t internal = MALLOC_CAP_INTERNAL | MALLOC_CAP_8BIT;
constexpr uint32_t external = MALLOC_CAP_SPIRAM;

// ESP-IDF's own minimum adds up those of the regions, which occur at different times.
std::atomic<size_t> least_internal_bytes = SIZE_MAX;
// At least this much can be allocated before there is a new minimum. It saves most calls of the hook the sum.
std::atomic<int32_t> above_least_bytes = 0;

std::string number(size_t value) {
    std::string text;
    Field(static_cast<unsigned long>(value)).append_to(text);
    return text;
}

} // namespace

// After each allocation, on any task.
extern "C" void esp_heap_trace_alloc_hook(void *, size_t size, uint32_t) {
    constexpr size_t most_overhead_bytes = 32;
    if ((above_least_bytes -= int32_t(size + most_overhead_bytes)) >= 0) {
        return;
    }
    const size_t free = heap_caps_get_free_size(internal);
    size_t least = least_internal_bytes;
    while (free < least && !least_internal_bytes.compare_exchange_weak(least, free)) {
    }
    above_least_bytes = int32_t(free - std::min(free, least));
}

namespace board {

size_t free_external_bytes() {
    return heap_caps_get_free_size(external);
}

size_t psram_bytes() {
    constexpr size_t mebibyte = 1 << 20; // the heap is slightly smaller than the PSRAM
    return (heap_caps_get_total_size(external) + mebibyte - 1) / mebibyte * mebibyte;
}

size_t pod_memory_bytes() {
    const size_t psram = psram_bytes();
    const uint64_t own = limits::node_psram_own_bytes + limits::pod_stack_bytes;
    if (psram != 0) {
        return size_t(std::min<uint64_t>(limits::node_memory_bytes, psram - own));
    }
    // The pods give up the memory that a disabled technique would have saved.
    constexpr size_t rtc_bytes = (frame_slots * frame_slot_bytes + driver_memory_bytes + 1023) / 1024 * 1024;
    size_t forgone = is_disabled(node::technique::rtc_buffers) ? rtc_bytes : 0;
    forgone += is_disabled(node::technique::cache_resize) ? cache_bank_bytes : 0;
    return internal_pod_bytes - std::min<size_t>(forgone, internal_pod_bytes);
}

size_t largest_internal_bytes() {
    return heap_caps_get_largest_free_block(internal);
}

kubelet::Facts heap_facts() {
    kubelet::Facts facts{{"internalFreeBytes", number(heap_caps_get_free_size(internal))},
                         {"internalLeastFreeBytes", number(least_internal_bytes)},
                         {"internalLargestBytes", number(largest_internal_bytes())}};
    if (heap_caps_get_total_size(external) != 0) {
        facts.emplace_back("externalFreeBytes", number(free_external_bytes()));
        facts.emplace_back("externalLeastFreeBytes", number(heap_caps_get_minimum_free_size(external)));
        facts.emplace_back("externalLargestBytes", number(heap_caps_get_largest_free_block(external)));
    }
    return facts;
}

kubelet::Facts task_facts() {
    std::vector<TaskStatus_t> tasks(uxTaskGetNumberOfTasks() + 2);
    configRUN_TIME_COUNTER_TYPE ran = 0;
    tasks.resize(uxTaskGetSystemState(tasks.data(), tasks.size(), &ran));
    kubelet::Facts facts;
    for (const TaskStatus_t &task : tasks) {
        facts.emplace_back(task.pcTaskName, "stackFreeBytes " + number(task.usStackHighWaterMark) + " " +
                                                number(size_t(task.ulRunTimeCounter / 1000)) + " ms");
    }
    return facts;
}

void tell_heap(std::string_view stage) {
    std::string line("boot: ");
    line += stage;
    for (const auto &[name, value] : heap_facts()) {
        line += ' ' + name + '=' + value;
    }
    platform::print(line + "\n");
    platform::flush();
}

} // namespace board

namespace platform {

uint64_t heap_used() {
    return heap_caps_get_total_size(MALLOC_CAP_DEFAULT) - heap_caps_get_free_size(MALLOC_CAP_DEFAULT);
}

uint64_t heap_largest_free() {
    return heap_caps_get_largest_free_block(MALLOC_CAP_DEFAULT);
}

size_t heap_free_bytes() {
    return heap_caps_get_free_size(MALLOC_CAP_DEFAULT);
}

// ESP-IDF finds its largest free block by walking all blocks. An allocation takes constant time.
bool heap_has_block(size_t bytes) {
    void *volatile block = std::malloc(bytes); // the compiler must not remove the call
    const bool is_there = block != nullptr;
    std::free(block);
    return is_there;
}

} // namespace platform

} // namespace kube32
