// The UART driver on a model of ESP-IDF. Prints what `has_overflowed` returns after each step, and the
// settings of an RS-485 port.
#include "platform/esp32s3/drivers.hpp"

#include <idf.h>

#include <cstdio>

namespace {
uart_config_t config;
uart_mode_t mode;
uint32_t inverted;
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
esp_err_t uart_param_config(uart_port_t, const uart_config_t *given) {
    config = *given;
    return ESP_OK;
}
esp_err_t uart_disable_intr_mask(uart_port_t, uint32_t) {
    return ESP_OK;
}
esp_err_t uart_set_rx_full_threshold(uart_port_t, int) {
    return ESP_OK;
}
esp_err_t uart_set_line_inverse(uart_port_t, uint32_t mask) {
    inverted = mask;
    return ESP_OK;
}
esp_err_t uart_set_mode(uart_port_t, uart_mode_t given) {
    mode = given;
    return ESP_OK;
}
esp_err_t uart_set_pin(uart_port_t, int, int, int rts, int) {
    if (rts >= 0) {
        std::printf("rts %d: mode %d, bits %d, parity %d, stop %d, inverted %u\n", rts, mode,
                    config.data_bits, config.parity, config.stop_bits, inverted);
    }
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
    using namespace kube32::abi;
    serial.open(
        1, {{4, 5}, 9600, 256, 6, K32_UART_BITS_7 | K32_UART_EVEN | K32_UART_STOP_2 | K32_UART_INVERT_RX});
}
