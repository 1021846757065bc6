// Both drivers queue one write as a whole, so log text from other tasks stays between frames.
#include "link_ports.hpp"

#include "kube32/generated/layouts.hpp"

#include <driver/uart.h>
#include <freertos/FreeRTOS.h>
#include <soc/soc_caps.h>

#if SOC_USB_SERIAL_JTAG_SUPPORTED
#include <driver/usb_serial_jtag.h>
#endif

#include <cstdlib>

namespace kube32::board {

namespace {

constexpr auto link_uart = UART_NUM_0;
constexpr int receive_ring_bytes = 2048;
constexpr int send_ring_bytes = 3072; // the driver takes at most half of it in one piece
constexpr int receive_threshold = 32; // of the FIFO's 128 bytes; the default leaves 87 µs at the fastest rate
constexpr uint32_t drain_ms = 300;    // a full ring at the console's rate
constexpr size_t send_overhead = 32;  // the driver's records of one write

static_assert(usb_link::window_bytes < receive_ring_bytes);

class UartPort final : public net::LinkPort {
  public:
    using LinkPort::LinkPort;

    bool write(Bytes data) override {
        size_t free_bytes = 0;
        uart_get_tx_buffer_free_size(link_uart, &free_bytes);
        return free_bytes >= data.size() + send_overhead &&
               uart_write_bytes(link_uart, data.data(), data.size()) > 0;
    }
    bool has_baud_rate() const override { return true; }
    // A UART has no flow control, so the wait does not depend on the computer.
    void set_baud_rate(uint32_t baud) override {
        if (baud != baud_) {
            uart_wait_tx_done(link_uart, pdMS_TO_TICKS(drain_ms));
            uart_set_baudrate(link_uart, baud);
            baud_ = baud;
        }
    }

  private:
    uint32_t baud_ = usb_link::console_baud;
};

#if SOC_USB_SERIAL_JTAG_SUPPORTED

class UsbPort final : public net::LinkPort {
  public:
    using LinkPort::LinkPort;

    bool write(Bytes data) override { return usb_serial_jtag_write_bytes(data.data(), data.size(), 0) > 0; }
};

#endif

} // namespace

void prepare_uart_for_link() {
    if (!hardware::has_uart_console) {
        return;
    }
    uart_wait_tx_done(link_uart, pdMS_TO_TICKS(drain_ms));
    uart_driver_delete(link_uart);
    if (uart_driver_install(link_uart, receive_ring_bytes, send_ring_bytes, 0, nullptr, 0) != ESP_OK) {
        std::abort(); // the heap is still nearly empty
    }
    uart_set_rx_full_threshold(link_uart, receive_threshold);
}

std::unique_ptr<net::LinkPort> uart_link_port(net::SerialLink &link) {
    return hardware::has_uart_console ? std::make_unique<UartPort>(link) : nullptr;
}

std::unique_ptr<net::LinkPort> usb_link_port([[maybe_unused]] net::SerialLink &link) {
#if SOC_USB_SERIAL_JTAG_SUPPORTED
    return std::make_unique<UsbPort>(link);
#else
    return nullptr;
#endif
}

} // namespace kube32::board
