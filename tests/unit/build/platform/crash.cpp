// Panics with a stack of as many callers as the first argument gives, and prints what the next two boots
// find. A second argument is the message of an abort.
#include "platform/esp32s3/crash.hpp"
#include "platform/esp32s3/rtc_memory.hpp"

#include <idf.h>

#include <cstdio>

bool g_panic_abort;
char *g_panic_abort_details;

kube32::board::Retained &kube32::board::retained() {
    static Retained rtc;
    return rtc;
}
const esp_app_desc_t *esp_app_get_description() {
    static const esp_app_desc_t image{{0xAB, 1, 2, 3, 4, 5, 6, 7, 8}};
    return &image;
}
bool esp_stack_ptr_is_sane(uint32_t) {
    return true;
}
uint32_t esp_cpu_process_stack_pc(uint32_t return_address) {
    return 0x42000000 + return_address;
}
bool esp_backtrace_get_next_frame(esp_backtrace_frame_t *frame) {
    frame->pc = frame->next_pc--;
    return true;
}

// NOLINTBEGIN(bugprone-reserved-identifier): the linker sets the names
extern "C" void __wrap_esp_panic_handler(panic_info_t *panic);
extern "C" void __real_esp_panic_handler(panic_info_t *) {}
// NOLINTEND(bugprone-reserved-identifier)

int main(int count, char **arguments) {
    g_panic_abort = count > 2;
    g_panic_abort_details = arguments[2];
    const XtExcFrame registers{0, std::stol(arguments[1]), 0};
    for (const char *reason : {"InstrFetchProhibited", "a fault in the panic handler"}) {
        panic_info_t panic{0, reason, &registers};
        __wrap_esp_panic_handler(&panic);
    }
    std::puts(kube32::board::take_crash().c_str());
    std::puts(kube32::board::take_crash().c_str());
}
