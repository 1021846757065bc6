#include "charger.h"
#include "runtime/kube32.h"
constexpr int ENABLE = 15;
static Charger charger;
static char request[1024];
extern "C" {
K32_EXPORT("k32_init") int32_t k32_init() {
    return kube32_pin_open(ENABLE, K32_GPIO_OUTPUT);
}
K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t) {
    Sample sample;
    const char *before = charger.name();
    charger.step(k32_time_ms(), gauge_read(sample) ? &sample : nullptr);
    esp32_gpio_write(ENABLE, charger.enabled());
    if (charger.name() != before)
        kube32_log(charger.name());
    return 0;
}
K32_EXPORT("k32_alloc") uint32_t k32_alloc(uint32_t size) {
    return size <= sizeof request ? (uint32_t)(uintptr_t)request : 0;
}
K32_EXPORT("k32_handle") int32_t k32_handle(uint32_t, uint32_t) {
    return kube32_respond(200, "text/plain", charger.name());
}
}
