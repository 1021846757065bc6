// The UART driver on a model of ESP-IDF. Prints what `has_overflowed` returns after each step.
#include "platform/esp32s3/drivers.hpp"

#include <idf.h>

#include <cstdio>

namespace {
void (*callbacks[SOC_UART_NUM])(uart_port_t, uart_select_notif_t, BaseType_t *);

void interrupt(uart_port_t port, uart_select_notif_t event) {
    if (callbacks[port] != nullptr) {
        callbacks[port](port, event, nullptr);
    }
}
} // namespace

esp_err_t gpio_pullup_en(gpio_num_t) {
    return ESP_OK;
}
esp_err_t uart_driver_install(uart_port_t port, int, int, int, void **, int) {
    callbacks[port] = nullptr;
    return ESP_OK;
}
esp_err_t uart_param_config(uart_port_t, const uart_config_t *) {
    return ESP_OK;
}
esp_err_t uart_set_pin(uart_port_t, int, int, int, int) {
    return ESP_OK;
}
esp_err_t uart_get_buffered_data_len(uart_port_t, size_t *size) {
    *size = 10;
    return ESP_OK;
}
void uart_set_select_notif_callback(uart_port_t port,
                                    void (*callback)(uart_port_t, uart_select_notif_t, BaseType_t *)) {
    callbacks[port] = callback;
}

int main() {
    kube32::hardware::Serial &serial = kube32::board::uart_driver();
    const auto report = [&](const char *step) {
        std::printf("%s: %d %d\n", step, serial.has_overflowed(1, 256), serial.has_overflowed(2, 256));
    };
    serial.open(1, {});
    serial.open(2, {});
    interrupt(UART_NUM_1, UART_SELECT_READ_NOTIF);
    report("data");
    interrupt(UART_NUM_1, UART_SELECT_ERROR_NOTIF);
    report("overflow");
    report("again");
    interrupt(UART_NUM_2, UART_SELECT_ERROR_NOTIF);
    serial.open(2, {});
    report("reopened");
}
