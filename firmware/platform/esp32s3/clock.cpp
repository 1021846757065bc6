// Clocks of the chip.
#include "kube32/generated/limits.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/pod_clock.hpp"
#include "kube32/platform/system.hpp"

#include <esp_timer.h>
#include <freertos/FreeRTOS.h>
#include <freertos/task.h>
#include <sys/time.h>

namespace kube32::platform {

uint64_t monotonic_ns() {
    return uint64_t(esp_timer_get_time()) * 1000;
}

uint64_t boot_ms() {
    return uint64_t(esp_timer_get_time()) / 1000;
}

// SNTP sets the clock (network.cpp). Until then there is no time, rather than a wrong one.
uint64_t unix_us() {
    timeval now{};
    gettimeofday(&now, nullptr);
    return uint64_t(now.tv_sec) >= limits::wall_clock_min_s
               ? uint64_t(now.tv_sec) * 1000000 + uint64_t(now.tv_usec)
               : 0;
}

uint64_t pod_unix_ms() {
    return unix_us() / 1000;
}

uint64_t processor_ns() {
    taskYIELD(); // the kernel adds up a task's time when it looks for the next one
    TaskStatus_t status{};
    vTaskGetInfo(nullptr, &status, pdFALSE, eRunning);
    return uint64_t(status.ulRunTimeCounter) * 1000;
}

} // namespace kube32::platform
