// Modes, PWM outputs and pulse counters.
#include "gpio.hpp"

namespace kube32::hardware {

void drive(Pins &pins, int8_t pin, bool level) {
    pins.write(uint32_t(pin), level);
    pins.set_mode(uint32_t(pin), PinMode::output);
}

void Gpio::reset(Bits pins) {
    for (uint32_t pin = 0; pin < pin_count; pin++) {
        if (contains(pins, pin)) {
            set_mode(pin,
                     contains(layout_.pulled_up | layout_.input, pin) ? PinMode::pull_up : PinMode::input);
            pins_->write(pin, false);
        }
    }
}

void Gpio::set_mode(uint32_t pin, PinMode mode) {
    stop_counting(pin);
    if (Pwm *output = pwm(int32_t(pin))) {
        pins_->stop_pwm(uint32_t(output - pwm_.data()), pin);
        *output = {};
    }
    pins_->set_mode(pin, modes_[pin] = mode);
}

Gpio::Pwm *Gpio::pwm(int32_t pin) {
    for (Pwm &output : pwm_) {
        if (output.pin == pin) {
            return &output;
        }
    }
    return nullptr;
}

int32_t Gpio::set_pwm(uint32_t pin, uint32_t hz, uint32_t duty) {
    if (hz < pwm_min_hz || hz > pwm_max_hz || duty > pwm_max_duty) {
        return abi::K32_ERR_INVAL;
    }
    Pwm *output = pwm(int32_t(pin));
    if (output == nullptr && (output = pwm(-1)) == nullptr) {
        return abi::K32_ERR_BUSY;
    }
    const int32_t error = pins_->set_pwm(uint32_t(output - pwm_.data()), pin, hz, duty);
    if (error == 0) {
        *output = {int32_t(pin), hz, duty};
        stop_counting(pin);
    }
    return error;
}

Gpio::Counter *Gpio::counter(int32_t pin) {
    for (Counter &each : counters_) {
        if (each.pin == pin) {
            return &each;
        }
    }
    return nullptr;
}

void Gpio::stop_counting(uint32_t pin) {
    if (Counter *used = counter(int32_t(pin))) {
        pins_->close_counter(pin);
        *used = {};
    }
}

PulseCount Gpio::count_pulses(uint32_t pin, uint32_t level, uint32_t min_us) {
    if (level > 1 || min_us > uint32_t(abi::K32_PULSE_MAX_FILTER_US) || modes_[pin] == PinMode::output ||
        pwm(int32_t(pin)) != nullptr) {
        return {abi::K32_ERR_INVAL, {}};
    }
    const bool active = level != 0;
    Counter *used = counter(int32_t(pin));
    if (used == nullptr || used->active != active || used->min_us != min_us) {
        stop_counting(pin);
        used = counter(-1);
        const int32_t error =
            used == nullptr ? int32_t(abi::K32_ERR_BUSY)
                            : pins_->open_counter(uint32_t(used - counters_.data()), pin, active, min_us);
        if (error != 0) {
            return {error, {}};
        }
        *used = {int8_t(pin), active, min_us};
    }
    return pins_->poll_counter(uint32_t(used - counters_.data()), pin);
}

} // namespace kube32::hardware
