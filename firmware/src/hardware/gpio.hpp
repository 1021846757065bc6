// The pins that pods hold: their modes, and which of them have a PWM output or a pulse counter.
#pragma once

#include "timeouts.hpp"

#include "kube32/hardware/test_lease.hpp"

namespace kube32::hardware {

class Gpio {
  public:
    struct Pwm {
        int8_t pin = -1;
        uint8_t timer = 0;
        uint16_t duty = 0;
        uint32_t hz = 0; // 0 while it is unused
    };

    Gpio(const Layout &layout, Pins *pins) : layout_(layout), pins_(pins) {}
    // Makes them inputs with a low latch and no timeout.
    void reset(Bits pins);
    void set_mode(uint32_t pin, PinMode mode);
    PinMode mode(uint32_t pin) const { return modes_[pin]; }
    bool is_output(uint32_t pin) { return modes_[pin] == PinMode::output || pwm(int32_t(pin)) != nullptr; }
    // Sets the output latch.
    void write(uint32_t pin, bool level);
    // Drives a steady level.
    void set_output(uint32_t pin, bool level);
    int32_t set_pwm(uint32_t pin, uint32_t hz, uint32_t duty);
    Pwm *pwm(int32_t pin);
    // Starts to count, unless the pin already counts with these arguments.
    PulseCount count_pulses(uint32_t pin, uint32_t level, uint32_t min_us);
    // Makes an input accept only levels that last `min_us`, until its mode is set again.
    int32_t debounce(uint32_t pin, uint32_t min_us);
    // Ends the counting, debouncing or recording of a pin's edges. A pin has only one of them.
    void end_interrupts(uint32_t pin);
    // Call it before EdgeInputs::watch.
    void mark_watched(uint32_t pin);
    bool is_watched(uint32_t pin) const { return contains(watched_, pin); }
    // The pin's level, or the next change of a debounced input.
    bool read(uint32_t pin);
    // As the functions of `Claim` with similar names.
    bool is_any_debounced(Bits pins) const;
    bool are_settled(Bits pins);
    void catch_up(Bits pins);
    int32_t set_timeout(uint32_t pin, bool level, uint32_t ms);
    // Takes over a level that a timeout has forced on the pin. Call it before the pin is changed or
    // described.
    void apply_timeout(uint32_t pin) { keep_level(pin, timeouts_.take_expired(pin)); }
    // Whether a timeout of the pin has passed since the last call.
    bool take_timed_out(uint32_t pin);
    // The same for a call of `set_mode`, which takes the pin from any peripheral.
    bool take_reconfigured(uint32_t pin);
    bool has_timeout_within(uint32_t ms) const;
    // On another task.
    void enforce_timeouts();
    // Gives an input the level that a test has set, or else the resistor of its mode.
    void apply_test_input(uint32_t pin);

    std::unique_ptr<TestLease> test_lease; // null outside a test

  private:
    struct Counter {
        int8_t pin = -1;
        bool active = false;
        uint32_t min_us = 0;
        // Of a debounced input: the changes that `read` has returned, and when none was left. The lowest bit
        // of `changes` is the level.
        uint32_t changes = 0, caught_up_ms = 0;
    };
    // The timer of the other outputs with this frequency, or else one that no other output uses.
    std::optional<uint8_t> timer_for(const Pwm &output, uint32_t hz) const;
    Counter *counter(int32_t pin, uint32_t first = 0, uint32_t end = counter_units);
    int32_t open(Counter *unused, uint32_t pin, bool active, uint32_t min_us);
    uint32_t unit_of(const Counter *used) const { return uint32_t(used - counters_.data()); }
    bool is_debounced(uint32_t unit, Bits pins) const {
        return counters_[unit].pin >= 0 && contains(pins, uint32_t(counters_[unit].pin));
    }
    void keep_level(uint32_t pin, std::optional<bool> level);
    void record_for_test(uint32_t pin);

    const Layout &layout_;
    Pins *pins_;
    std::array<PinMode, pin_count> modes_{};
    std::array<Pwm, pwm_outputs> pwm_;
    std::array<Counter, counter_units> counters_;
    Timeouts timeouts_;
    Bits latches_ = 0, watched_ = 0, timed_out_ = 0, reconfigured_ = 0;
};

// Makes a pin an output without a glitch.
void drive(Pins &pins, int8_t pin, bool level);

} // namespace kube32::hardware
