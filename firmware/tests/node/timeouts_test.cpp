// The deadlines of outputs, with a fake clock and with a second thread.
#include "../../src/hardware/timeouts.hpp"

#include "../testing.hpp"

#include <thread>

using namespace kube32;

namespace {

struct ForcedPins final : hardware::Pins {
    void force(uint32_t pin, bool level) override { levels[pin] = level ? 1 : 0; }

    void set_mode(uint32_t /*pin*/, hardware::PinMode /*mode*/) override {}
    void set_pull(uint32_t /*pin*/, hardware::PinMode /*mode*/) override {}
    void set_grounded(uint32_t /*pin*/, bool /*is_grounded*/) override {}
    void write(uint32_t /*pin*/, bool /*level*/) override {}
    bool read(uint32_t /*pin*/) override { return false; }
    void delay_us(uint32_t /*us*/) override {}
    int32_t shift_in(uint32_t /*clock*/, uint32_t /*data*/, uint32_t /*bits*/, bool /*when_low*/) override {
        return 0;
    }
    int32_t set_pwm(uint32_t /*output*/, uint32_t /*timer*/, uint32_t /*pin*/, uint32_t /*hz*/,
                    uint32_t /*duty*/) override {
        return 0;
    }
    void stop_pwm(uint32_t /*output*/, uint32_t /*pin*/) override {}
    int32_t open_counter(uint32_t /*unit*/, uint32_t /*pin*/, bool /*active*/, uint32_t /*us*/) override {
        return 0;
    }
    void close_counter(uint32_t /*pin*/) override {}
    hardware::PulseCount poll_counter(uint32_t /*unit*/, uint32_t /*pin*/) override { return {}; }
    int32_t open_adc(uint32_t /*channel*/) override { return 0; }
    int32_t read_adc(uint32_t /*channel*/) override { return 0; }
    int32_t read_millivolts(uint32_t /*channel*/) override { return 0; }

    static constexpr int untouched = 2;
    std::array<std::atomic<int>, 2> levels{untouched, untouched};
};

} // namespace

TEST_CASE("a timeout is never early and at most 7 ms late, also when the clock wraps around") {
    for (const uint64_t start_ms : {uint64_t(5), uint64_t(UINT32_MAX) - 100, uint64_t(UINT32_MAX) * 3}) {
        for (const uint64_t ms : {uint64_t(1), uint64_t(1003), uint64_t(hardware::timeout_max_ms)}) {
            ForcedPins pins;
            hardware::Timeouts timeouts;
            timeouts.start(1, true, start_ms + ms);
            timeouts.enforce(pins, start_ms);
            timeouts.enforce(pins, start_ms + ms - 1);
            CHECK(!timeouts.take_expired(1));
            CHECK(pins.levels[1] == ForcedPins::untouched);
            timeouts.enforce(pins, start_ms + ms + 7);
            CHECK(pins.levels[1] == 1);
            CHECK(pins.levels[0] == ForcedPins::untouched);
            CHECK(timeouts.take_expired(1) == true);
            CHECK(!timeouts.take_expired(1));
        }
    }
}

TEST_CASE("only a pending timeout is due, also when the clock wraps around") {
    const uint64_t deadline_ms = uint64_t(UINT32_MAX) + 1001;
    ForcedPins pins;
    hardware::Timeouts timeouts;
    CHECK(!timeouts.is_any_due(deadline_ms));
    timeouts.start(1, false, deadline_ms);
    CHECK(!timeouts.is_any_due(deadline_ms - 2000));
    CHECK(timeouts.is_any_due(deadline_ms + 7));
    timeouts.enforce(pins, deadline_ms + 7);
    CHECK(!timeouts.is_any_due(deadline_ms + 7));
}

TEST_CASE("a cancelled timeout changes its pin before the cancellation returns, or never") {
    ForcedPins pins;
    hardware::Timeouts timeouts;
    std::atomic<bool> is_over = false;
    std::thread timer([&] {
        while (!is_over) {
            timeouts.enforce(pins, 1000);
        }
    });
    int wrong = 0;
    for (int round = 0; round < 20000; round++) {
        wrong += pins.levels[0] != ForcedPins::untouched ? 1 : 0;
        timeouts.start(0, false, 1);
        const bool was_forced = timeouts.cancel(0).has_value();
        wrong += (pins.levels[0].exchange(ForcedPins::untouched) == 0) != was_forced ? 1 : 0;
    }
    is_over = true;
    timer.join();
    CHECK(wrong == 0);
}
