// The lease of a test, and what a board does only during a test.
#include "kube32/hardware/test_lease.hpp"

#include "drivers.hpp"

#include "kube32/base/interrupts.hpp"
#include "kube32/formats/strings.hpp"
#include "kube32/generated/messages_hardware.hpp"
#include "kube32/platform/pod_clock.hpp"

namespace kube32::hardware {

void TestLease::renew() {
    if (ended.is_set()) {
        return;
    }
    renewals_++;
    timer_.close();
    timer_.spawn(expire());
    held.set();
}

async::Task<void> TestLease::expire() {
    co_await loop_.sleep(test_lease_ms);
    end();
}

void TestLease::end() {
    held.clear();
    ended.set();
}

void TestLease::set_unix_ms(uint64_t unix_ms) {
    has_clock_ = true;
    clock_ms_ = unix_ms;
    clock_set_ms_ = loop_.now_ms();
    interrupts::raise(interrupts::clock); // wakes the idle pods
}

uint64_t TestLease::unix_ms() const {
    if (!has_clock_) {
        return platform::pod_unix_ms();
    }
    return clock_ms_ == 0 ? 0 : clock_ms_ + loop_.now_ms() - clock_set_ms_;
}

void TestLease::record(uint32_t pin, int32_t duty) {
    pins_[pin].changes += std::exchange(pins_[pin].duty, duty) != duty ? 1 : 0;
}

// k32node then hides its models, so that it behaves as a physical board does.
void Board::begin_test(Bits allowed_pins) {
    drivers_->simulation = nullptr;
    drivers_->gpio.test_lease = std::make_unique<TestLease>(drivers_->loop, allowed_pins);
}

TestLease *Board::test_lease() const {
    return drivers_->gpio.test_lease.get();
}

async::Task<Error> Board::set_test_input(std::string_view number, std::string_view level) {
    Gpio &gpio = drivers_->gpio;
    TestLease &lease = *gpio.test_lease;
    const auto pin = uint32_t(parse_integer(number).value_or(-1));
    if (!contains(lease.allowed_pins & (layout().free | layout().input), pin) || lease.ended.is_set()) {
        co_return Error::of(ErrorKind::conflict, text::hardware::not_allowed, number);
    }
    if (!WordList("low high open").has(level)) {
        co_return Error::of(ErrorKind::argument, text::hardware::bad_input, number, "low, high or open");
    }
    const bool is_high = level == "high", is_open = level == "open";
    lease.set_inputs = (lease.set_inputs & ~bit(pin)) | (is_open ? 0 : bit(pin));
    lease.high_inputs = (lease.high_inputs & ~bit(pin)) | (is_high ? bit(pin) : 0);
    gpio.apply_test_input(pin);
    co_await drivers_->loop.sleep(test_settle_ms);
    const bool has_followed = is_open || seam().pins->read(pin) == is_high;
    co_return has_followed ? Error() : Error::of(ErrorKind::conflict, text::hardware::not_following, number);
}

async::Task<void> Board::end_test() {
    Gpio &gpio = drivers_->gpio;
    const Bits inputs = std::exchange(gpio.test_lease->set_inputs, 0);
    for (uint32_t pin = 0; pin < pin_count; pin++) {
        if (contains(inputs, pin)) {
            gpio.apply_test_input(pin);
        }
    }
    if (drivers_->has_lent_led) {
        co_await drivers_->led.set(0);
    }
    gpio.test_lease->has_stopped_pods = true;
}

} // namespace kube32::hardware
