// Starts the drivers, and hands pins and devices to pods and back.
#include "drivers.hpp"

#include "kube32/base/memory.hpp"
#include "kube32/base/node_log.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/hardware/simulation.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/steady_cluster.hpp"

#include <algorithm>

namespace kube32::hardware {

namespace {

constexpr uint32_t internal_bus_hz = 400000, status_led_ms = 1000;

async::Task<void> show_status_led(Drivers &drivers) {
    co_await drivers.loop.turn_of_others(); // this may start while the kubelet is being destroyed
    while (true) {
        bool is_ready = false;
        if (memory::has_room(memory::Work::keeps, 0)) {
            is_ready = drivers.status().problem.empty();
            const uint32_t color = drivers.led.status_color(is_ready);
            if (color != drivers.led.color()) {
                co_await drivers.led.set(color);
                drivers.note_change();
            }
        }
        const uint32_t period_ms = is_ready ? platform::stretched(status_led_ms) : status_led_ms;
        co_await drivers.loop.sleep(drivers.loop.until_beat(period_ms));
    }
}

[[maybe_unused]] async::Task<void> then_note_change(Drivers &drivers, async::Task<void> work) {
    co_await work;
    drivers.note_change();
}

} // namespace

Drivers::Drivers(async::Loop &events, const Layout &wiring, const Seam &platform,
                 std::function<NodeStatus()> node_status, Simulation *models)
    : loop(events), layout(wiring), seam(platform), status(std::move(node_status)), simulation(models),
      gpio(layout, seam.pins), i2c(seam), single_wire(loop, seam.line, gpio), led(loop, seam, layout.led),
      display(loop, seam, layout.display), keyboard(loop, seam.pins, i2c, layout.keyboard),
      speaker(loop, seam, i2c, layout.speaker), saved_outputs(loop), changed(loop), typing(loop),
      scanning(loop), tasks(loop), status_task(loop), keyboard_task(loop), self_test_task(loop) {}

bool Drivers::has(abi::Grant device) const {
    const Chip chip = device == abi::Grant::display    ? layout.display.chip
                      : device == abi::Grant::keyboard ? layout.keyboard.chip
                      : device == abi::Grant::speaker  ? layout.speaker.chip
                      : device == abi::Grant::led      ? layout.led.chip
                                                       : Chip::none;
    return chip != Chip::none;
}

void Drivers::record(std::string_view name, std::string value) {
    for (auto &fact : report) {
        if (fact.first == name) {
            fact.second = std::move(value);
            return;
        }
    }
    report.emplace_back(name, std::move(value));
}

// Records how the start of a driver went, with the heap that was taken since the previous one.
Error Drivers::opened(std::string_view driver, int32_t error) {
    const auto taken = int64_t(platform::heap_used() - heap_before_);
    record(driver, error == 0 ? decimal(taken) + " bytes" : "error " + decimal(error));
    heap_before_ = platform::heap_used();
    return error == 0 ? Error() : Error::of(ErrorKind::io, text::hardware::driver_failed, driver, error);
}

void Drivers::start() {
    const auto check = [this](std::string_view driver, int32_t result) {
        if (const Error error = opened(driver, result)) {
            node_log::print(error.text());
        }
    };
    heap_before_ = platform::heap_used();
    // A reset that leaves the power on also leaves the pins as they were.
    gpio.reset(layout.free | layout.pulled_up | layout.input | bit(uint32_t(layout.infrared.pin)));
    if (layout.internal_i2c.sda >= 0) {
        check("internal I2C",
              seam.i2c->open(internal_bus,
                             {{layout.internal_i2c.sda, layout.internal_i2c.scl}, internal_bus_hz}));
    }
    if (layout.battery.pin >= 0) {
        check("battery", seam.pins->open_adc(uint32_t(layout.battery.pin - 1)));
    }
    if (has(abi::Grant::led)) {
        check("LED", led.open());
    }
    if constexpr (board::has_speaker) {
        if (has(abi::Grant::speaker)) {
            speaker.silence();
        }
    }
    if constexpr (board::has_display) {
        if (has(abi::Grant::display)) {
            check("display", display.open());
            drive(*seam.pins, layout.display.backlight,
                  true); // not dimmed: on the ADV it also powers the LED
            tasks.spawn(display.start());
            status_task.spawn(show_status_screen(*this));
            return;
        }
    }
    if (has(abi::Grant::led)) {
        status_task.spawn(show_status_led(*this));
    }
}

Error Drivers::claim(const Request &request, Bits preferred, std::unique_ptr<Claim> &into) {
    std::vector<const Allocation *> held;
    for (const Holding &other : holdings) {
        held.push_back(&other);
    }
    Holding made;
    if (Error error = allocate(layout.offer, held, request, made, preferred)) {
        return error;
    }
    if (const TestLease *lease = gpio.test_lease.get()) {
        if (const Bits refused = made.pins & ~(made.channels << 1) & ~lease->allowed_pins) {
            return Error::of(ErrorKind::refused, text::hardware::not_allowed, list_of(refused));
        }
    }
    Holding &holding = holdings.emplace_back(std::move(made));
    auto claim = std::make_unique<Claim>(*this, holding);
    if (Error error = open(holding)) {
        return error;
    }
    for (const abi::Grant device : shared_devices) {
        holding.devices |= has(device) ? request.devices & bit(uint32_t(device)) : 0;
    }
    follow_holders();
    follow_apps(holding);
    into = std::move(claim);
    return {};
}

// The I2C buses that other pods also use, by address.
Bits Drivers::shared_buses(const Holding &holding) const {
    Bits buses = 0;
    for (const Holding &other : holdings) {
        buses |= &other == &holding ? 0 : other.buses & holding.buses;
    }
    return buses;
}

// A pod waits here for a driver's memory, instead of failing in a call.
Error Drivers::open(const Holding &holding) {
    heap_before_ = platform::heap_used();
    gpio.reset(holding.outputs | holding.inputs);
    if (simulation != nullptr) {
        simulation->rewire(holding.outputs);
    }
    Error error;
    for (uint32_t bus = 0; bus < bus_count && !error; bus++) {
        if (contains(holding.buses & ~open_buses_, bus) && holding.settings[bus].has_pins()) {
            error = bus < first_uart
                        ? opened("I2C", seam.i2c->open(bus, holding.settings[bus]))
                        : opened("UART", seam.serial->open(bus - first_uart, holding.settings[bus]));
            open_buses_ |= error ? 0 : bit(bus);
        }
    }
    for (uint32_t channel = 0; channel < adc_channels && !error; channel++) {
        if (contains(holding.channels, channel)) {
            error = opened("ADC", seam.pins->open_adc(channel));
        }
    }
    if (holding.infrared && !error) {
        error = opened("infrared", seam.pulses->open(*holding.infrared, infrared_ticks_per_second));
    }
    return error;
}

async::Task<void> Drivers::release(Holding &holding) {
    holding.devices = 0;
    follow_holders();
    follow_apps(holding);
    if (holding.has_strips && strips != nullptr) {
        co_await strips->release(holding.pins);
    }
    if ((holding.buses & (bit(first_uart) - 1)) != 0) {
        co_await seam.slow->wait_idle(); // the pod's last transfer may still run
    }
    const Bits closing = holding.buses & open_buses_ & ~shared_buses(holding);
    open_buses_ &= ~closing;
    for (uint32_t bus = 0; bus < bus_count; bus++) {
        if (contains(closing, bus)) {
            bus < first_uart ? seam.i2c->close(bus) : seam.serial->close(bus - first_uart);
        }
    }
    if (holding.infrared) {
        seam.pulses->close(uint32_t(holding.infrared->pin));
    }
    Bits pins = holding.pins;
    holdings.remove_if([&holding](const Holding &other) { return &other == &holding; });
    for (const Holding &other : holdings) {
        pins &= ~other.pins;
    }
    gpio.reset(pins);
    note_change();
}

// The first holder of a device takes it over from the node, and the last one gives it back.
void Drivers::follow_holders() {
    const Bits before = std::exchange(held_devices, 0);
    for (const Holding &holding : holdings) {
        held_devices |= holding.devices;
    }
    const auto has_flipped = [&](abi::Grant device) {
        return contains(before ^ held_devices, uint32_t(device));
    };
    if constexpr (board::has_display) {
        if (has_flipped(abi::Grant::display)) {
            status_task.close();
            status_task.spawn(is_held(abi::Grant::display) ? then_note_change(*this, display.clear())
                                                           : show_status_screen(*this));
        }
    }
    if constexpr (board::has_keyboard) {
        if (has_flipped(abi::Grant::keyboard)) {
            keyboard_task.close();
            if (is_held(abi::Grant::keyboard)) {
                keyboard_task.spawn(keyboard.scan());
            }
        }
    }
    if (has_flipped(abi::Grant::led) && !has(abi::Grant::display)) {
        status_task.close();
        if (!is_held(abi::Grant::led) && !has_lent_led) {
            status_task.spawn(show_status_led(*this));
        }
    }
    note_change();
}

std::optional<int32_t> Drivers::battery_percent() {
    const int32_t measured =
        layout.battery.pin < 0 ? -1 : seam.pins->read_millivolts(uint32_t(layout.battery.pin - 1));
    if (measured < 0) {
        return std::nullopt;
    }
    const int32_t above_empty = measured * layout.battery.factor - int32_t(battery_empty_mv);
    return std::clamp<int32_t>(above_empty / int32_t(battery_mv_per_percent), 0, 100);
}

void Drivers::note_change() {
    change++;
    changed.set();
    changed.clear();
}

} // namespace kube32::hardware
