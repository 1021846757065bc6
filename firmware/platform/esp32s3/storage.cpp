// The task `k32_storage`.
#include "storage.hpp"

#include "tasks.hpp"

#include "kube32/generated/abi.hpp"
#include "kube32/generated/board.hpp"

#include <esp_cpu.h>
#include <esp_memory_utils.h>
#include <freertos/FreeRTOS.h>
#include <freertos/semphr.h>
#include <freertos/task.h>

namespace kube32::board {

namespace {

// All of it is internal, as the task's stack is.
SemaphoreHandle_t turn;
SemaphoreHandle_t wanted;
SemaphoreHandle_t done;
void (*work_now)(void *);
void *argument_now;
bool (*is_driver_busy)();

// Twice the longest infrared frame, so that a lost interrupt cannot stop the node.
constexpr TickType_t most_postponed_ticks = pdMS_TO_TICKS(2 * abi::K32_RMT_MAX_FRAME_US / 1000);

void wait_for_driver() {
    for (TickType_t ticks = 0; ticks < most_postponed_ticks && is_driver_busy && is_driver_busy(); ticks++) {
        vTaskDelay(1);
    }
}

void serve(void *) {
    while (true) {
        xSemaphoreTake(wanted, portMAX_DELAY);
        work_now(argument_now);
        xSemaphoreGive(done);
    }
}

} // namespace

void start_storage() {
    turn = xSemaphoreCreateMutex();
    wanted = xSemaphoreCreateBinary();
    done = xSemaphoreCreateBinary();
    const auto stack_bytes = has_signed_updates ? storage_signed_stack_bytes : storage_stack_bytes;
    start_task({"k32_storage", stack_bytes, 10, any_core, false}, serve, nullptr);
}

void postpone_storage_while(bool (*is_busy)()) {
    is_driver_busy = is_busy;
}

void in_storage(void (*work)(void *), void *argument) {
    wait_for_driver();
    if (!esp_ptr_external_ram(esp_cpu_get_sp())) {
        work(argument);
        return;
    }
    xSemaphoreTake(turn, portMAX_DELAY);
    work_now = work;
    argument_now = argument;
    xSemaphoreGive(wanted);
    xSemaphoreTake(done, portMAX_DELAY);
    xSemaphoreGive(turn);
}

} // namespace kube32::board
