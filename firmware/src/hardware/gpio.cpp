// Modes, PWM outputs, timeouts, pulse counters and debounced inputs.
#include "gpio.hpp"

#include "kube32/platform/files.hpp"
#include "kube32/platform/system.hpp"
#include "kube32/platform/virtual_time.hpp"

namespace kube32::hardware {

namespace {

// Rises by one with each accepted change of a counter of high pulses, and is odd while the level is high.
uint32_t changes_of(const PulseCount &found) {
    return 2 * uint32_t(found.count) - uint32_t(found.level);
}

uint32_t time_ms_of(const PulseCount &found) {
    return uint32_t(found.times[2] / 1000);
}

} // namespace

void drive(Pins &pins, int8_t pin, bool level) {
    pins.write(uint32_t(pin), level);
    pins.set_mode(uint32_t(pin), PinMode::output);
}

void Gpio::reset(Bits pins) {
    for (uint32_t pin = 0; pin < pin_count; pin++) {
        if (contains(pins, pin)) {
            timeouts_.cancel(pin);
            set_mode(pin,
                     contains(layout_.pulled_up | layout_.input, pin) ? PinMode::pull_up : PinMode::input);
            write(pin, false);
        }
    }
}

void Gpio::set_mode(uint32_t pin, PinMode mode) {
    end_interrupts(pin);
    if (Pwm *output = pwm(int32_t(pin))) {
        pins_->stop_pwm(uint32_t(output - pwm_.data()), pin);
        *output = {};
    }
    pins_->set_mode(pin, modes_[pin] = mode);
    reconfigured_ |= bit(pin);
    record_for_test(pin);
    if (test_lease != nullptr && contains(test_lease->set_inputs, pin)) {
        apply_test_input(pin);
    }
}

void Gpio::write(uint32_t pin, bool level) {
    pins_->write(pin, level);
    latches_ = level ? latches_ | bit(pin) : latches_ & ~bit(pin);
    record_for_test(pin);
}

void Gpio::record_for_test(uint32_t pin) {
    if (test_lease == nullptr) {
        return;
    }
    const Pwm *output = pwm(int32_t(pin));
    const int32_t steady = contains(latches_, pin) ? int32_t(pwm_max_duty) : 0;
    test_lease->record(pin, output != nullptr ? output->duty : is_output(pin) ? steady : -1);
}

// A resistor cannot cause a short circuit, whatever is wired to the pin. The board's own button has a
// stronger one, and is known to connect its pin to ground.
void Gpio::apply_test_input(uint32_t pin) {
    const bool is_set = contains(test_lease->set_inputs, pin);
    const bool is_high = contains(test_lease->high_inputs, pin);
    if (contains(layout_.input, pin)) {
        pins_->set_grounded(pin, is_set && !is_high);
    } else {
        pins_->set_pull(pin, !is_set ? modes_[pin] : is_high ? PinMode::pull_up : PinMode::pull_down);
    }
}

void Gpio::set_output(uint32_t pin, bool level) {
    apply_timeout(pin);
    write(pin, level);
    if (modes_[pin] != PinMode::output || pwm(int32_t(pin)) != nullptr) {
        set_mode(pin, PinMode::output);
    }
}

Gpio::Pwm *Gpio::pwm(int32_t pin) {
    for (Pwm &output : pwm_) {
        if (output.pin == pin) {
            return &output;
        }
    }
    return nullptr;
}

std::optional<uint8_t> Gpio::timer_for(const Pwm &output, uint32_t hz) const {
    Bits used = 0;
    for (const Pwm &other : pwm_) {
        if (&other == &output || other.hz == 0) {
            continue;
        }
        if (other.hz == hz) {
            return other.timer;
        }
        used |= bit(other.timer);
    }
    if (!contains(used, output.timer)) {
        return output.timer;
    }
    for (uint8_t timer = 0; timer < pwm_timers; timer++) {
        if (!contains(used, timer)) {
            return timer;
        }
    }
    return std::nullopt;
}

int32_t Gpio::set_pwm(uint32_t pin, uint32_t hz, uint32_t duty) {
    if (hz < pwm_min_hz || hz > pwm_max_hz || duty > pwm_max_duty) {
        return abi::K32_ERR_INVAL;
    }
    Pwm *output = pwm(int32_t(pin));
    if (output == nullptr && (output = pwm(-1)) == nullptr) {
        return abi::K32_ERR_BUSY;
    }
    const std::optional<uint8_t> timer = timer_for(*output, hz);
    if (!timer) {
        return abi::K32_ERR_BUSY;
    }
    const int32_t error = pins_->set_pwm(uint32_t(output - pwm_.data()), *timer, pin, hz, duty);
    if (error == 0) {
        static_assert(pwm_max_duty <= UINT16_MAX);
        *output = {int8_t(pin), *timer, uint16_t(duty), hz};
        end_interrupts(pin);
        record_for_test(pin);
    }
    return error;
}

int32_t Gpio::set_timeout(uint32_t pin, bool level, uint32_t ms) {
    if (ms > timeout_max_ms) {
        return abi::K32_ERR_INVAL;
    }
    keep_level(pin, timeouts_.cancel(pin));
    if (ms != 0) {
        timeouts_.start(pin, level, platform::boot_ms() + ms);
        if (platform::VirtualTime *time = platform::virtual_time()) {
            time->set_alarm(pin, ms, [this, pin] { timeouts_.expire(*pins_, pin); });
        }
    }
    return 0;
}

void Gpio::keep_level(uint32_t pin, std::optional<bool> level) {
    if (level) {
        timed_out_ |= bit(pin);
        write(pin, *level);
        if (pwm(int32_t(pin)) != nullptr) {
            set_mode(pin, PinMode::output);
        }
    }
}

bool Gpio::take_timed_out(uint32_t pin) {
    apply_timeout(pin);
    return contains(std::exchange(timed_out_, timed_out_ & ~bit(pin)), pin);
}

bool Gpio::take_reconfigured(uint32_t pin) {
    return contains(std::exchange(reconfigured_, reconfigured_ & ~bit(pin)), pin);
}

bool Gpio::has_timeout_within(uint32_t ms) const {
    return timeouts_.is_any_due(platform::boot_ms() + ms);
}

void Gpio::enforce_timeouts() {
    timeouts_.enforce(*pins_, platform::boot_ms());
}

Gpio::Counter *Gpio::counter(int32_t pin, uint32_t first, uint32_t end) {
    for (uint32_t unit = first; unit < end; unit++) {
        if (counters_[unit].pin == pin) {
            return &counters_[unit];
        }
    }
    return nullptr;
}

int32_t Gpio::open(Counter *unused, uint32_t pin, bool active, uint32_t min_us) {
    const int32_t error = unused == nullptr ? int32_t(abi::K32_ERR_BUSY)
                                            : pins_->open_counter(unit_of(unused), pin, active, min_us);
    if (error == 0) {
        *unused = {int8_t(pin), active, min_us};
    }
    return error;
}

void Gpio::mark_watched(uint32_t pin) {
    end_interrupts(pin);
    watched_ |= bit(pin);
}

void Gpio::end_interrupts(uint32_t pin) {
    if (is_watched(pin)) {
        pins_->close_counter(pin);
        watched_ &= ~bit(pin);
    }
    if (Counter *used = counter(int32_t(pin))) {
        pins_->close_counter(pin);
        *used = {};
    }
}

PulseCount Gpio::count_pulses(uint32_t pin, uint32_t level, uint32_t min_us) {
    if (level > 1 || min_us > uint32_t(abi::K32_PULSE_MAX_FILTER_US) || is_output(pin)) {
        return {abi::K32_ERR_INVAL, {}};
    }
    const bool active = level != 0;
    Counter *used = counter(int32_t(pin), 0, pulse_counters);
    if (used == nullptr || used->active != active || used->min_us != min_us) {
        end_interrupts(pin);
        used = counter(-1, 0, pulse_counters);
        if (const int32_t error = open(used, pin, active, min_us)) {
            return {error, {}};
        }
    }
    return pins_->poll_counter(unit_of(used), pin);
}

int32_t Gpio::debounce(uint32_t pin, uint32_t min_us) {
    Counter *used = counter(-1, pulse_counters, pulse_counters + uint32_t(limits::node_debounced_inputs));
    const int32_t error = open(used, pin, true, min_us);
    if (error == 0) {
        const PulseCount found = pins_->poll_counter(unit_of(used), pin);
        used->changes = changes_of(found);
        used->caught_up_ms = time_ms_of(found);
    }
    return error;
}

bool Gpio::read(uint32_t pin) {
    const bool level = pins_->read(pin);
    Counter *used = counter(int32_t(pin), pulse_counters);
    if (used == nullptr) {
        return level;
    }
    // During a flood of edges no level lasts, so the previous one stands.
    if (const PulseCount found = pins_->poll_counter(unit_of(used), pin); found.count >= 0) {
        const uint32_t changes = changes_of(found), now_ms = time_ms_of(found);
        if (changes - used->changes > 1 && now_ms - used->caught_up_ms <= debounce_backlog_us / 1000) {
            used->changes++;
        } else {
            used->changes = changes;
            used->caught_up_ms = now_ms;
        }
    }
    return (used->changes & 1) != 0;
}

bool Gpio::is_any_debounced(Bits pins) const {
    for (uint32_t unit = pulse_counters; unit < counter_units; unit++) {
        if (is_debounced(unit, pins)) {
            return true;
        }
    }
    return false;
}

bool Gpio::are_settled(Bits pins) {
    Bits followed = watched_ & pins;
    for (uint32_t unit = pulse_counters; unit < counter_units; unit++) {
        if (!is_debounced(unit, pins)) {
            continue;
        }
        const auto pin = uint32_t(counters_[unit].pin);
        const PulseCount found = pins_->poll_counter(unit, pin);
        if (!found.is_settled || changes_of(found) != counters_[unit].changes) {
            return false;
        }
        followed |= bit(pin);
    }
    return followed == 0 || !pins_->has_pending_edges(followed);
}

void Gpio::catch_up(Bits pins) {
    for (uint32_t unit = pulse_counters; unit < counter_units; unit++) {
        if (is_debounced(unit, pins)) {
            counters_[unit].caught_up_ms = uint32_t(platform::monotonic_ns() / 1000000);
        }
    }
}

} // namespace kube32::hardware
