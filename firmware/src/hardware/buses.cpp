// Rewires a pod's I2C buses and UARTs within its pins. hardware/buses.py gives the same results.
// A pin leaves the pod's `outputs` while a bus uses it, so that no other call can take it.
#include "buses.hpp"

#include "kube32/base/memory.hpp"

#include <algorithm>
#include <bit>

namespace kube32::hardware {

namespace {

using Id = wasm::AbiFunctionId;
constexpr Bits all_i2c_buses = bit(first_uart) - 1;
constexpr uint32_t both_parities = abi::K32_UART_EVEN | abi::K32_UART_ODD;
constexpr uint32_t format_count = 2 * abi::K32_UART_INVERT_TX;

Bits pins_of(const BusSettings &settings) {
    return bit(uint8_t(settings.pins[0])) | bit(uint8_t(settings.pins[1])) | bit(uint8_t(settings.direction));
}

bool is_shared(const Holding &held, uint32_t bus) {
    return held.device && uint32_t(held.device->bus) == bus;
}

// A number that is no pin becomes `pin_count`, which no pod holds.
int8_t chosen_pin(uint32_t argument, int8_t deployed) {
    if (int32_t(argument) == abi::K32_PIN_DEPLOYED) {
        return deployed;
    }
    return int32_t(argument) == abi::K32_PIN_NONE ? int8_t(-1) : int8_t(std::min(argument, pin_count));
}

// Returns 0 or an error.
int32_t read_settings(const Holding &held, uint32_t bus, const uint32_t *a, BusSettings &into) {
    const bool is_uart = bus >= first_uart;
    into = (held.deployed ? *held.deployed : held.settings)[bus];
    into.pins = {chosen_pin(a[1], into.pins[0]), chosen_pin(a[2], into.pins[1])};
    into.speed = a[3] != 0 ? a[3] : into.speed;
    const SettingRule &speeds = is_uart ? uart_rules[2] : i2c_bus_rules[2];
    bool is_valid = into.speed >= uint32_t(speeds.least) && into.speed <= uint32_t(speeds.most);
    if (is_uart) {
        into.format = uint8_t(a[4]);
        into.direction = chosen_pin(a[5], -1);
        into.buffer_bytes = std::max(into.buffer_bytes, uint16_t(a[6]));
        is_valid &= a[4] < format_count && (a[4] & both_parities) != both_parities &&
                    a[6] <= uint32_t(uart_rules[3].most) && (into.direction < 0 || into.pins[0] >= 0);
    } else {
        is_valid &= (into.pins[0] < 0) == (into.pins[1] < 0);
    }
    if ((pins_of(into) & ~(held.outputs | pins_of(held.settings[bus]))) != 0) {
        return abi::K32_ERR_PERM;
    }
    const int named = int(into.pins[0] >= 0) + int(into.pins[1] >= 0) + int(into.direction >= 0);
    return is_valid && std::popcount(pins_of(into)) == named ? 0 : int32_t(abi::K32_ERR_INVAL);
}

// An I2C bus must not close during a transfer.
async::Task<int32_t> rewire_when_idle(Drivers &drivers, Holding &held, uint32_t bus, BusSettings settings) {
    co_await drivers.seam.slow->wait_idle();
    co_return drivers.rewire(held, bus, settings);
}

} // namespace

int32_t Drivers::rewire(Holding &held, uint32_t bus, const BusSettings &settings) {
    const Bits before = pins_of(held.settings[bus]), after = pins_of(settings);
    if ((after & ~(held.outputs | before)) != 0) { // another container has taken one
        return abi::K32_ERR_PERM;
    }
    if (after != 0 &&
        settings.buffer_bytes > std::max<int32_t>(held.settings[bus].buffer_bytes, uart_rules[3].fallback) &&
        !memory::has_room(memory::Work::grows, settings.buffer_bytes)) {
        return abi::K32_ERR_NOMEM;
    }
    if (!held.deployed) {
        held.deployed = std::make_unique<decltype(held.settings)>(held.settings);
    }
    if (contains(open_buses_, bus)) {
        bus < first_uart ? seam.i2c->close(bus) : seam.serial->close(bus - first_uart);
    }
    open_buses_ &= ~bit(bus);
    held.outputs |= before;
    held.settings[bus] = {};
    gpio.reset(before ^ after);
    note_change();
    if (after == 0) {
        return 0;
    }
    if (const int32_t error = bus < first_uart ? seam.i2c->open(bus, settings)
                                               : seam.serial->open(bus - first_uart, settings)) {
        gpio.reset(after);
        return error;
    }
    open_buses_ |= bit(bus);
    held.outputs &= ~after;
    held.settings[bus] = settings;
    return int32_t(settings.speed);
}

uint32_t rewired_bus(const Holding &held, const wasm::DeviceCall &call) {
    const uint32_t unit = call.arguments[0];
    if (call.function == Id::k32_i2c_setup && unit < i2c_buses) {
        return unit;
    }
    if (call.function == Id::k32_uart_setup && unit < uart_ports) {
        return first_uart + unit;
    }
    for (uint32_t bus = 0; call.function == Id::k32_bus_release && bus < bus_count; bus++) {
        if (contains(pins_of(held.settings[bus]), unit)) {
            return bus;
        }
    }
    return bus_count;
}

std::optional<int32_t> set_up_bus(Drivers &drivers, Holding &held, const wasm::DeviceCall &call,
                                  async::Task<int32_t> &rest) {
    const uint32_t bus = rewired_bus(held, call);
    if (!contains(held.buses, bus)) {
        return abi::K32_ERR_PERM;
    }
    BusSettings wanted;
    if (call.function != Id::k32_bus_release) {
        if (const int32_t error = read_settings(held, bus, call.arguments, wanted)) {
            return error;
        }
    }
    const BusSettings &current = held.settings[bus];
    if (is_shared(held, bus)) {
        const bool fits = wanted.pins == current.pins && wanted.speed >= current.speed;
        return fits ? int32_t(current.speed) : int32_t(abi::K32_ERR_BUSY);
    }
    if (wanted == current && current.has_pins()) {
        return int32_t(current.speed);
    }
    if (bus >= first_uart) {
        return drivers.rewire(held, bus, wanted);
    }
    rest = rewire_when_idle(drivers, held, bus, wanted);
    return std::nullopt;
}

async::Task<void> restore_buses(Drivers &drivers, const Holding *holding, Bits buses) {
    if ((buses & all_i2c_buses) != 0) {
        co_await drivers.seam.slow->wait_idle();
    }
    for (Holding &held : drivers.holdings) {
        if (&held != holding || !held.deployed) {
            continue;
        }
        for (const bool opens : {false, true}) { // two buses may have swapped their pins
            for (uint32_t bus = 0; bus < bus_count; bus++) {
                if (contains(buses & held.buses, bus) && held.settings[bus] != (*held.deployed)[bus]) {
                    drivers.rewire(held, bus, opens ? (*held.deployed)[bus] : BusSettings());
                }
            }
        }
    }
}

async::Task<int32_t> receive_uart(async::Loop &loop, Serial &serial, uint32_t port, MutableBytes into,
                                  uint32_t timeout_ms) {
    const uint64_t until_ms = loop.now_ms() + timeout_ms;
    while (serial.waiting(port) == 0 && loop.now_ms() < until_ms) {
        co_await loop.sleep(1);
    }
    co_return into.empty() ? serial.waiting(port) : serial.read(port, into);
}

} // namespace kube32::hardware
