#include "crash.hpp"

#include "rtc_memory.hpp"

#include <esp_app_desc.h>
#include <esp_cpu_utils.h>
#include <esp_debug_helpers.h>
#include <esp_memory_utils.h>
#include <esp_private/freertos_debug.h>
#include <esp_private/panic_internal.h>
#include <esp_system.h>
#include <freertos/FreeRTOS.h>
#include <freertos/task.h>
#include <xtensa_context.h>

#include <cstdio>
#include <cstring>
#include <utility>

namespace kube32::board {

namespace {

constexpr uint32_t crash_mark = 0x4B333243; // "K32C"

bool is_recorded;

// It runs in the panic handler, and so must neither allocate nor lock. The first call of a boot counts.
// `core` is negative for a cache error that cannot be traced to one.
void record_crash(const char *cause, const void *saved_registers, int core) {
    if (std::exchange(is_recorded, true)) {
        return;
    }
    if (core >= 0 && core != node_core) { // native code may have been running, but did not crash
        retained().native_activity = 0;
    }
    CrashRecord &record = retained().crash;
    std::memset(&record, 0, sizeof record);
    std::memcpy(record.build.data(), esp_app_get_description()->app_elf_sha256, record.build.size());
    std::strncpy(record.cause.data(), cause, record.cause.size() - 1);
    record.mark = crash_mark; // before the walk, which a corrupt stack can end with another panic

    const auto &registers = *static_cast<const XtExcFrame *>(saved_registers);
    esp_backtrace_frame_t frame{};
    frame.sp = uint32_t(registers.a1);
    frame.next_pc = uint32_t(registers.a0);
    record.backtrace[0] = uint32_t(registers.pc);
    bool is_intact = esp_stack_ptr_is_sane(frame.sp);
    for (size_t depth = 1; depth < record.backtrace.size() && is_intact && frame.next_pc != 0; depth++) {
        is_intact = esp_backtrace_get_next_frame(&frame);
        record.backtrace[depth] = esp_cpu_process_stack_pc(frame.pc);
    }
}

const char *cause_of(const panic_info_t &panic) {
    if (g_panic_abort) { // only the task watchdog aborts without a message
        return g_panic_abort_details != nullptr ? g_panic_abort_details : "Task watchdog";
    }
    return panic.reason != nullptr ? panic.reason : "Unknown";
}

void append_hex(std::string &text, unsigned value, int digits) {
    std::array<char, 9> buffer{};
    (void)std::snprintf(buffer.data(), buffer.size(), "%0*x", digits, value);
    text += buffer.data();
}

} // namespace

// NOLINTBEGIN(bugprone-reserved-identifier): the linker sets the names
extern "C" void __real_esp_panic_handler(panic_info_t *panic);

// ESP-IDF has stopped the other core, and has enabled the flash cache.
extern "C" void __wrap_esp_panic_handler(panic_info_t *panic) {
    record_crash(cause_of(*panic), panic->frame, panic->core);
    __real_esp_panic_handler(panic);
}
// NOLINTEND(bugprone-reserved-identifier)

void abort_for_task(const char *task_name, const char *cause) {
    if (TaskHandle_t task = xTaskGetHandle(task_name)) {
        vTaskSuspend(task);
        vTaskDelay(pdMS_TO_TICKS(20)); // the other core saves its registers
        TaskSnapshot_t snapshot{};
        if (vTaskGetSnapshot(task, &snapshot) != pdFALSE) {
            record_crash(cause, snapshot.pxTopOfStack, node_core);
        }
    }
    esp_backtrace_print_all_tasks(32); // it may be waiting for another task
    esp_system_abort(cause);
}

std::string take_crash() {
    CrashRecord &record = retained().crash;
    if (std::exchange(record.mark, 0) != crash_mark) {
        return {};
    }
    record.cause.back() = '\0';
    std::string line = record.cause.data();
    for (char &letter : line) {
        letter = letter >= ' ' && letter <= '~' ? letter : '?';
    }
    line += "; build ";
    for (const uint8_t byte : record.build) {
        append_hex(line, byte, 2);
    }
    line += "; backtrace";
    // The first address is 0 after a call through a null pointer.
    for (size_t depth = 0; depth < record.backtrace.size(); depth++) {
        if (depth == 0 || record.backtrace[depth] != 0) {
            line += " 0x";
            append_hex(line, record.backtrace[depth], 8);
        }
    }
    return line;
}

} // namespace kube32::board
