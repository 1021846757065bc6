// Lines from the ports to the node, and its answers back. What is printed goes to both ports.
#include "console.hpp"

#include "link_ports.hpp"
#include "reset.hpp"
#include "tasks.hpp"

#include "kube32/generated/layouts.hpp"
#include "kube32/platform/files.hpp"

#include <driver/uart.h>
#include <driver/uart_vfs.h>
#include <freertos/FreeRTOS.h>
#include <freertos/semphr.h>
#include <soc/soc_caps.h>

#if SOC_USB_SERIAL_JTAG_SUPPORTED
#include <driver/usb_serial_jtag.h>
#include <driver/usb_serial_jtag_vfs.h>
#include <hal/usb_serial_jtag_ll.h>
#endif

#include <array>

namespace kube32::board {

namespace {

constexpr auto port = UART_NUM_0;
constexpr int ring_bytes = 1024;
constexpr TickType_t wait = pdMS_TO_TICKS(50); // at 115,200 baud half a ring

struct Node {
    async::Loop &loop;
    node::ConsoleLines lines;
    SemaphoreHandle_t answered;
};

// What was typed, on its way to the node's task.
class Typed final : public async::Message {
  public:
    Typed(Node &node, std::string data) : node_(node), data_(std::move(data)) {}
    void arrive() override {
        write_console(node_.lines.feed(data_));
        xSemaphoreGive(node_.answered);
    }

  private:
    Node &node_;
    std::string data_;
};

#if SOC_USB_SERIAL_JTAG_SUPPORTED

void connect_usb() {
    if (node::needs_usb_reconnect(last_reset())) {
        const usb_serial_jtag_pull_override_vals_t apart{false, false, true, true};
        usb_serial_jtag_ll_phy_enable_pull_override(&apart);
        vTaskDelay(pdMS_TO_TICKS(100));
        usb_serial_jtag_ll_phy_disable_pull_override();
    }
    usb_serial_jtag_ll_txfifo_flush(); // half a line of the bootloader would keep the driver waiting
    usb_serial_jtag_driver_config_t config{ring_bytes, 2 * ring_bytes};
    if (usb_serial_jtag_driver_install(&config) == ESP_OK) {
        usb_serial_jtag_vfs_use_driver(); // at once: what is printed beside the driver blocks the port
    }
}

int read_usb(char *into, size_t size, TickType_t ticks) {
    return usb_serial_jtag_read_bytes(into, size, ticks);
}

void set_usb_line_endings(esp_line_endings_t mode) {
    usb_serial_jtag_vfs_set_tx_line_endings(mode);
}

#else

void set_usb_line_endings(esp_line_endings_t) {}

void connect_usb() {}

int read_usb(char *, size_t, TickType_t ticks) {
    vTaskDelay(ticks);
    return 0;
}

#endif

int read_uart(char *into, size_t size, TickType_t ticks) {
    return hardware::has_uart_console ? uart_read_bytes(port, into, size, ticks) : 0;
}

void set_line_endings(esp_line_endings_t mode) {
    platform::flush();
    uart_vfs_dev_port_set_tx_line_endings(port, mode);
    set_usb_line_endings(mode);
}

// One port of a board on the USB link. Each has its own lines, because both can be in use at once.
struct LinkedPort {
    LinkedPort(node::Commands &commands, std::unique_ptr<net::LinkPort> its_port,
               int (*its_read)(char *, size_t, TickType_t))
        : port(std::move(its_port)), lines(commands, port.get()), read(its_read) {}

    std::unique_ptr<net::LinkPort> port;
    node::ConsoleLines lines;
    int (*read)(char *into, size_t size, TickType_t ticks);
};

struct LinkedNode {
    async::Loop &loop;
    LinkedPort usb, uart;
    SemaphoreHandle_t drained;
};

// The first byte of what has arrived. The node's task reads the rest itself, so that the link's speed does
// not depend on how often its loop turns.
class Arrived final : public async::Message {
  public:
    Arrived(LinkedPort &from, char first, SemaphoreHandle_t drained)
        : from_(from), first_(first), drained_(drained) {}
    void arrive() override {
        std::array<char, 128> piece{first_};
        int got = 1;
        for (size_t total = 0; got > 0; total += size_t(got)) {
            write_console(from_.lines.feed({piece.data(), size_t(got)}));
            got = total < usb_link::window_bytes ? from_.read(piece.data(), piece.size(), 0) : 0;
        }
        xSemaphoreGive(drained_);
    }

  private:
    LinkedPort &from_;
    char first_;
    SemaphoreHandle_t drained_;
};

void serve_link(void *argument) {
    auto &node = *static_cast<LinkedNode *>(argument);
    LinkedPort *last = &node.usb; // the port that spoke last is waited for, the other one only asked
    while (true) {
        char first = 0;
        LinkedPort *other = last == &node.usb ? &node.uart : &node.usb;
        if (other->read(&first, 1, 0) > 0) {
            last = other;
        } else if (last->read(&first, 1, wait) <= 0) {
            continue;
        }
        node.loop.post(std::make_unique<Arrived>(*last, first, node.drained));
        xSemaphoreTake(node.drained, portMAX_DELAY);
    }
}

void serve(void *argument) {
    auto &node = *static_cast<Node *>(argument);
    std::array<char, 128> piece;
    bool is_usb = true; // the port that spoke last is waited for, the other one only asked
    while (true) {
        int got =
            is_usb ? read_usb(piece.data(), piece.size(), wait) : read_uart(piece.data(), piece.size(), wait);
        if (got <= 0) {
            is_usb = !is_usb;
            got = is_usb ? read_usb(piece.data(), piece.size(), 0) : read_uart(piece.data(), piece.size(), 0);
        }
        if (got > 0) {
            node.loop.post(std::make_unique<Typed>(node, std::string(piece.data(), size_t(got))));
            xSemaphoreTake(node.answered, portMAX_DELAY);
        }
    }
}

} // namespace

void open_console() {
    if (hardware::has_uart_console && uart_driver_install(port, ring_bytes, 0, 0, nullptr, 0) == ESP_OK) {
        uart_vfs_dev_use_driver(port);
    }
    connect_usb();
}

void write_console(std::string_view data) {
    if (!data.empty()) {
        set_line_endings(ESP_LINE_ENDINGS_LF);
        platform::print(data);
        set_line_endings(ESP_LINE_ENDINGS_CRLF);
    }
}

void serve_console(async::Loop &loop, node::Commands &commands) {
    if (net::SerialLink *link = net::SerialLink::current()) {
        auto *linked = new LinkedNode{loop,
                                      {commands, usb_link_port(*link), read_usb},
                                      {commands, uart_link_port(*link), read_uart},
                                      xSemaphoreCreateBinary()};
        start_task({"k32_console", console_stack_bytes, 11, 0, false}, serve_link, linked);
        return;
    }
    auto *node = new Node{loop, node::ConsoleLines(commands), xSemaphoreCreateBinary()};
    start_task({"k32_console", console_stack_bytes, 11, 0, false}, serve, node);
}

} // namespace kube32::board
