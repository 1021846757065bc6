// LED strips. A strip keeps its colors without a signal, so the node sends a black frame wherever it would
// only release another output. A file lists the strips in use, for doing so after a crash.
#pragma once

#include "kube32/async/signal.hpp"
#include "kube32/async/tasks.hpp"
#include "kube32/hardware/strip_frame.hpp"

namespace kube32::hardware {

struct Drivers;

class Strips {
  public:
    explicit Strips(Drivers &drivers);
    // Turns off the strips that the file lists.
    static void recover(Drivers &drivers);

    // The result of k32_strip_write.
    async::Task<int32_t> write(uint32_t pin, StripFrame frame);
    // Starts to turn off the strips on these pins.
    void turn_off(Bits pins);
    // The same, for pins that their pod gives up. It waits.
    async::Task<void> release(Bits pins);

  private:
    static constexpr uint32_t unit_bytes = 48; // whole pixels of both sizes

    // The caller of these three holds `turn_`.
    async::Task<int32_t> send(uint32_t pin, StripFrame frame);
    async::Task<void> blank_due();
    int32_t open(uint32_t pin);

    async::Task<void> supervise();
    async::Task<void> release_after_boot();
    void save() const;

    Drivers &drivers_;
    // The longest frame of each pin, in `unit_bytes`. This is the content of the file.
    std::array<uint8_t, pin_count> lengths_{};
    Bits used_ = 0, due_ = 0;
    Bits home_ = 0; // the pin with which the transmitter was opened
    bool is_supervised_ = false;
    async::Turn turn_;
    async::Tasks tasks_;
};

} // namespace kube32::hardware
