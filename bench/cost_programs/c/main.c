// Runs the program that the path names, and responds with its microseconds and its checksum.
#include "programs.h"
#include "runtime/kube32.h"

static char request[1024];

static const struct {
    const char *path;
    uint32_t (*run)(void);
} programs[] = {{"/kalman", kalman},     {"/routes", routes},     {"/primes", primes},
                {"/spectrum", spectrum}, {"/compress", compress}, {"/maze", maze}};

K32_EXPORT("k32_alloc") uint32_t k32_alloc(uint32_t size) {
    return size <= sizeof request ? (uint32_t)(uintptr_t)request : 0;
}

K32_EXPORT("k32_handle") int32_t k32_handle(uint32_t address, uint32_t length) {
    (void)address, (void)length;
    for (uint32_t i = 0; i < sizeof programs / sizeof programs[0]; i++) {
        if (kube32_path_is(request, programs[i].path)) {
            const int64_t begun = esp32_get_time_us();
            const uint32_t checksum = programs[i].run();
            Kube32Text text = {0};
            kube32_add_number(&text, esp32_get_time_us() - begun, 0);
            kube32_add(&text, " ");
            kube32_add_number(&text, checksum, 0);
            return kube32_respond(200, "text/plain", text.bytes);
        }
    }
    return kube32_respond(404, "text/plain", "no such program\n");
}
