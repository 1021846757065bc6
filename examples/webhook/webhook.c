// Sends a POST to WEBHOOK_URL for each press of the button on GPIO 0, and logs the result.
#include "answer.h"

enum { BUTTON = 0 };
static int was_down;

static void call_webhook(void) {
    static const char headers[] = "Content-Type: application/json\r\n", body[] = "{\"event\":\"pressed\"}";
    static char success[28] = "status ", failure[28] = "error -";
    char url[512];
    uint32_t received;
    int32_t result = k32_http_call("POST", 4, url, variable("WEBHOOK_URL", url, sizeof url), headers,
                                   sizeof headers - 1, body, sizeof body - 1, 0, 0, &received, 0);
    int32_t status = k32_http_status(); // also set if the response's body, which is not needed, did not fit
    char *line = status ? success : failure;
    k32_log(line, 7 + format_number(line + 7, (uint32_t)(status ? status : -result)));
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    return esp32_gpio_set_mode(BUTTON, K32_GPIO_INPUT_PULLUP);
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t now_ms) {
    (void)now_ms;
    int is_down = esp32_gpio_read(BUTTON) == 0;
    if (is_down && !was_down)
        call_webhook();
    was_down = is_down;
    return 0;
}
