// Blinks the board's LED. Each press of the button on GPIO 0 selects the next color.
#include "runtime/k32_app_abi.h"

enum { BUTTON = 0, HALF_PERIOD_MS = 500 };
static const uint32_t colors[] = {0x200000, 0x002000, 0x000020};
static uint32_t presses, shown = ~0u;
static int was_down;

K32_EXPORT("k32_init") int32_t k32_init(void) {
    return esp32_gpio_set_mode(BUTTON, K32_GPIO_INPUT_PULLUP);
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t now_ms) {
    int is_down = esp32_gpio_read(BUTTON) == 0;
    presses += is_down && !was_down;
    was_down = is_down;
    uint32_t color = now_ms / HALF_PERIOD_MS % 2 ? 0 : colors[presses % 3];
    if (color != shown)
        k32_led_set(0, shown = color);
    return 0;
}
