// Replaces poll, which ESP-IDF implements with the virtual file system's select. That takes about 70 locks in
// each turn of the node's loop. The loop polls only sockets, so it can ask lwIP directly.
//
// lwip_poll waits for its thread's semaphore, which an interrupt may give, as it does for ESP-IDF's select.
#include "poll.hpp"

#include <esp_attr.h>
#include <freertos/FreeRTOS.h>
#include <freertos/semphr.h>
#include <lwip/sockets.h>
#include <lwip/sys.h>
#include <sys/poll.h>

namespace {

portMUX_TYPE waiting_lock = portMUX_INITIALIZER_UNLOCKED;
// Set only while the loop polls, because lwIP's other functions take the semaphore for the end of their work.
SemaphoreHandle_t waiting = nullptr;

// Returns the previous value.
SemaphoreHandle_t set_waiting(SemaphoreHandle_t semaphore) {
    portENTER_CRITICAL(&waiting_lock);
    const SemaphoreHandle_t before = waiting;
    waiting = semaphore;
    portEXIT_CRITICAL(&waiting_lock);
    return before;
}

} // namespace

IRAM_ATTR bool kube32::board::interrupt_loop(interrupts::Cause cause) {
    if (!interrupts::raise(cause)) {
        return false;
    }
    BaseType_t must_yield = 0;
    portENTER_CRITICAL_SAFE(&waiting_lock);
    if (waiting != nullptr) {
        xSemaphoreGiveFromISR(waiting, &must_yield);
        waiting = nullptr;
    }
    portEXIT_CRITICAL_SAFE(&waiting_lock);
    return must_yield != 0;
}

// NOLINTNEXTLINE(bugprone-reserved-identifier): the linker sets the name
extern "C" int __wrap_poll(pollfd *sockets, nfds_t count, int timeout_ms) {
    const sys_sem_t *own = timeout_ms == 0 ? nullptr : sys_thread_sem_get();
    if (own == nullptr) {
        return lwip_poll(sockets, count, timeout_ms);
    }
    set_waiting(*own);
    const int found = lwip_poll(sockets, count, kube32::interrupts::is_any_raised() ? 0 : timeout_ms);
    if (set_waiting(nullptr) == nullptr) { // lwIP may not have taken what the interrupt gave
        xSemaphoreTake(*own, 0);
    }
    return found;
}
