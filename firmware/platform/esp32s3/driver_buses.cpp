// I2C and UART.
#include "drivers.hpp"

#include <driver/gpio.h>
#include <driver/i2c_master.h>
#include <driver/uart.h>
#include <driver/uart_select.h>
#include <esp_attr.h>
#include <esp_timer.h>
#include <soc/soc_caps.h>

#include <algorithm>

namespace kube32::board {

namespace {

class I2cDriver final : public hardware::I2cBus {
  public:
    int32_t open(uint32_t bus, const hardware::BusSettings &settings) override {
        i2c_master_bus_config_t config{};
        config.i2c_port = int(bus);
        config.sda_io_num = gpio_num_t(settings.pins[0]);
        config.scl_io_num = gpio_num_t(settings.pins[1]);
        config.clk_source = I2C_CLK_SRC_DEFAULT;
        config.glitch_ignore_cnt = 7;
        config.flags.enable_internal_pullup = true;
        i2c_device_config_t device{};
        device.dev_addr_length = I2C_ADDR_BIT_LEN_7;
        device.scl_speed_hz = settings.speed;
        device.scl_wait_us = 1000 * hardware::i2c_timeout_ms; // sensors stretch the clock beyond the default
        esp_err_t error = i2c_new_master_bus(&config, &buses_[bus]);
        error = error != ESP_OK ? error : i2c_master_bus_add_device(buses_[bus], &device, &devices_[bus]);
        if (error != ESP_OK) {
            close(bus);
        }
        return abi_error(error);
    }

    void close(uint32_t bus) override {
        if (devices_[bus] != nullptr) {
            i2c_master_bus_rm_device(std::exchange(devices_[bus], nullptr));
        }
        if (buses_[bus] != nullptr) {
            i2c_del_master_bus(std::exchange(buses_[bus], nullptr));
        }
    }

    // Every failed transfer is ESP_ERR_INVALID_STATE. Its duration and a probe tell the causes apart.
    int32_t transfer(uint32_t bus, uint8_t address, Bytes out, MutableBytes in) override {
        constexpr int timeout = hardware::i2c_timeout_ms;
        if (devices_[bus] == nullptr) { // another container of the pod has closed it
            return abi::K32_ERR_IO;
        }
        if (out.empty() && in.empty()) {
            return probe(bus, address);
        }
        const i2c_master_dev_handle_t device = devices_[bus];
        const int64_t began_us = esp_timer_get_time();
        esp_err_t error = i2c_master_device_change_address(device, address, timeout);
        if (error == ESP_OK) {
            error = in.empty()    ? i2c_master_transmit(device, out.data(), out.size(), timeout)
                    : out.empty() ? i2c_master_receive(device, in.data(), in.size(), timeout)
                                  : i2c_master_transmit_receive(device, out.data(), out.size(), in.data(),
                                                                in.size(), timeout);
        }
        if (error != ESP_ERR_INVALID_STATE) {
            return abi_error(error);
        }
        const bool is_late = esp_timer_get_time() - began_us >= 1000 * (timeout - 1);
        if (!in.empty()) {
            discard_read(device);
        }
        const int32_t cause = probe(bus, address);
        return cause != 0 ? cause : int32_t(is_late ? abi::K32_ERR_TIMEOUT : abi::K32_ERR_IO);
    }

  private:
    // ESP-IDF keeps the position and length of a failed read, and the interrupt of the next probe would copy
    // that many bytes to an invalid address. A transmission resets both; this one sends only the address.
    static void discard_read(i2c_master_dev_handle_t device) {
        i2c_master_transmit_multi_buffer_info_t empty{};
        i2c_master_multi_buffer_transmit(device, &empty, 1, hardware::i2c_probe_timeout_ms);
    }

    int32_t probe(uint32_t bus, uint8_t address) {
        const esp_err_t error = i2c_master_probe(buses_[bus], address, hardware::i2c_probe_timeout_ms);
        if (error == ESP_ERR_TIMEOUT) { // a probe forgets the timeout, so no later call would clear the bus
            i2c_master_bus_reset(buses_[bus]);
        }
        return abi_error(error);
    }

