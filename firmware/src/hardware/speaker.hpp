// An NS4168 amplifier or an ES8311 codec on I2S. The channel and its buffers exist only while sound plays.
#pragma once

#include "i2c.hpp"

#include "kube32/async/tasks.hpp"

namespace kube32::hardware {

class Speaker {
  public:
    struct Tone {
        uint32_t hz, ms;
    };

    Speaker(async::Loop &loop, const Seam &seam, I2c &i2c, const Layout::Speaker &wiring)
        : loop_(loop), seam_(seam), i2c_(i2c), wiring_(wiring), turn_(loop), closer_(loop) {}
    // Closes the channel and holds its pins low, or the amplifier would hiss.
    void silence();
    // Returns 0 when the tone's time has passed.
    async::Task<int32_t> tone(uint32_t hz, uint32_t ms, uint32_t percent);
    // Returns the count when all samples are queued.
    async::Task<int32_t> play(Bytes samples, uint32_t rate, uint32_t percent);

    std::span<const Tone> last_tones() const {
        return std::span(tones_).last(std::min(tone_count_, tone_history));
    }
    uint32_t tone_count() const { return tone_count_; }

  private:
    struct Sound {
        const uint8_t *samples; // nullptr: a square wave
        uint32_t count, rate, hz, percent;
        int16_t at(uint32_t index) const;
    };
    async::Task<int32_t> output(Sound sound);
    async::Task<int32_t> open(uint32_t rate);
    async::Task<void> close_when_drained();
    void postpone_close();

    async::Loop &loop_;
    const Seam &seam_;
    I2c &i2c_;
    const Layout::Speaker &wiring_;
    async::Turn turn_;
    uint32_t rate_ = 0; // 0: closed
    bool is_configured_ = false;
    uint64_t drained_ms_ = 0;
    std::array<Tone, tone_history> tones_{};
    uint32_t tone_count_ = 0;
    async::Tasks closer_;
};

} // namespace kube32::hardware
