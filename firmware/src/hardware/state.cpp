// The response to GET hardware: docs/reference/hardware.md.
#include "drivers.hpp"

#include "kube32/formats/sha256.hpp"
#include "kube32/hardware/simulation.hpp"

namespace kube32::hardware {

namespace {

constexpr const char *mode_names[] = {"input", "output", "pull-up", "pull-down"};

// The peripheral that has a pin of the holding; nullptr for a GPIO.
const char *peripheral_on(const Holding &holding, uint32_t pin) {
    for (uint32_t bus = 0; bus < bus_count; bus++) {
        const BusSettings &settings = holding.settings[bus];
        for (const int8_t used : {settings.pins[0], settings.pins[1], settings.direction}) {
            if (uint32_t(used) == pin) {
                return bus < first_uart ? "i2c" : "uart";
            }
        }
    }
    return contains(holding.outputs | holding.inputs, pin) ? nullptr
           : contains(holding.channels, pin - 1)           ? "adc"
                                                           : "infrared";
}

void describe_pin(Drivers &drivers, uint32_t pin, JsonText &state) {
    state.json.begin_object();
    put_number(state, "pin", pin);
    drivers.gpio.apply_timeout(pin);
    const Gpio::Pwm *pwm = drivers.gpio.pwm(int32_t(pin));
    const char *peripheral = nullptr;
    bool is_held = false;
    state.json.name("owners");
    state.json.begin_array();
    for (const Holding &holding : drivers.holdings) {
        if (contains(holding.pins, pin) && !holding.owner.empty()) { // a scan has no owner
            state.json.string(holding.owner);
            peripheral = peripheral_on(holding, pin);
            is_held = true;
        }
    }
    state.json.end_array();
    state.put("mode", pwm != nullptr          ? "pwm"
                      : peripheral != nullptr ? peripheral
                                              : mode_names[int(drivers.gpio.mode(pin))]);
    if (pwm != nullptr) {
        put_number(state, "hz", pwm->hz);
        put_number(state, "duty", pwm->duty);
    } else if (peripheral == nullptr && drivers.simulation != nullptr) {
        put_number(state, "level", drivers.simulation->level(pin));
    } else if (peripheral == nullptr && (is_held || contains(drivers.layout.input, pin))) {
        put_number(state, "level", drivers.seam.pins->read(pin));
    }
    if (const TestLease *lease = drivers.gpio.test_lease.get()) {
        put_number(state, "changes", lease->changes(pin));
    }
    state.json.end_object();
}

void describe_device(Drivers &drivers, abi::Grant device, JsonText &state) {
    state.begin(abi::grants[int(device)].name);
    state.json.name("owners");
    state.json.begin_array();
    for (const Holding &holding : drivers.holdings) {
        if (contains(holding.devices, uint32_t(device))) {
            state.json.string(holding.owner);
        }
    }
    state.json.end_array();
    if (device == abi::Grant::led) {
        const uint32_t color =
            drivers.simulation != nullptr ? drivers.simulation->led_color() : drivers.led.color();
        const uint8_t rgb[] = {uint8_t(color >> 16), uint8_t(color >> 8), uint8_t(color)};
        state.put("color", "#" + hex(rgb));
    } else if (board::has_display && device == abi::Grant::display) {
        put_number(state, "width", drivers.display.width());
        put_number(state, "height", drivers.display.height());
        put_number(state, "version", drivers.display.version());
    } else if (board::has_speaker && device == abi::Grant::speaker) {
        put_number(state, "toneCount", drivers.speaker.tone_count());
        state.json.name("tones");
        state.json.begin_array();
        for (const Speaker::Tone &tone : drivers.speaker.last_tones()) {
            state.json.begin_object();
            put_number(state, "hz", tone.hz);
            put_number(state, "ms", tone.ms);
            state.json.end_object();
        }
        state.json.end_array();
    }
    state.json.end_object();
}

} // namespace

void put_number(JsonText &state, std::string_view name, int64_t value) {
    state.json.name(name);
    state.json.number(value);
}

std::string Board::state() {
    Drivers &drivers = *drivers_;
    JsonText state;
    state.json.begin_object();
    state.put("board", layout().name);
    state.json.name("simulated");
    state.json.boolean(drivers.simulation != nullptr);
    if (test_lease() != nullptr) {
        state.json.name("test");
        state.json.boolean(true);
    }
    put_number(state, "change", drivers.change);
    state.json.name("pins");
    state.json.begin_array();
    for (uint32_t pin = 0; pin < pin_count; pin++) {
        if (contains(layout().free | layout().input, pin)) {
            describe_pin(drivers, pin, state);
        }
    }
    state.json.end_array();
    for (const abi::Grant device : shared_devices) {
        if (drivers.has(device)) {
            describe_device(drivers, device, state);
        }
    }
    if (const auto percent = battery_percent()) {
        put_number(state, "batteryPercent", *percent);
    }
    if (const auto temperature = seam().thermometer->milli_degrees()) {
        put_number(state, "milliDegrees", *temperature);
    }
    if (drivers.simulation != nullptr) {
        drivers.simulation->describe(state);
    }
    state.json.end_object();
    return state.take();
}

} // namespace kube32::hardware
