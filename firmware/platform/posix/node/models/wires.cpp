// Levels, and the ways to get them wrong.
#include "wires.hpp"

#include "i2c_parts.hpp"
#include "keys.hpp"

#include "kube32/base/interrupts.hpp"
#include "kube32/base/words.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/platform/system.hpp"

#include <algorithm>
#include <cmath>
#include <numbers>

namespace kube32::hardware::models {

DriverMemory driver_memory(size_t bytes) {
    return {bytes == 0 ? nullptr : std::malloc(bytes), std::free};
}

Wires::Wires(const Layout &wiring) : layout(wiring), drivable_(wiring.free) {
    for (const int8_t pin :
         {layout.led.pin, layout.infrared.pin, layout.display.reset, layout.display.backlight,
          layout.speaker.bclk, layout.speaker.data, layout.speaker.ws}) {
        drivable_ |= bit(uint32_t(pin));
    }
    for (const int8_t pin : layout.keyboard.select) {
        drivable_ |= layout.keyboard.chip == Chip::matrix ? bit(uint32_t(pin)) : 0;
    }
    if (layout.battery.pin > 0) {
        adc[size_t(layout.battery.pin - 1)] = simulated_battery;
    }
}

void Wires::warn(std::string_view text) {
    const heap::OffBoard machine;
    warnings.emplace(text);
}

void Wires::attach(int32_t pin, const char *peripheral) {
    const char *before = std::exchange(pins.at(size_t(pin)).peripheral, peripheral);
    if (before != nullptr && peripheral != nullptr) {
        warn("GPIO " + decimal(pin) + " is routed to both " + before + " and " + peripheral);
    }
}

bool Wires::drives_high(int32_t pin) const {
    return pins.at(size_t(pin)).mode == PinMode::output && pins[size_t(pin)].latch;
}

std::optional<bool> Wires::level(uint32_t pin) const {
    const Pin &state = pins.at(pin);
    if (state.mode == PinMode::output) {
        return state.latch;
    }
    if (state.train.edges % 2 != 0) {
        return state.train.level;
    }
    if (state.outside) {
        return state.outside;
    }
    if (keys != nullptr && keys->pulls_low(pin)) {
        return false;
    }
    if (state.peripheral != nullptr && std::string_view(state.peripheral) == "I2C") {
        return true; // its driver enables the pull-ups
    }
    // Resistors on the board are stronger than the chip's.
    const Bits resistors =
        layout.input | bit(uint32_t(layout.internal_i2c.sda)) | bit(uint32_t(layout.internal_i2c.scl));
    if (contains(resistors, pin) || state.mode != PinMode::input) {
        return contains(resistors, pin) || state.mode == PinMode::pull_up;
    }
    return std::nullopt;
}

void Wires::check_contention(uint32_t pin) {
    advance();
    const Pin &state = pins[pin];
    if (state.mode == PinMode::output && (state.outside || state.train.edges < 2 * state.train.count)) {
        warn(words(text::hardware::contention, pin));
    }
}

void Wires::note_edge(uint32_t pin, uint64_t at_us) {
    if (std::optional<PulseCounter> &counter = pins[pin].counter) {
        counter->see(level(pin).value_or(false), at_us);
    }
    Pin &state = pins[pin];
    const bool is_high = level(pin).value_or(false);
    if (state.watch == nullptr || std::exchange(state.watched_level, is_high) == is_high ||
        (state.watch->edges & (is_high ? abi::K32_EDGE_RISING : abi::K32_EDGE_FALLING)) == 0) {
        return;
    }
    Bits levels = 0;
    for (uint32_t each = 0; each < pin_count; each++) {
        levels |= contains(layout.free | layout.input, each) && level(each).value_or(false) ? bit(each) : 0;
    }
    if (!state.watch->record(uint32_t(at_us), uint32_t(levels), uint32_t(levels >> 32))) {
        state.watch = nullptr;
    }
}

uint64_t Wires::Train::next_us() const {
    if (edges >= 2 * count) {
        return UINT64_MAX;
    }
    if (offsets_us.empty()) {
        return start_us + edges / 2 * period_us + edges % 2 * width_us;
    }
    return start_us + edges / offsets_us.size() * period_us + offsets_us[edges % offsets_us.size()];
}

uint64_t Wires::advance() {
    const uint64_t now_us = platform::monotonic_ns() / 1000;
    while (true) {
        uint32_t first = 0;
        uint64_t first_us = UINT64_MAX;
        for (Bits rest = driven_; rest != 0; rest &= rest - 1) {
            const auto pin = uint32_t(__builtin_ctzll(rest));
            if (const uint64_t at_us = pins[pin].train.next_us(); at_us < first_us) {
                first = pin;
                first_us = at_us;
            }
        }
        if (first_us > now_us) {
            return now_us;
        }
        pins[first].train.edges++;
        note_edge(first, first_us);
    }
}

void Wires::note_fall(uint32_t pin) {
    pins[pin].selections++;
    for (uint32_t other = 0; driven_ >> other != 0; other++) {
        if (Train &train = pins[other].train; train.trigger == int32_t(pin)) {
            const uint64_t now_us = advance();
            train.edges = 0;
            train.start_us = now_us + signal_delay_us;
            note_edge(other, now_us);
            interrupts::raise(interrupts::input);
        }
    }
}

void Wires::drive(uint32_t pin, std::optional<bool> outside, const std::optional<Train> &train) {
    const uint64_t now_us = advance();
    pins[pin].outside = outside;
    if (train) {
        driven_ |= bit(pin);
        pins[pin].train = *train;
        pins[pin].train.start_us = now_us;
    }
    note_edge(pin, now_us);
    interrupts::raise(interrupts::input);
    check_contention(pin);
}

void Wires::check_drivable(uint32_t pin) {
    if (!contains(drivable_, pin)) {
        warn("GPIO " + decimal(pin) + " is driven although another part owns it");
    }
}

void Wires::set_mode(uint32_t pin, PinMode mode) {
    if (pins.at(pin).peripheral != nullptr) {
        warn("GPIO " + decimal(pin) + " was reconfigured while " + pins[pin].peripheral + " was using it");
    }
    if (mode == PinMode::output) {
        check_drivable(pin);
    }
    advance();
    pins[pin].selections += pins[pin].mode != mode ? 1 : 0;
    pins[pin].mode = mode;
    pins[pin].reads = 0;
    analog_ &= ~bit(pin);
    check_contention(pin);
    update_probe(pin);
}

void Wires::set_pull(uint32_t pin, PinMode mode) {
    const uint64_t now_us = advance();
    if (pins.at(pin).mode != PinMode::output) {
        pins[pin].mode = mode == PinMode::output ? PinMode::input : mode;
        note_edge(pin, now_us);
        interrupts::raise(interrupts::input);
    }
}

void Wires::set_grounded(uint32_t pin, bool is_grounded) {
    drive(pin, is_grounded ? std::optional(false) : std::nullopt);
}

void Wires::update_probe(uint32_t pin) {
    const Pin &state = pins[pin];
    std::optional<uint32_t> duty = state.duty;
    if (!duty && state.mode == PinMode::output) {
        duty = state.latch ? pwm_max_duty : 0;
    }
    if (contains(layout.free, pin)) { // not the scans of a keyboard, for example
        history.record(pin, duty);
    }
    if (probes != nullptr) {
        (*probes)[pin] = !duty ? '\0' : *duty == 0 ? '0' : *duty == pwm_max_duty ? '1' : 'p';
    }
}

// The rest of the model belongs to the node's thread, which repeats the level before it next uses the pin.
void Wires::force(uint32_t pin, bool level) {
    history.force(pin, level);
    if (probes != nullptr && (*probes)[pin] != 0) {
        (*probes)[pin] = level ? '1' : '0';
    }
}

void Wires::write(uint32_t pin, bool level) {
    advance();
    Pin &state = pins.at(pin);
    if (std::exchange(state.latch, level) != level && state.mode == PinMode::output) {
        settled_us = 0;
        state.rose_ms = level ? platform::boot_ms() : 0;
        if (!level) {
            note_fall(pin);
        }
    }
    if (!state.duty) {
        update_probe(pin);
    }
}

int32_t Wires::shift_in(uint32_t clock, uint32_t data, uint32_t bits, bool when_low) {
    const heap::OffBoard machine;
    const std::vector<WireSensor *> sensors = parts->access_pin(data);
    const auto level_after = [&](uint32_t pulses) {
        const std::optional<bool> driven = sensors.empty() ? std::nullopt : sensors[0]->clocked_level(pulses);
        return !parts->holds_low(data) && (driven ? *driven : read(data));
    };
    if (when_low && level_after(0)) {
        return abi::K32_ERR_AGAIN;
    }
    int32_t value = 0;
    for (uint32_t pulses = 1; pulses <= bits; pulses++) {
        write(clock, true);
        write(clock, false);
        value = value << 1 | int32_t(level_after(pulses));
    }
    return value;
}

bool Wires::sense(uint32_t pin) {
    const std::optional<bool> found = level(pin);
    if (!found) {
        warn(words(text::hardware::floating, pin));
    }
    return found.value_or(false);
}

bool Wires::read(uint32_t pin) {
    advance();
    const bool found = sense(pin);
    pins[pin].reads++;
    if (keys != nullptr) {
        keys->note_read(pin);
    }
    return found;
}

int32_t Wires::set_pwm(uint32_t output, uint32_t timer, uint32_t pin, uint32_t hz, uint32_t duty) {
    if (timer >= pwm_timers) {
        return abi::K32_ERR_INVAL;
    }
    check_drivable(pin);
    std::optional<PwmOutput> &own = pwm_outputs_.at(output);
    if (!own) {
        attach(int32_t(pin), "PWM");
    } else if (own->pin != pin) {
        warn("two pins share a PWM output");
    }
    own = {pin, timer, hz};
    for (const std::optional<PwmOutput> &other : pwm_outputs_) {
        if (other && other->timer == timer && other->hz != hz) {
            warn("a shared PWM timer has changed the frequency of another output");
        }
    }
    pins[pin].duty = duty;
    update_probe(pin);
    return 0;
}

void Wires::stop_pwm(uint32_t output, uint32_t pin) {
    pwm_outputs_.at(output).reset();
    pins.at(pin).duty.reset();
    attach(int32_t(pin), nullptr);
}

int32_t Wires::open_counter(uint32_t, uint32_t pin, bool active, uint32_t min_us) {
    if (!interrupt_memory_ && !(interrupt_memory_ = driver_memory(450))) {
        return abi::K32_ERR_NOMEM;
    }
    advance();
    pins[pin].counter.emplace(active, min_us, sense(pin));
    return 0;
}

void Wires::close_counter(uint32_t pin) {
    advance();
    pins.at(pin).counter.reset();
    pins[pin].watch = nullptr;
}

int32_t Wires::watch(EdgeQueue::Watch &watch) {
    if (!interrupt_memory_ && !(interrupt_memory_ = driver_memory(450))) {
        return abi::K32_ERR_NOMEM;
    }
    advance();
    pins.at(watch.pin).watch = &watch;
    pins[watch.pin].watched_level = level(watch.pin).value_or(false);
    return 0;
}

PulseCount Wires::poll_counter(uint32_t, uint32_t pin) {
    const uint64_t now_us = advance();
    std::optional<PulseCounter> &counter = pins[pin].counter;
    return counter ? counter->poll(sense(pin), now_us) : PulseCount{abi::K32_ERR_IO, {}};
}

bool Wires::has_pending_edges(Bits among) {
    for (Bits rest = driven_ & among; rest != 0; rest &= rest - 1) {
        if (pins[size_t(__builtin_ctzll(rest))].train.next_us() != UINT64_MAX) {
            return true;
        }
    }
    return false;
}

int32_t Wires::open_adc(uint32_t channel) {
    if (!adc_memory_ && !(adc_memory_ = driver_memory(300))) {
        return abi::K32_ERR_NOMEM;
    }
    analog_ |= bit(channel + 1);
    return 0;
}

int32_t Wires::read_adc(uint32_t channel) {
    if (!contains(analog_, channel + 1)) {
        warn("ADC channel " + decimal(channel) + " was read while its pin was digital");
    }
    const Wave wave = adc_waves.at(channel);
    const double turns = double(platform::monotonic_ns() / 1000 % 1000000) * wave.hz / 1e6;
    const auto offset = int32_t(std::lround(wave.amplitude * std::sin(2 * std::numbers::pi * turns)));
    return std::clamp(adc.at(channel) + offset, 0, int32_t(adc_max));
}

int32_t Wires::read_millivolts(uint32_t channel) {
    return read_adc(channel) * int32_t(adc_full_scale_mv) / int32_t(adc_max);
}

} // namespace kube32::hardware::models
