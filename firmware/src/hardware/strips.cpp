// Frames take turns, and go out on the task for slow calls.
#include "strips.hpp"

#include "drivers.hpp"

#include "kube32/base/array.hpp"
#include "kube32/hardware/signal_seam.hpp"
#include "kube32/hardware/slow_calls.hpp"
#include "kube32/platform/system.hpp"

#include <bit>

namespace kube32::hardware {

namespace {

constexpr uint32_t strip_open_tries = 100, strip_retry_ms = 10;

struct StripJob final : SlowJob {
    StripOut *out = nullptr;
    uint32_t pin = 0;
    StripFrame frame;
    Array<uint8_t> copy;
    int32_t error = 0;

    void work() override { error = out->send(pin, frame); }
};

std::string strips_file(const Drivers &drivers) {
    return drivers.saved_outputs.folder + "/strips";
}

} // namespace

Strips::Strips(Drivers &drivers) : drivers_(drivers), turn_(drivers.loop), tasks_(drivers.loop) {}

Strips &Drivers::start_strips() {
    if (strips == nullptr) {
        strips = std::make_unique<Strips>(*this);
    }
    return *strips;
}

void Board::recover_outputs(std::string folder) {
    drivers_->saved_outputs.folder = std::move(folder);
    Strips::recover(*drivers_);
}

void Strips::recover(Drivers &drivers) {
    const platform::KeptFile file(strips_file(drivers));
    if (drivers.strips != nullptr || drivers.layout.free == 0 || file.content().size() != pin_count) {
        return;
    }
    Strips &strips = drivers.start_strips();
    for (uint32_t pin = 0; pin < pin_count; pin++) {
        if (file.content()[pin] != 0 && contains(drivers.layout.free, pin)) {
            strips.lengths_[pin] = file.content()[pin];
            strips.used_ |= bit(pin);
        }
    }
    strips.tasks_.spawn(strips.release_after_boot());
}

// Pods wait for a scan's turn before they claim pins.
async::Task<void> Strips::release_after_boot() {
    const async::Turn::Taken turn = co_await drivers_.scanning.take();
    co_await release(used_);
}

// A full flash must not keep a light from working.
void Strips::save() const {
    if (used_ == 0) {
        platform::remove_file(strips_file(drivers_));
    } else {
        (void)platform::keep_file(strips_file(drivers_), lengths_);
    }
}

int32_t Strips::open(uint32_t pin) {
    const int32_t error = home_ != 0 ? 0 : drivers_.seam.strip->open(pin);
    if (error == 0 && home_ == 0) {
        home_ = bit(pin);
    }
    // An infrared output may have the last transmitter from a time when the others were taken. Opening it
    // again moves it to the first free one.
    Pulses &pulses = *drivers_.seam.pulses;
    for (const Holding &holding : drivers_.holdings) {
        if (error == abi::K32_ERR_BUSY && holding.infrared &&
            !pulses.is_sending(uint8_t(holding.infrared->pin))) {
            pulses.close(uint8_t(holding.infrared->pin));
            pulses.open(*holding.infrared, infrared_ticks_per_second);
        }
    }
    return error;
}

async::Task<int32_t> Strips::send(uint32_t pin, StripFrame frame) {
    co_await drivers_.seam.slow->wait_idle(); // the frame of a cancelled call may still be going out
    int32_t error = open(pin);
    for (uint32_t tries = 1; error == abi::K32_ERR_BUSY && tries < strip_open_tries; tries++) {
        co_await drivers_.loop.sleep(strip_retry_ms);
        error = open(pin);
    }
    if (error != 0) {
        co_return error;
    }
    const auto job = std::make_shared<StripJob>();
    if (frame.data != nullptr && !job->copy.append(frame.data, frame.bytes)) {
        co_return abi::K32_ERR_NOMEM;
    }
    job->out = drivers_.seam.strip;
    job->pin = pin;
    job->frame = {job->copy.data(), frame.bytes, frame.flags};
    co_await drivers_.seam.slow->run(job);
    drivers_.note_change();
    co_return job->error;
}

// A strip stays due if its frame fails.
async::Task<void> Strips::blank_due() {
    Gpio &gpio = drivers_.gpio;
    for (uint32_t pin = 0; pin < pin_count; pin++) {
        if (lengths_[pin] == 0 || !(gpio.take_timed_out(pin) || contains(due_, pin))) {
            continue;
        }
        due_ |= bit(pin);
        const PinMode before = gpio.mode(pin);
        gpio.set_output(pin, false);
        gpio.take_reconfigured(pin);
        const int32_t error = co_await send(pin, {nullptr, lengths_[pin] * unit_bytes, abi::K32_STRIP_SLOW});
        // Its container may have exited or restarted meanwhile.
        const bool was_cut = gpio.take_reconfigured(pin);
        if (!was_cut) {
            gpio.set_mode(pin, before);
        }
        drivers_.note_change();
        if (error == 0 && !was_cut) {
            due_ &= ~bit(pin);
        }
    }
}

async::Task<void> Strips::supervise() {
    is_supervised_ = true;
    while (used_ != 0) {
        co_await drivers_.loop.sleep(strip_poll_ms);
        const async::Turn::Taken turn = co_await turn_.take();
        co_await blank_due();
    }
    is_supervised_ = false;
}

async::Task<int32_t> Strips::write(uint32_t pin, StripFrame frame) {
    const async::Turn::Taken turn = co_await turn_.take();
    co_await blank_due();
    drivers_.gpio.take_timed_out(pin); // from before it was a strip
    if (frame.bytes > lengths_[pin] * unit_bytes) {
        lengths_[pin] = uint8_t((frame.bytes + unit_bytes - 1) / unit_bytes);
        used_ |= bit(pin);
        save();
    }
    if (!is_supervised_) {
        tasks_.spawn(supervise());
    }
    drivers_.gpio.set_output(pin, false);
    const int32_t error = co_await send(pin, frame);
    if (error != 0) {
        co_return error;
    }
    due_ &= ~bit(pin);
    co_return int32_t(frame.bytes);
}

void Strips::turn_off(Bits pins) {
    due_ |= pins & used_;
}

async::Task<void> Strips::release(Bits pins) {
    if ((pins & used_) == 0) {
        co_return;
    }
    const async::Turn::Taken turn = co_await turn_.take();
    turn_off(pins);
    co_await blank_due();
    if ((home_ & pins) != 0) {
        drivers_.seam.strip->close();
        home_ = 0;
    }
    used_ &= ~pins;
    due_ &= used_;
    if (used_ != 0) { // now, because the memory for turning the others off may be gone later
        open(uint32_t(std::countr_zero(used_)));
    }
    for (uint32_t pin = 0; pin < pin_count; pin++) {
        lengths_[pin] = contains(used_, pin) ? lengths_[pin] : 0;
    }
    save();
}

} // namespace kube32::hardware
