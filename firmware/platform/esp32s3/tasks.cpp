// Tasks of FreeRTOS, and its mutexes.
#include "tasks.hpp"

#include "kube32/platform/files.hpp"
#include "kube32/platform/mutex.hpp"

#include <esp_heap_caps.h>
#include <esp_system.h>
#include <freertos/FreeRTOS.h>
#include <freertos/idf_additions.h>
#include <freertos/semphr.h>
#include <freertos/task.h>

#include <string>

namespace kube32::board {

void start_task(const Task &task, void (*work)(void *), void *argument) {
    const uint32_t where = task.is_external ? MALLOC_CAP_SPIRAM : MALLOC_CAP_INTERNAL;
    const BaseType_t core = task.core == any_core ? tskNO_AFFINITY : task.core;
    if (xTaskCreatePinnedToCoreWithCaps(work, task.name, task.stack_bytes, argument, task.priority, nullptr,
                                        core, where | MALLOC_CAP_8BIT) != pdPASS) {
        platform::print_error(std::string(task.name) + ": cannot allocate the task's stack\n");
        esp_restart();
    }
}

} // namespace kube32::board

namespace kube32 {

Mutex::Mutex() : handle_(xSemaphoreCreateRecursiveMutex()) {}

Mutex::~Mutex() {
    vSemaphoreDelete(static_cast<SemaphoreHandle_t>(handle_));
}

const void *current_thread() {
    return xTaskGetCurrentTaskHandle();
}

void Mutex::lock() {
    xSemaphoreTakeRecursive(static_cast<SemaphoreHandle_t>(handle_), portMAX_DELAY);
}

void Mutex::unlock() {
    xSemaphoreGiveRecursive(static_cast<SemaphoreHandle_t>(handle_));
}

} // namespace kube32
