// The state of a board during `kube32-cli test --port` (docs/reference/console.md). Its pods run only while
// the runner renews the lease. It is in RAM, so after a reset they wait for the runner.
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/async/tasks.hpp"
#include "kube32/generated/hardware.hpp"
#include "kube32/hardware/layout.hpp"

#include <string>

namespace kube32::hardware {

class TestLease {
  public:
    TestLease(async::Loop &loop, Bits pins)
        : allowed_pins(pins), held(loop), ended(loop), loop_(loop), timer_(loop) {}

    // Does nothing once the lease has ended, which lasts until the next boot.
    void renew();
    void end();
    uint32_t renewals() const { return renewals_; }

    // The wall clock of pods, in milliseconds since 1970; 0 means that it is not set.
    void set_unix_ms(uint64_t unix_ms);
    uint64_t unix_ms() const;

    // Counts a change unless the pin had this duty before. -1 means that the pin is not driven.
    void record(uint32_t pin, int32_t duty);
    uint32_t changes(uint32_t pin) const { return pins_[pin].changes; }

    const Bits allowed_pins;
    async::Signal held, ended;
    Bits set_inputs = 0, high_inputs = 0; // the pins that the runner has set, and their levels
    bool has_stopped_pods = false;        // after it has ended
    std::string failed_drivers;           // the pods whose outputs may still be on, each after a space

  private:
    struct Pin {
        int32_t duty = -1;
        uint32_t changes = 0;
    };
    async::Task<void> expire();

    async::Loop &loop_;
    std::array<Pin, pin_count> pins_;
    uint64_t clock_ms_ = 0, clock_set_ms_ = 0;
    uint32_t renewals_ = 0;
    bool has_clock_ = false;
    async::Tasks timer_;
};

} // namespace kube32::hardware
