// The pins that pods hold: their modes, and which of them have a PWM output or count pulses.
#pragma once

#include "kube32/hardware/seam.hpp"

namespace kube32::hardware {

class Gpio {
  public:
    struct Pwm {
        int32_t pin = -1;
        uint32_t hz = 0, duty = 0;
    };

    Gpio(const Layout &layout, Pins *pins) : layout_(layout), pins_(pins) {}
    // Makes them inputs with a low latch.
    void reset(Bits pins);
    void set_mode(uint32_t pin, PinMode mode);
    PinMode mode(uint32_t pin) const { return modes_[pin]; }
    int32_t set_pwm(uint32_t pin, uint32_t hz, uint32_t duty);
    Pwm *pwm(int32_t pin);
    // Starts to count, unless the pin already counts with these arguments.
    PulseCount count_pulses(uint32_t pin, uint32_t level, uint32_t min_us);

  private:
    struct Counter {
        int8_t pin = -1;
        bool active = false;
        uint32_t min_us = 0;
    };
    Counter *counter(int32_t pin);
    void stop_counting(uint32_t pin);

    const Layout &layout_;
    Pins *pins_;
    std::array<PinMode, pin_count> modes_{};
    std::array<Pwm, pwm_outputs> pwm_;
    std::array<Counter, pulse_counters> counters_;
};

// Makes a pin an output without a glitch.
void drive(Pins &pins, int8_t pin, bool level);

} // namespace kube32::hardware