    std::array<i2c_master_bus_handle_t, hardware::i2c_buses> buses_{};
    std::array<i2c_master_dev_handle_t, hardware::i2c_buses> devices_{};
};

// A plain array, because the interrupt also runs while the flash cache is off.
volatile bool has_fifo_overflowed[SOC_UART_NUM];

// The only error that can occur is an overflow: parity and framing errors raise no interrupt.
IRAM_ATTR void on_uart_event(uart_port_t port, uart_select_notif_t event, BaseType_t *) {
    if (event == UART_SELECT_ERROR_NOTIF) {
        has_fifo_overflowed[port] = true;
    }
}

class UartDriver final : public hardware::Serial {
  public:
    int32_t open(uint32_t port, const hardware::BusSettings &settings) override {
        const auto number = uart_port_t(port);
        for (const int8_t pin : settings.pins) {
            if (pin >= 0) { // or an unconnected RX receives noise, and TX floats while the port is reopened
                gpio_pullup_en(gpio_num_t(pin));
            }
        }
        esp_err_t error = uart_driver_install(number, settings.buffer_bytes + fifo_bytes, 0, 0, nullptr, 0);
        // Before the pins, so that the direction pin starts low.
        error = error != ESP_OK ? error : configure(number, settings);
        error = error != ESP_OK ? error
                                : uart_set_pin(number, settings.pins[0], settings.pins[1], settings.direction,
                                               UART_PIN_NO_CHANGE);
        has_fifo_overflowed[port] = false;
        uart_set_select_notif_callback(number, on_uart_event);
        if (error != ESP_OK) {
            close(port);
        }
        return abi_error(error);
    }
    void close(uint32_t port) override { uart_driver_delete(uart_port_t(port)); }
    int32_t write(uint32_t port, Bytes data) override {
        return count(uart_tx_chars(uart_port_t(port), as_text(data).data(), uint32_t(data.size())));
    }
    bool is_sending(uint32_t port) override {
        return uart_wait_tx_done(uart_port_t(port), 0) == ESP_ERR_TIMEOUT;
    }
    int32_t read(uint32_t port, MutableBytes into) override {
        return count(uart_read_bytes(uart_port_t(port), into.data(), uint32_t(into.size()), 0));
    }
    int32_t waiting(uint32_t port) override {
        size_t bytes = 0;
        return count(uart_get_buffered_data_len(uart_port_t(port), &bytes) == ESP_OK ? int(bytes) : -1);
    }
    // ESP-IDF stops receiving when a load of the FIFO does not fit. Its buffer is larger by one load, so by
    // then it holds more than `buffer_bytes`.
    bool has_overflowed(uint32_t port, uint32_t buffer_bytes) override {
        if (has_fifo_overflowed[port]) {
            has_fifo_overflowed[port] = false;
            return true;
        }
        return waiting(port) > int32_t(buffer_bytes);
    }

  private:
    static constexpr int fifo_bytes = 128;
    static constexpr uint32_t parity_interrupt = 1U << 2; // UART_INTR_PARITY_ERR of the private hal/uart_ll.h

    static esp_err_t configure(uart_port_t port, const hardware::BusSettings &settings) {
        const auto has = [&settings](int32_t flag) { return (settings.format & flag) != 0; };
        uart_config_t config{};
        config.baud_rate = int(settings.speed);
        config.data_bits =
            uart_word_length_t(int(UART_DATA_8_BITS) - (settings.format & abi::K32_UART_BITS_5));
        config.parity = has(abi::K32_UART_EVEN)  ? UART_PARITY_EVEN
                        : has(abi::K32_UART_ODD) ? UART_PARITY_ODD
                                                 : UART_PARITY_DISABLE;
        config.stop_bits = has(abi::K32_UART_STOP_2) ? UART_STOP_BITS_2 : UART_STOP_BITS_1;
        config.source_clk = UART_SCLK_DEFAULT;
        const uint32_t inverted = (has(abi::K32_UART_INVERT_RX) ? uint32_t(UART_SIGNAL_RXD_INV) : 0) |
                                  (has(abi::K32_UART_INVERT_TX) ? uint32_t(UART_SIGNAL_TXD_INV) : 0);
        // The bytes of 5 ms. With the default of 120, a slow stream would seem to pause.
        const int batch = std::clamp(config.baud_rate / 2000, 1, fifo_bytes / 2);
        const uart_mode_t mode = settings.direction >= 0 ? UART_MODE_RS485_HALF_DUPLEX : UART_MODE_UART;
        esp_err_t error = uart_param_config(port, &config);
        error = error != ESP_OK ? error : uart_disable_intr_mask(port, parity_interrupt);
        error = error != ESP_OK ? error : uart_set_rx_full_threshold(port, batch);
        error = error != ESP_OK ? error : uart_set_line_inverse(port, inverted);
        return error != ESP_OK ? error : uart_set_mode(port, mode);
    }

    static int32_t count(int result) { return result < 0 ? int32_t(abi::K32_ERR_IO) : result; }
};

} // namespace

hardware::I2cBus &i2c_driver() {
    static I2cDriver driver;
    return driver;
}

hardware::Serial &uart_driver() {
    static UartDriver driver;
    return driver;
}

} // namespace kube32::board
