// The pins, buses and devices that a pod requests. model/hardware/requests.py is the same in Python.
#pragma once

#include "kube32/formats/strings.hpp"
#include "kube32/generated/abi.hpp"
#include "kube32/generated/hardware.hpp"
#include "kube32/json/view.hpp"

#include <optional>

namespace kube32::hardware {

// SDA and SCL with hertz, or TX and RX with baud. A pin of -1 means the board's default in a
// request, and no pin in an allocation.
struct BusSettings {
    static constexpr int8_t unwired = -2; // both pins of a request with wired=0

    std::array<int8_t, 2> pins{-1, -1};
    uint32_t speed = 0;
    uint16_t buffer_bytes = 0; // of a UART, for received data
    int8_t direction = -1;     // its pin for RS-485
    uint8_t format = 0;        // K32_UART_*

    bool has_pins() const { return pins[0] >= 0 || pins[1] >= 0; }
    bool operator==(const BusSettings &) const = default;
};
struct InfraredSettings {
    int8_t pin;
    uint8_t duty;
    uint32_t carrier;
};
// A device on a shared bus; `mux` and `channel` are -1 if it is on the bus itself.
struct I2cDevice {
    int8_t bus, address, mux, channel;
    std::array<int8_t, 2> pins{-1, -1}; // as requested
};

// I2C buses and UARTs are numbered together: UART N is bus `first_uart + N`.
inline constexpr uint32_t first_uart = i2c_buses;
inline constexpr uint32_t bus_count = i2c_buses + uart_ports;
// "kube32.io/uart-1".
std::string bus_annotation(uint32_t bus);

// The devices that pods share.
inline constexpr abi::Grant shared_devices[] = {abi::Grant::display, abi::Grant::keyboard,
                                                abi::Grant::speaker, abi::Grant::led};

// The grants of functions that work on the pod's GPIOs.
inline constexpr abi::Grant families[] = {abi::Grant::spi, abi::Grant::strip, abi::Grant::edges};

struct Request {
    enum Counted : uint8_t { gpio, adc, i2c, uart, rmt_tx, counted_kinds };
    using Counts = std::array<uint16_t, counted_kinds>;

    std::string owner; // NAMESPACE/NAME
    std::string error; // why it cannot be granted anywhere
    Bits devices = 0;  // shared devices and families, by abi::Grant
    Bits outputs = 0, inputs = 0, channels = 0, buses = 0;
    Counts counted{};
    std::array<BusSettings, bus_count> settings;
    std::optional<InfraredSettings> infrared;
    std::optional<I2cDevice> device;

    // Whether it asks for anything that has only one owner.
    bool needs_pins() const;
    bool empty() const { return devices == 0 && !needs_pins(); }
};

// What all containers of a pod or pod template request together.
Request request_of(JsonView pod);

// Whether a node with the annotation kube32.io/hardware grants this resource by pin, not by count.
bool is_pin_resource(std::string_view name);

// A decimal or 0x number of at most seven digits; -1 for anything else.
int32_t parse_number(std::string_view digits);

} // namespace kube32::hardware
