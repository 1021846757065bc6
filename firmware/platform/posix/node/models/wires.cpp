// Levels, and the ways to get them wrong.
#include "wires.hpp"

#include "keys.hpp"

#include "kube32/base/words.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/platform/heap.hpp"
#include "kube32/platform/system.hpp"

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
    advance(pin);
    const Pin &state = pins[pin];
    if (state.mode == PinMode::output && (state.outside || state.train.edges < 2 * state.train.count)) {
        warn(words(text::hardware::contention, pin));
    }
}

void Wires::note_edge(uint32_t pin, uint64_t at_us) {
    if (std::optional<PulseCounter> &counter = pins[pin].counter) {
        counter->see(level(pin).value_or(false), at_us);
    }
}

uint64_t Wires::advance(uint32_t pin) {
    const uint64_t now_us = platform::monotonic_ns() / 1000;
    for (Train &train = pins.at(pin).train; train.edges < 2 * train.count;) {
        const uint64_t at_us =
            train.start_us + train.edges / 2 * train.period_us + train.edges % 2 * train.width_us;
        if (at_us > now_us) {
            break;
        }
        train.edges++;
        note_edge(pin, at_us);
    }
    return now_us;
}

void Wires::drive(uint32_t pin, std::optional<bool> outside, const std::optional<Train> &train) {
    const uint64_t now_us = advance(pin);
    pins[pin].outside = outside;
    if (train) {
        pins[pin].train = *train;
        pins[pin].train.start_us = now_us;
    }
    note_edge(pin, now_us);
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
    pins[pin].mode = mode;
    pins[pin].reads = 0;
    analog_ &= ~bit(pin);
    check_contention(pin);
    update_probe(pin);
}

void Wires::update_probe(uint32_t pin) {
    const Pin &state = pins[pin];
    if (probes == nullptr) {
        return;
    }
    if (state.duty) {
        (*probes)[pin] = *state.duty == 0 ? '0' : *state.duty == pwm_max_duty ? '1' : 'p';
    } else {
        (*probes)[pin] = state.mode != PinMode::output ? '\0' : state.latch ? '1' : '0';
    }
}

// The rest of the model belongs to the node's thread, which repeats the level before it next uses the pin.
void Wires::force(uint32_t pin, bool level) {
    if (probes != nullptr && (*probes)[pin] != 0) {
        (*probes)[pin] = level ? '1' : '0';
    }
}

void Wires::write(uint32_t pin, bool level) {
    Pin &state = pins.at(pin);
    if (std::exchange(state.latch, level) != level && state.mode == PinMode::output) {
        settled_us = 0;
        state.rose_ms = level ? platform::boot_ms() : 0;
    }
    if (!state.duty) {
        update_probe(pin);
    }
}

bool Wires::sense(uint32_t pin) {
    const std::optional<bool> found = level(pin);
    if (!found) {
        warn(words(text::hardware::floating, pin));
    }
    return found.value_or(false);
}

bool Wires::read(uint32_t pin) {
    advance(pin);
    const bool found = sense(pin);
    pins[pin].reads++;
    if (keys != nullptr) {
        keys->note_read(pin);
    }
    return found;
}

int32_t Wires::set_pwm(uint32_t output, uint32_t pin, uint32_t, uint32_t duty) {
    check_drivable(pin);
    if (!pwm_timers_.at(output)) {
        attach(int32_t(pin), "PWM");
    } else if (pwm_timers_[output] != pin) {
        warn("two pins share a PWM timer");
    }
    pwm_timers_[output] = pin;
    pins[pin].duty = duty;
    update_probe(pin);
    return 0;
}

void Wires::stop_pwm(uint32_t output, uint32_t pin) {
    pwm_timers_.at(output).reset();
    pins.at(pin).duty.reset();
    attach(int32_t(pin), nullptr);
}

int32_t Wires::open_counter(uint32_t, uint32_t pin, bool active, uint32_t min_us) {
    if (!interrupt_memory_ && !(interrupt_memory_ = driver_memory(450))) {
        return abi::K32_ERR_NOMEM;
    }
    advance(pin);
    pins[pin].counter.emplace(active, min_us, sense(pin));
    return 0;
}

PulseCount Wires::poll_counter(uint32_t, uint32_t pin) {
    const uint64_t now_us = advance(pin);
    std::optional<PulseCounter> &counter = pins[pin].counter;
    return counter ? counter->poll(sense(pin), now_us) : PulseCount{abi::K32_ERR_IO, {}};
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
    return adc.at(channel);
}

int32_t Wires::read_millivolts(uint32_t channel) {
    return read_adc(channel) * int32_t(adc_full_scale_mv) / int32_t(adc_max);
}

} // namespace kube32::hardware::models
