// The Cardputer's 56 keys, behind a 74HC138 matrix or a TCA8418, and the node's queue of key events.
#pragma once

#include "i2c.hpp"

namespace kube32::hardware {

// The result of k32_key_event for a key while the keys `down` are held; 0 for a modifier.
uint16_t key_event(uint32_t key, Bits down);

class Keyboard {
  public:
    Keyboard(async::Loop &loop, Pins *pins, I2c &i2c, const Layout::Keyboard &wiring)
        : loop_(loop), pins_(pins), i2c_(i2c), wiring_(wiring) {}
    // Empties the queue, then fills it until cancelled.
    async::Task<void> scan();
    // Whether the controller is configured, so that a press is noticed.
    bool is_scanning() const { return is_scanning_; }

    uint32_t space() const { return key_queue - count_; }
    // A full queue loses the new key.
    void push(uint16_t event);
    void clear() { count_ = 0; }
    // The next event; 0 if there is none.
    uint16_t peek() const { return count_ != 0 ? queue_[first_ % key_queue] : 0; }
    // Drops the events before this one. If the queue is full and lacks it, it drops all.
    void skip_to(uint16_t event);
    // The results of k32_key_event and k32_key_read.
    int32_t pop_event();
    int32_t pop();

  private:
    async::Task<void> scan_matrix();
    Bits read_matrix();
    async::Task<void> scan_tca8418();
    async::Task<bool> read_events();

    async::Loop &loop_;
    Pins *pins_;
    I2c &i2c_;
    const Layout::Keyboard &wiring_;
    Bits down_ = 0;
    std::array<uint16_t, key_queue> queue_{};
    uint32_t first_ = 0, count_ = 0;
    bool is_scanning_ = false;
};

} // namespace kube32::hardware
